package command

import (
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// byCoordinator reports whether the nodes of the tests use a coordinator, as the only member of a
// cluster does. RLDB_TEST_ENGINE=cluster enables this. Clients must see the same results (check.sh
// runs the tests this way too), except where a test says otherwise.
func byCoordinator() bool { return os.Getenv("RLDB_TEST_ENGINE") == "cluster" }

// notByCoordinator skips a test whose results differ in a cluster.
func notByCoordinator(t testing.TB, why string) {
	t.Helper()
	if byCoordinator() {
		t.Skip("in a cluster: " + why)
	}
}

// oneSlot has the names of the tests that have called inOneSlot.
var oneSlot sync.Map

// inOneSlot makes the clients of a test use database 1 if the nodes use a coordinator, because all its keys are in one
// slot.
func inOneSlot(t testing.TB) {
	if byCoordinator() {
		oneSlot.Store(t.Name(), true)
	}
}

func isInOneSlot(t testing.TB) (yes bool) {
	oneSlot.Range(func(name, _ any) bool {
		yes = strings.HasPrefix(t.Name()+"/", name.(string)+"/")
		return !yes
	})
	return yes
}

// selectSlot prepares a new connection of a test: see inOneSlot.
func selectSlot(t testing.TB, c net.Conn) {
	t.Helper()
	if !isInOneSlot(t) {
		return
	}
	reply := make([]byte, len("+OK\r\n"))
	_, _ = io.WriteString(c, "SELECT 1\r\n")
	if _, err := io.ReadFull(c, reply); err != nil || string(reply) != "+OK\r\n" {
		t.Fatalf("SELECT: %q, %v", reply, err)
	}
}

// keyTagger moves all keys of a table to one slot if the nodes use a coordinator, because commands
// need that there. Tables that request the names of keys do not change.
func keyTagger(t testing.TB, table []genericStep) func(words []string) []string {
	asIs := func(words []string) []string { return words }
	if !byCoordinator() || isInOneSlot(t) {
		return asIs
	}
	for _, x := range table {
		if name, _, _ := strings.Cut(strings.ToUpper(x.cmd), " "); name == "KEYS" || name == "SCAN" || name == "RANDOMKEY" {
			return asIs
		}
	}
	rows, _ := newTable()
	return func(words []string) []string {
		args := make([][]byte, len(words))
		for i, w := range words {
			args[i] = []byte(w)
		}
		r, known := rows.lookup(args)
		if r == nil || !known || !r.keyed() || !r.arityOK(len(args)) {
			return words
		}
		pos, ok := r.keyPositions(args, nil)
		for i := 0; ok && i < len(pos); i++ {
			words[pos[i]] = "{t}" + words[pos[i]]
		}
		return words
	}
}

// useCoordinator makes the nodes of a test use a coordinator, whatever the environment says.
func useCoordinator(t *testing.T) { t.Setenv("RLDB_TEST_ENGINE", "cluster") }

func openTestStore(eng engine.Engine) *replica.Store {
	return replica.Open(replica.Options{Engine: eng, Actor: 1, Log: slog.New(slog.DiscardHandler), Replicated: byCoordinator(),
		Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() })})
}

// coordinate completes the options of a test's node. end must be called before its store is closed.
func coordinate(o Options) (_ Options, end func()) {
	if !byCoordinator() {
		return o, func() {}
	}
	n := replication.New(replication.Options{
		Store: o.Store, Transport: noPeers{}, N: 1, R: 1, W: 1, Sloppy: true, Logs: new(replication.Logs),
		Log: slog.New(slog.DiscardHandler),
	})
	n.SetView(&replication.View{
		Cluster: ring.ID{1}, Self: ring.ID{1}, Members: []replication.Member{{ID: ring.ID{1}}}, Decision: 1, Alone: true,
		Ring: onlyOne,
	})
	n.Adopt()
	n.Start()
	o.Copies, o.Quorums = n.Coordinator(), Quorums{N: 1, R: 1, W: 1}
	return o, n.Close
}

// onlyOne is a ring with one member.
var onlyOne = ring.New([]ring.Member{{ID: ring.ID{1}, Tokens: []ring.Token{1}}}, 1)

// noPeers is the transport to the other members of that ring: there are none.
type noPeers struct{ replication.Transport }

func (noPeers) Up(ring.ID) bool    { return false }
func (noPeers) NotSent(error) bool { return true }
