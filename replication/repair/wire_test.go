package repair

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// wire is a pair of nodes whose messages are bytes, which are counted in both directions.
type wire struct {
	*remote.Client
	a, b   *replica.Store
	repair *Repair // a's
	server *remote.Server
	bytes  atomic.Int64
	calls  atomic.Int64
	// forge changes an answer, if it is set.
	forge func(request, answer []byte) []byte
}

func newWire(t testing.TB) *wire {
	w := &wire{a: wireStore(t, 1), b: wireStore(t, 2)}
	w.server = remote.NewServer(remote.ServerOptions{
		Store: w.b, Observe: func(record.HLC) {}, Tasks: task.NewReal(), Log: slog.New(slog.DiscardHandler),
	})
	w.Client = remote.NewClient(w, nil)
	w.repair = newRepair(Options{Store: w.a, Peers: w, N: 2, W: 1, Log: slog.New(slog.DiscardHandler)})
	ids := []ring.ID{named('a'), named('b')}
	w.repair.SetView(&View{Self: ids[0], Members: ids, Owners: func(uint16) []ring.ID { return ids }})
	t.Cleanup(w.repair.Close)
	return w
}

func wireStore(t testing.TB, actor uint64) *replica.Store {
	s := replica.Open(replica.Options{
		Engine: memory.New(), Actor: actor, Replicated: true, Manual: true, Log: slog.New(slog.DiscardHandler),
		Clock: record.NewClock(func() int64 { return 1_700_000_000_000 }),
	})
	t.Cleanup(func() { s.Close() })
	return s
}

// Start implements remote.Transport.
func (w *wire) Start(_ ring.ID, since time.Duration, request []byte, done func([]byte, error)) {
	w.calls.Add(1)
	w.bytes.Add(int64(len(request)))
	request = slices.Clone(request)
	w.server.Handle(named('a'), since, request, func(answer []byte, err error) {
		answer = slices.Clone(answer)
		if w.forge != nil && err == nil {
			answer = w.forge(request, answer)
		}
		w.bytes.Add(int64(len(answer)))
		done(answer, err)
	})
	w.server.Idle()
}

// Gather implements remote.Transport.
func (w *wire) Gather(to ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	since, b := request(nil)
	w.Start(to, since, b, done)
}

func (w *wire) State(coordinator.Node) coordinator.State { return quorum.Up }
func (w *wire) Reached(coordinator.Node) record.HLC      { panic("not used") }

// filler puts records that are the same wherever they are put.
type filler struct{ version uint64 }

func (f filler) Decide(t *replica.Records) {
	for i := range t.Len() {
		var none record.Versioned
		w := none.Put(record.Dot{Actor: 9, HLC: record.HLC(f.version << 20)}, record.NewValue([]byte("value"), 0))
		t.Put(i, &w)
	}
}
func (filler) Done(*replica.Records) {}

// fill puts n keys into a store, and has its trees grow.
func fill(t testing.TB, s *replica.Store, n int, format string) {
	for i := 0; i < n; {
		var r replica.Records
		r.Reset(s, engine.MetaOnly, filler{7})
		for ; r.Len() < min(n, 500) && i < n; i++ {
			r.Key(replica.KeyOf(fmt.Appendf(nil, format, i)))
		}
		s.DoRecords(&r)
		if r.Err() != nil {
			t.Fatal(r.Err())
		}
	}
	for range 12 {
		s.Sweep()
	}
}

func putOne(t testing.TB, s *replica.Store, name string, version uint64) {
	var r replica.Records
	r.Reset(s, engine.MetaOnly, filler{version})
	r.Key(replica.KeyOf([]byte(name)))
	s.DoRecords(&r)
	if r.Err() != nil {
		t.Fatal(r.Err())
	}
}

// meet makes all slots of the two equal.
func (w *wire) meet() error {
	w.bytes.Store(0)
	w.calls.Store(0)
	slots := make([]uint16, engine.Slots)
	for i := range slots {
		slots[i] = uint16(i)
	}
	_, err := w.repair.exchange(w.repair.exchangeWith(context.Background(), named('b')), slots)
	return err
}

// TestOneOfHundredThousand: two copies of one slot that differ in one of 100,000 keys are made equal with less than
// 64 KB of messages, both directions counted; whichever has the newer record, or the only one.
func TestOneOfHundredThousand(t *testing.T) {
	w := newWire(t)
	fill(t, w.a, 100_000, "{a}%d")
	fill(t, w.b, 100_000, "{a}%d")
	slot := replica.KeyOf([]byte("{a}0")).Slot
	for what, differ := range map[string]func(){
		"newer there": func() { putOne(t, w.b, "{a}777", 8) },
		"newer here":  func() { putOne(t, w.a, "{a}5000", 8) },
		"only there":  func() { putOne(t, w.b, "{a}x", 8) },
		"only here":   func() { putOne(t, w.a, "{a}y", 8) },
	} {
		differ()
		if w.a.Digest(slot) == w.b.Digest(slot) {
			t.Fatal("they do not differ")
		}
		err := w.meet()
		if err != nil || w.a.Digest(slot) != w.b.Digest(slot) || w.a.RecordsIn(slot) != w.b.RecordsIn(slot) {
			t.Errorf("%s: they differ still, error %v", what, err)
		}
		t.Logf("%s: %d bytes in %d calls", what, w.bytes.Load(), w.calls.Load())
		if n := w.bytes.Load(); n >= 8<<10 { // the promise is 64 KB
			t.Errorf("%s: %d bytes", what, n)
		}
	}
}

// TestEqualNodesCompareCheaply: two nodes with the same keys say little; a million in the long form.
func TestEqualNodesCompareCheaply(t *testing.T) {
	n := 50_000
	if os.Getenv("RLDB_SOAK") == "1" {
		n = 1_000_000
	}
	w := newWire(t)
	fill(t, w.a, n, "%d")
	fill(t, w.b, n, "%d")
	if err := w.meet(); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d bytes in %d calls", w.bytes.Load(), w.calls.Load())
	if got := w.bytes.Load(); got >= 2<<10 || w.calls.Load() == 0 {
		t.Errorf("%d bytes in %d calls", got, w.calls.Load())
	}
}

// TestForgedAnswers: whatever a node answers to a comparison, it ends: with an error where it cannot be true, and
// soon.
func TestForgedAnswers(t *testing.T) {
	const groups, parts = remote.KindGroups, remote.KindParts
	for what, c := range map[string]struct {
		kind   byte
		forge  func([]byte) []byte
		fails  bool
		equals bool // in the end
	}{
		"fewer groups": {groups, func(b []byte) []byte {
			b[2]--
			return b[:len(b)-8]
		}, true, false},
		"cut groups": {groups, func(b []byte) []byte { return b[:len(b)-1] }, true, false},
		"other groups": {groups, func(b []byte) []byte {
			b[len(b)-1]++
			return b
		}, false, true},
		"cut parts":  {parts, func(b []byte) []byte { return b[:len(b)-1] }, true, false},
		"no parts":   {parts, func([]byte) []byte { return []byte{parts, 2, 100, 0} }, false, true},
		"more parts": {parts, func(b []byte) []byte { return append([]byte{parts, 2, 100, 99}, make([]byte, 99*128)...) }, true, false},
		"all parts differ": {parts, func(b []byte) []byte {
			for i := 6; i < len(b); i++ {
				b[i] ^= 0xa5
			}
			return b
		}, false, true},
		"a page backwards":   {remote.KindPage, func(b []byte) []byte { return []byte{remote.KindPage, 2, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0} }, true, false},
		"a page cut":         {remote.KindPage, func(b []byte) []byte { return b[:len(b)-1] }, true, false},
		"one kind for other": {parts, func([]byte) []byte { return []byte{groups, 2, 0} }, true, false},
	} {
		t.Run(what, func(t *testing.T) {
			w := newWire(t)
			fill(t, w.a, 3000, "{a}%d")
			fill(t, w.b, 3000, "{a}%d")
			putOne(t, w.b, "{a}777", 8)
			w.forge = func(request, answer []byte) []byte {
				if request[0] == c.kind {
					return c.forge(answer)
				}
				return answer
			}
			err := w.meet()
			slot := replica.KeyOf([]byte("{a}0")).Slot
			if (err != nil) != c.fails || (w.a.Digest(slot) == w.b.Digest(slot)) != c.equals {
				t.Errorf("error %v, equal: %v", err, w.a.Digest(slot) == w.b.Digest(slot))
			}
			if n := w.calls.Load(); n > 200 {
				t.Errorf("%d calls", n)
			}
		})
	}
}

// BenchmarkCompare compares two equal nodes, and two whose copies of a slot of 100,000 records differ in one.
func BenchmarkCompare(b *testing.B) {
	for _, apart := range []bool{false, true} {
		b.Run(fmt.Sprint("apart=", apart), func(b *testing.B) {
			w := newWire(b)
			fill(b, w.a, 100_000, "{a}%d")
			fill(b, w.b, 100_000, "{a}%d")
			version := uint64(8)
			for b.Loop() {
				version++
				if apart {
					putOne(b, w.b, "{a}777", version)
				}
				if err := w.meet(); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(w.bytes.Load()), "B/compare")
		})
	}
}
