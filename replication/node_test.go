package replication

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// nobody is a Transport to which no member answers.
type nobody struct{}

func (nobody) Start(_ ring.ID, _ time.Duration, _ []byte, done func([]byte, error)) {
	done(nil, errors.New("no answer"))
}

func (nobody) Gather(_ ring.ID, _ func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	done(nil, errors.New("no answer"))
}
func (nobody) Up(ring.ID) bool    { return false }
func (nobody) NotSent(error) bool { return true }

// newNode returns a node that has everything it ever acknowledged.
func newNode(t *testing.T, n, r, w int) *Node {
	log := slog.New(slog.DiscardHandler)
	store := replica.Open(replica.Options{
		Engine: memory.New(), Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() }), Actor: 1, Replicated: true, Log: log,
	})
	node := New(Options{Store: store, Transport: nobody{}, N: n, R: r, W: w, Sloppy: true, Timeout: time.Second, Log: log})
	t.Cleanup(func() {
		node.Close()
		store.Close()
	})
	return node
}

// viewOf returns a view in which owner has all slots.
func viewOf(cluster, self, owner byte, members ...byte) *View {
	v := &View{Cluster: ring.ID{cluster}, Self: ring.ID{self}, Ring: ring.New([]ring.Member{{ID: ring.ID{owner}, Tokens: []ring.Token{1}}}, 1)}
	for _, m := range members {
		v.Members = append(v.Members, Member{ID: ring.ID{m}})
	}
	return v
}

// While slots are handed over, a node still serves them by its old view: the coordinator must
// not reject them before the new view is adopted.
func TestCommandsGoByTheAdoptedView(t *testing.T) {
	n := newNode(t, 1, 1, 1)
	put := func() error {
		name := []byte("k")
		got := make(chan error, 1)
		k := engine.Key{Slot: 5, Hash: engine.Hash(name), Name: name}
		n.Coordinator().Put(k, nil, false, []byte("v"), 0, coordinator.Quorum{}, nil, func(_ record.Vector, err error) { got <- err })
		select {
		case err := <-got:
			return err
		case <-time.After(time.Minute):
			t.Fatal("no answer")
			return nil
		}
	}
	n.SetView(viewOf(9, 1, 1, 1))
	n.Adopt()
	if err := put(); err != nil {
		t.Fatal(err)
	}
	n.SetView(viewOf(9, 1, 2, 1, 2)) // another member gains its slots
	if err := put(); err != nil {
		t.Errorf("before the view is adopted: %v", err)
	}
	n.Adopt()
	if put() == nil {
		t.Error("the node still owns slots that it has handed over")
	}
}

// A node that joins a cluster has none of the records that it then owns, even if it held some
// while it was alone.
func TestANodeThatJoinsLacksWhatItThenOwns(t *testing.T) {
	for name, test := range map[string]struct {
		cluster, self byte
		lost          bool
	}{
		"others join":           {9, 1, false},
		"the node joins":        {8, 1, true},
		"the node has a new ID": {9, 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, 3, 2, 2)
			n.SetView(viewOf(9, 1, 1, 1))
			if !n.Current() || n.Lost() {
				t.Fatal("a node that is alone is not current")
			}
			both := viewOf(test.cluster, test.self, test.self, test.self, 7)
			both.Ring = ring.New([]ring.Member{{ID: ring.ID{test.self}, Tokens: []ring.Token{1}}, {ID: ring.ID{7}, Tokens: []ring.Token{2}}}, 3)
			n.SetView(both)
			if got := n.Lost(); got != test.lost {
				t.Errorf("Lost is %v, want %v", got, test.lost)
			}
		})
	}
}

// TestManyCopiesNeedTheLogs checks which upgraded clusters let INCR use the logs before their first collection. With more
// than three copies the protocol of 0.1.0 can lose an answered INCR.
func TestManyCopiesNeedTheLogs(t *testing.T) {
	for _, tt := range []struct {
		n, w int
		want bool
	}{{3, 2, false}, {4, 3, true}, {5, 3, true}, {5, 2, false}} {
		log := slog.New(slog.DiscardHandler)
		clock := record.NewClock(func() int64 { return time.Now().UnixMilli() })
		store := replica.Open(replica.Options{Engine: memory.New(), Clock: clock, Actor: 1, Replicated: true, Log: log})
		node := New(Options{Store: store, Transport: nobody{}, N: tt.n, R: tt.w, W: tt.w, Logs: &Logs{Upgraded: true}, Log: log})
		node.SetView(viewOf(1, 1, 1, 1, 2)) // the other member is down, and may run any version
		if node.logs.TakesStrings() != tt.want {
			t.Errorf("N=%d, W=%d: strings use the logs: %v, want %v", tt.n, tt.w, !tt.want, tt.want)
		}
		node.Close()
		store.Close()
	}
}
