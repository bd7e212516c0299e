package exact

import (
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

const (
	pacedValue = 10 << 10
	pacedRate  = 10 * pacedValue // of repair; rebalancing has twice that
)

// pacedCluster has three members in one process. Member i has the ID {i+1}, and member 0 leads.
type pacedCluster struct {
	t     *testing.T
	tasks *task.Real
	logs  [3]*Log
	away  [3]atomic.Bool
	keys  atomic.Int64
}

// pacedWire is the transport of a member. A message takes a millisecond.
type pacedWire struct {
	c    *pacedCluster
	from ring.ID
}

func (w pacedWire) Up(id ring.ID) bool {
	return !w.c.away[id[0]-1].Load() && !w.c.away[w.from[0]-1].Load()
}
func (pacedWire) NotSent(error) bool { return true }

func (w pacedWire) Start(to ring.ID, _ time.Duration, request []byte, done func([]byte, error)) {
	request = append([]byte(nil), request...)
	w.Gather(to, func([]byte) (time.Duration, []byte) { return 0, request }, done)
}

func (w pacedWire) Gather(to ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	time.AfterFunc(time.Millisecond, func() {
		_, b := request(nil)
		if !w.Up(to) {
			done(nil, errors.New("away"))
			return
		}
		w.c.logs[to[0]-1].Handle(w.from, b, done)
	})
}

func startPaced(t *testing.T, owners []ring.ID) *pacedCluster {
	c, log := &pacedCluster{t: t, tasks: task.NewReal()}, slog.New(slog.DiscardHandler)
	for i := range c.logs {
		store := replica.Open(replica.Options{Engine: memory.New(), Actor: uint64(i + 10), Replicated: true, Manual: true,
			Log: log, Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() })})
		t.Cleanup(func() { store.Close() })
		c.logs[i] = New(Options{
			Store: store, Transport: pacedWire{c, ring.ID{byte(i + 1)}}, Timeout: time.Second, ClaimLife: time.Hour,
			RepairLimit: task.NewLimiter(c.tasks, pacedRate), RebalanceLimit: task.NewLimiter(c.tasks, 2*pacedRate),
			Tasks: c.tasks, Random: func() uint64 { return 7 }, Log: log, Progress: func() {},
			Read: func(_ task.Tasks, keys []engine.Key, _ bool) ([]record.Versioned, error) {
				return make([]record.Versioned, len(keys)), nil
			},
		})
	}
	c.decide(1, owners, nil)
	for _, l := range c.logs {
		l.Start()
	}
	t.Cleanup(func() {
		for _, l := range c.logs {
			l.Close()
		}
		c.tasks.Close()
		c.pass(time.Second)
	})
	c.catchUp()
	return c
}

func (c *pacedCluster) decide(decision uint64, owners, next []ring.ID) {
	for i, l := range c.logs {
		l.SetView(&View{
			Cluster: ring.ID{9}, Self: ring.ID{byte(i + 1)}, Decision: decision, Members: []ring.ID{{1}, {2}, {3}},
			Owners: func(uint16) []ring.ID { return owners }, Primary: func(uint16) ring.ID { return owners[0] },
			Next: func(uint16) []ring.ID { return next }, Moving: next != nil,
		})
	}
}

func (c *pacedCluster) pass(d time.Duration) { <-time.After(d) }

// setValue is a step that stores pacedValue bytes.
type setValue struct{}

func (setValue) Decide(t *replica.Txn) { t.Set(0, make([]byte, pacedValue), 0) }
func (setValue) Done(*replica.Txn)     {}

var pacedSlot = replica.KeyOf([]byte("s")).Slot

// write writes n new keys of one slot, one after the other.
func (c *pacedCluster) write(n int) {
	l := c.logs[0]
	for range n {
		ended := make(chan error, 1)
		j := &Job{Txn: new(replica.Txn), Step: setValue{}, End: endFunc(func(err error) { ended <- err })}
		j.Txn.Reset(l.o.Store, engine.Write, l.now(), j.Step)
		j.Txn.Key(replica.KeyOf(fmt.Appendf(nil, "{s}%d", c.keys.Add(1))))
		l.Do(j)
		err := <-ended
		j.Finish(err)
		if err != nil {
			c.t.Error(err)
			return
		}
	}
}

// catchUp waits until the owners that can be reached have the leader's version.
func (c *pacedCluster) catchUp() {
	ended := make(chan struct{})
	c.logs[0].CatchUp(pacedSlot, func(int, error) { close(ended) })
	<-ended
}

// follows reports whether a member gets each write.
func (c *pacedCluster) follows(member int) bool {
	s := c.logs[0].slot(pacedSlot)
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := 0; s.lead != nil && i < len(s.lead.followers); i++ {
		if f := &s.lead.followers[i]; f.id[0] == byte(member+1) {
			return f.streams && f.accepted >= f.since
		}
	}
	return false
}

// TestCopiesObeyTheRates has member 2 lack 40 seconds' worth of the repair rate, and measures its copy. The last piece
// of up to 1 MB may be ahead of the rate.
func TestCopiesObeyTheRates(t *testing.T) {
	all, two := []ring.ID{{1}, {2}, {3}}, []ring.ID{{1}, {2}}
	for _, tt := range []struct {
		name        string
		next        []ring.ID // the owners after a change of the members, if there is one
		meanwhile   func(*pacedCluster)
		least, most time.Duration
	}{
		{"repair", nil, func(*pacedCluster) {}, 29, 45},
		{"a higher rate", nil, func(c *pacedCluster) { c.logs[0].o.RepairLimit.SetRate(1 << 30) }, 2, 3},
		{"the majority is lost", nil, func(c *pacedCluster) { c.away[1].Store(true) }, 2, 3},
		{"clients write faster than the rate", nil, func(c *pacedCluster) {
			for c.tasks.Now() < 2*time.Minute && !c.follows(2) {
				c.write(1)
				c.pass(50 * time.Millisecond)
			}
		}, 29, 90},
		{"rebalancing", all, func(*pacedCluster) {}, 14, 23},
		{"the new ring needs the copy", []ring.ID{{1}, {3}}, func(*pacedCluster) {}, 14, 23},
		{"a command needs the copy", []ring.ID{{1}, {3}}, func(c *pacedCluster) { c.write(1) }, 2, 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				owners := all
				if tt.next != nil {
					owners = two
				}
				c := startPaced(t, owners)
				c.away[2].Store(true)
				c.write(400)
				c.pass(10 * time.Second) // the leader forgets its recent writes
				c.away[2].Store(false)
				if tt.next != nil {
					c.decide(2, owners, tt.next)
				}
				began := c.tasks.Now()
				c.logs[0].CatchUp(pacedSlot, func(int, error) {})
				for step := 0; !c.follows(2) && c.tasks.Now() < 5*time.Minute; step++ {
					if step == 20 {
						tt.meanwhile(c)
					}
					c.pass(100 * time.Millisecond)
				}
				if got := c.tasks.Now() - began; got < tt.least*time.Second || got > tt.most*time.Second {
					t.Errorf("the copy took %v, want %d to %d s", got, tt.least, tt.most)
				}
			})
		})
	}
}
