//go:build !linux

package resp

import (
	"net"
	"time"
)

// loop is unused: without epoll each connection has a goroutine.
type loop struct{}

func (*loop) adopt(net.Conn) bool { return false }

type crew struct{ loops []*loop }

func newCrew(*Server, int, bool) (*crew, error) { return &crew{[]*loop{{}}}, nil }

func (c *crew) choose() *loop { return c.loops[0] }

func (*crew) serving() int { return 0 }

func (*crew) work() (rounds int64, busy time.Duration) { return 0, 0 }

func (*crew) halt() {}

// Carried is the connection of a Guest, which this system does not support.
type Carried struct{}

// Carry returns nil.
func (*Server) Carry(net.Conn, Guest) *Carried { return nil }

func (*Carried) Begin()                    {}
func (*Carried) Soon()                     {}
func (*Carried) Read([]byte) (int, error)  { return 0, net.ErrClosed }
func (*Carried) Write([]byte) (int, error) { return 0, net.ErrClosed }
func (*Carried) Close() error              { return nil }
