package command

import (
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
)

// clientType is a type of client for CLIENT LIST and CLIENT KILL.
type clientType int

const (
	typeNormal clientType = iota
	typePubSub
)

func (cl *client) kind() clientType {
	for i := range cl.subs {
		if cl.subs[i].Load() > 0 {
			return typePubSub
		}
	}
	return typeNormal
}

// clientTypeArg parses argument i. No client is a replica or a master.
func (c *call) clientTypeArg(i int) clientType {
	wrong := "ERR Unknown client type '" + datatype.Clean(c.Args[i]) + "'"
	return clientType(c.Choice(i, wrong, "NORMAL", "PUBSUB", "REPLICA", "SLAVE", "MASTER"))
}

func cmdClientList(c *call) {
	c.onClients(false, func(w *resp.Writer, found clientsFound) { w.Verbatim("txt", string(found.text)) })
}

// listClients returns this node's lines of CLIENT LIST.
func (c *call) listClients() []byte {
	all := c.srv.clients.list()
	switch {
	case len(c.Args) == 2:
	case len(c.Args) == 4 && c.Is(2, "TYPE"):
		kind := c.clientTypeArg(3)
		all = slices.DeleteFunc(all, func(cl *client) bool { return cl.kind() != kind })
	case len(c.Args) > 3 && c.Is(2, "ID"):
		all = nil
		for i := 3; i < len(c.Args); i++ {
			if cl := c.namedClient(c.IntOr(i, "ERR Invalid client ID")); cl != nil {
				all = append(all, cl)
			}
		}
	default:
		c.Fail(datatype.ErrSyntax)
	}
	var text []byte
	for _, cl := range all {
		text = c.srv.describeClient(text, cl)
	}
	return text
}

// describeClient appends a client's line of CLIENT LIST. fd is always -1, because the number of the
// socket is not known here.
func (s *Server) describeClient(to []byte, cl *client) []byte {
	now := time.Now()
	x := cl.s
	in, out := x.Buffers()
	pending, events := 0, "r"
	if out > 0 {
		pending, events = 1, "rw"
	}
	name := "NULL"
	if r := cl.last.Load(); r != nil {
		name = r.full
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	to = fmt.Appendf(to, "id=%d addr=%s laddr=%s fd=-1 name=%s age=%d idle=%d flags=%s db=%d",
		s.idOf(cl), x.Remote(), x.Local(), cl.name, seconds(now.Sub(x.Created())), seconds(now.Sub(x.Active())),
		s.letters(cl), cl.selected.Load())
	to = fmt.Appendf(to, " sub=%d psub=%d ssub=%d multi=%d watch=%d", cl.subs[channelTopic].Load(),
		cl.subs[patternTopic].Load(), cl.subs[shardTopic].Load(), cl.queueN.Load(), cl.watchN.Load())
	to = fmt.Appendf(to, " qbuf=%d qbuf-free=0 argv-mem=0 multi-mem=%d rbs=0 rbp=0 obl=0 oll=%d omem=%d tot-mem=%d"+
		" events=%s", in, cl.queueMem.Load(), pending, out, in+out+x.Held(), events)
	return fmt.Appendf(to, " cmd=%s user=%s redir=%d resp=%d lib-name=%s lib-ver=%s\n",
		name, cl.account.Load().Name, cl.redirection(), cl.proto.Load(), cl.libName, cl.libVer)
}

func seconds(d time.Duration) int64 { return max(0, int64(d/time.Second)) }

// letters returns the client's flags in Redis's order.
func (s *Server) letters(cl *client) string {
	var b []byte
	add := func(letter byte, on bool) {
		if on {
			b = append(b, letter)
		}
	}
	add('O', cl.marked(markMonitor))
	add('P', cl.kind() == typePubSub)
	add('x', cl.queueN.Load() >= 0)
	add('b', s.pause.holding(cl.s) || s.waits.holding(cl.s.ID()))
	t := cl.tracker.Load()
	add('t', t != nil)
	add('R', cl.marked(markRedirectBroken))
	add('B', t != nil && t.broadcast)
	add('U', cl.s.Unix())
	add('e', cl.marked(markNoEvict))
	add('T', cl.marked(markNoTouch))
	if len(b) == 0 {
		return "N"
	}
	return string(b)
}
