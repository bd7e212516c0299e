package system

import (
	"errors"
	"io"
	"net"
	"time"
)

// Notify sends a state, such as READY=1, to the socket that systemd names in NOTIFY_SOCKET.
func Notify(socket, state string) error {
	c, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	err = c.SetDeadline(time.Now().Add(time.Second))
	if err == nil {
		_, err = io.WriteString(c, state)
	}
	return errors.Join(err, c.Close())
}
