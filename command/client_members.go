package command

import (
	"bytes"
	"context"
	"strconv"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
	"github.com/rldb/rldb/ring"
)

// With forward all, the ID of a client is unique in the cluster, and commands on other clients cover all members.

// idBase returns what forward all adds to the numbers of sessions. Each process has another multiple of 2³², below 2⁵², so
// that also a float holds an ID.
func (s *Server) idBase() int64 { return int64(s.life%(1<<20-1)+1) << 32 }

// idOf returns the ID that clients see of a client. It changes with forward all, so that the clients from before get
// unique ones too.
func (s *Server) idOf(cl *client) int64 {
	if !s.sharesAll() {
		return cl.s.ID()
	}
	return s.idBase() + cl.s.ID()
}

// clientWith returns the client of this node that has or had an ID, or nil.
func (s *Server) clientWith(id int64) *client {
	if s.cluster != nil && id > s.idBase() {
		id -= s.idBase()
	}
	return s.clients.get(id)
}

// namedClient is clientWith for the argument of a command. Another member cannot name a client by an ID from before
// forward all, because each member has such a client.
func (c *call) namedClient(id int64) *client {
	cl := c.srv.clientWith(id)
	if cl == nil || c.cl == nil && id != c.srv.idOf(cl) {
		return nil
	}
	return cl
}

// clientsFound is the result of a command on the clients of one node.
type clientsFound struct {
	n    int
	text []byte // of CLIENT LIST
}

// onOwnClients runs a command on this node's clients. It writes only an error reply.
func (c *call) onOwnClients() clientsFound {
	switch c.row.full {
	case "client|list":
		return clientsFound{text: c.listClients()}
	case "client|kill":
		return clientsFound{n: c.killClients()}
	case "client|unblock":
		return clientsFound{n: c.unblockClient()}
	}
	c.Fail(storeError(errMessage))
	return clientsFound{}
}

// onClients runs a command on clients, and replies the sum of the results. single says that it names only one client.
func (c *call) onClients(single bool, reply func(*resp.Writer, clientsFound)) {
	srv, view, found := c.srv, c.view, c.onOwnClients()
	switch {
	case c.Failed:
	case !srv.sharesAll() || single && found.n > 0 || c.InExec && c.row.has(anywhere):
		mark := c.W.Len()
		reply(c.W, found)
		c.Failed = c.W.Len() > mark && c.W.Bytes()[mark] == '-'
	default:
		_, args := copyWords(nil, nil, c.Args)
		c.runWaiting(func(w *resp.Writer, _ bool) error {
			for _, a := range srv.askClients(view, args) {
				found.n += int(a.number())
				found.text = append(found.text, a.word()...)
			}
			reply(w, found)
			return nil
		})
	}
}

// askClients has the other members run a command on their clients. The answer of one that is absent reads as nothing.
func (s *Server) askClients(view *Topology, args [][]byte) []memberAnswer {
	in := newMessage()
	in.putWord([]byte(view.Self.ID))
	in.putWords(args)
	return s.askAll(s.one.ctx, view, askClients, in)
}

// answerClients answers askClients.
func (s *Server) answerClients(_ context.Context, in, out *message) error {
	c := &call{srv: s}
	asker := string(in.word())
	c.Args, c.W, c.Env = in.someWords(), resp.NewWriter(2, nil), &s.env
	c.row = s.rowOf(c.Args)
	if in.end() != nil || c.row == nil {
		return errMessage
	}
	var found clientsFound
	if s.sharesAll() && asker != s.topology.Load().Self.ID {
		found = c.onOwnClients() // it fails for a user that this node does not know, who has no clients here
	}
	out.put(found.n)
	out.putWord(found.text)
	return nil
}

// remoteClient is a client of another member.
type remoteClient struct {
	id     int64
	member ring.ID
	away   bool // the member did not answer in the last round; tracking.mu guards it
}

// findClient returns the client of another member that has an ID, or nil.
func (s *Server) findClient(id int64) *remoteClient {
	args := [][]byte{[]byte("client"), []byte("list"), []byte("id"), strconv.AppendInt(nil, id, 10)}
	for _, a := range s.askClients(s.topology.Load(), args) {
		if member, err := ring.ParseID(a.member.ID); err == nil && len(a.word()) > 0 {
			return &remoteClient{id: id, member: member}
		}
	}
	return nil
}

// strangeRedirect returns the ID to which a CLIENT TRACKING redirects, if no client of this node has it. Otherwise it returns 0.
func (s *Server) strangeRedirect(r *row, args [][]byte) int64 {
	for i := 3; r.full == "client|tracking" && i+1 < len(args); i++ {
		switch id, _ := datatype.ParseInt(args[i+1]); {
		case bytes.EqualFold(args[i], []byte("PREFIX")):
			i++
		case bytes.EqualFold(args[i], []byte("REDIRECT")) && s.clientWith(id) == nil:
			return id
		}
	}
	return 0
}
