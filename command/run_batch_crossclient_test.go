package command

import (
	"strconv"
	"testing"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// panickyCopies panics when a call is started.
type panickyCopies struct{ Copies }

func (panickyCopies) Start(*coordinator.Call) { panic("a bug") }

// TestPanicAtEndOfRound checks that a panic in the start of a cross-client batch closes only the clients of that batch, and
// that the node can still stop.
func TestPanicAtEndOfRound(t *testing.T) {
	n, _, _ := startCopies(t, func(s *Server) { s.coordinator = panickyCopies{s.coordinator} })
	victim, other := n.dial(), n.dial()
	id := victim.number()
	for _, cl := range n.srv.clients.list() {
		if strconv.FormatInt(cl.s.ID(), 10) != id {
			continue
		}
		cl.s.InTurn(func() { // as a round with only this client does
			c := newWorker(n.srv).newCall(cl, [][]byte{[]byte("GET"), []byte("k")})
			c.row, c.W, c.key = n.srv.table.all["get"], cl.s.Writer(), replica.KeyOf(c.Args[1])
			col := collector{waiting: []*batchEntry{c.newEntry(plainRead)}}
			col.End()
		})
	}
	if rest := victim.rest(); rest != "" {
		t.Errorf("the client gets %q", rest)
	}
	other.quiet()
}
