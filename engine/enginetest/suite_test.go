package enginetest

import (
	"bytes"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/rldb/rldb/engine"
)

// TestSuite runs the suite on a very simple engine, which never executes anything at once. It shows that
// the suite asks for no more than the interface promises, and works with engines that wait for a disk.
func TestSuite(t *testing.T) {
	disks := map[string]twin{} // what is on disk, by directory
	open := func(_ *testing.T, dir string) engine.Engine {
		s := &simple{contents: twin{}}
		for slot, records := range disks[dir] {
			s.contents[slot] = maps.Clone(records)
		}
		disks[dir] = s.contents
		return s
	}
	Run(t, open, Caps{
		Durable: true,
		Crash:   func(t *testing.T, e engine.Engine) { closeEngine(t, e) },
	})
}

// simple is a map behind a lock.
type simple struct {
	mu       sync.Mutex
	contents twin
	closed   bool
}

func (s *simple) Try(*engine.Txn) bool               { return false }
func (s *simple) TryScan(*engine.Scan) bool          { return false }
func (s *simple) Prefetch([]engine.Key, engine.Mode) {}

func (s *simple) Start(t *engine.Txn) {
	go func() {
		s.txn(t)
		t.Step.Done(t)
	}()
}

func (s *simple) StartScan(sc *engine.Scan) {
	go func() {
		s.scan(sc)
		sc.Done(sc)
	}()
}

func (s *simple) Await(_ engine.Position, done func(error)) { go done(nil) }

func (s *simple) Flush() error { return s.Sync() }

// Entry implements engine.Source.
func (s *simple) Entry(_ *engine.Txn, k engine.Key, _ bool) (engine.Entry, bool) {
	r, found := s.contents.get(k)
	return engine.Entry{Found: found, Meta: r.Meta, Value: []byte(r.Value)}, true
}

// Upgrade implements engine.Source.
func (s *simple) Upgrade() error { return nil }

func (s *simple) txn(t *engine.Txn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.Prepare()
	t.Source = s
	t.Err = s.check()
	if t.Err == nil {
		s.decide(t)
	}
}

func (s *simple) decide(t *engine.Txn) {
	for i, k := range t.Keys {
		if len(k.Name) > engine.MaxKey {
			t.Err = engine.ErrTooLarge
			return
		}
		t.Old[i], _ = s.Entry(t, k, true)
	}
	t.Step.Decide(t)
	if t.Again() {
		if t.Err == nil {
			t.Restart()
			s.decide(t)
		}
		return
	}
	for _, ch := range t.New {
		if len(ch.Head)+len(ch.Body) > engine.MaxValue {
			t.Err = engine.ErrTooLarge
			return
		}
	}
	for i, k := range t.Keys {
		if t.Mode != engine.Read {
			s.contents.apply(k, t.New[i])
		}
	}
	for i := range t.Old { // the caller must not keep this memory
		copy(t.Old[i].Value, bytes.Repeat([]byte("gone"), len(t.Old[i].Value)/4+1))
	}
}

func (s *simple) scan(sc *engine.Scan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sc.Err = s.check()
	if sc.Err != nil {
		return
	}
	at := Place{sc.Slot, sc.Space}
	for _, r := range s.contents.sorted(at, sc.From, everything, sc.Values) {
		if !sc.Visit.Visit(at.Key(r.Name), engine.Entry{Found: true, Meta: r.Meta, Value: []byte(r.Value)}) {
			return
		}
	}
}

func (s *simple) check() error {
	if s.closed {
		return engine.ErrClosed
	}
	return nil
}

func (s *simple) Len(slot uint16, space uint8) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return int64(len(s.contents[Place{slot, space}]))
}

func (s *simple) Drop(slot uint16, space uint8) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.contents, Place{slot, space})
	return s.check()
}

func (s *simple) Stats() engine.Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys, live := s.contents.total()
	return engine.Stats{Keys: keys, LiveBytes: live, UsedBytes: live}
}

func (s *simple) UsedBytes() int64 { return s.Stats().UsedBytes }

func (s *simple) Sync() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.check()
}

func (s *simple) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.check()
	s.closed = true
	return err
}

// TestNameWithHash checks that the names differ. NameWithHash itself checks their hashes.
func TestNameWithHash(t *testing.T) {
	for _, hash := range []uint64{0, 1, 1 << 63, 0xdeadbeef, ^uint64(0)} {
		var names []string
		for n := range uint64(100) {
			names = append(names, string(NameWithHash(hash, n)))
		}
		slices.Sort(names)
		if n := len(slices.Compact(names)); n != 100 {
			t.Errorf("%d names of hash %x, want 100", n, hash)
		}
	}
}
