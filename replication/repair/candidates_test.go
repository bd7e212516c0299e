package repair

import (
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
	"pgregory.net/rapid"
)

// TestQuiet checks since when the cluster is quiet, as one of three members sees it.
func TestQuiet(t *testing.T) {
	const need, fresh = time.Minute, time.Second
	now := time.Hour
	b, c := named('b'), named('c')
	others := []ring.ID{b, c}
	for _, x := range []struct {
		name  string
		do    func(*quietTimes)
		since time.Duration
		ok    bool
	}{
		{"all have been quiet for long", func(*quietTimes) {}, now - 2*time.Minute, true},
		{"one has not", func(k *quietTimes) { k.heard(b, now, now, 7, need-time.Millisecond) }, now - need + time.Millisecond, false},
		{"one just long enough", func(k *quietTimes) { k.heard(b, now, now, 7, need) }, now - need, true},
		{"an answer takes long: it counts from its end", func(k *quietTimes) {
			k.heard(c, now, now, 7, 0)
			k.heard(c, now, now+time.Second, 7, 3*time.Minute)
		}, now - 2*time.Minute, true},
		{"this node was disturbed", func(k *quietTimes) { k.disturb(now - need + 1) }, now - need + 1, false},
		{"this node has not looked for a while", func(k *quietTimes) { k.looked = now - fresh - 1 }, now, false},
		{"this node was stopped", func(k *quietTimes) {
			k.looked = now - fresh - 1
			k.look(now, true)
		}, now, false},
		{"this node looks again in time", func(k *quietTimes) {
			k.looked = now - fresh
			k.look(now, true)
		}, now - 2*time.Minute, true},
		{"an answer that was overtaken", func(k *quietTimes) { k.heard(b, now-1, now, 7, 0) }, now - 2*time.Minute, true},
		{"a word is too old", func(k *quietTimes) {
			delete(k.answers, b)
			k.heard(b, now-fresh-1, now-fresh, 7, 9*time.Minute)
		}, now, false},
		{"another ring", func(k *quietTimes) { k.heard(c, now, now, 8, 9*time.Minute) }, now, false},
		{"one has said nothing", func(k *quietTimes) { delete(k.answers, c) }, now, false},
	} {
		k := newQuiet(need, fresh, 0)
		k.disturb(now - 3*time.Minute)
		k.looked = now
		k.heard(b, now, now, 7, 2*time.Minute)
		k.heard(c, now, now, 7, 2*time.Minute)
		x.do(k)
		if since, ok := k.all(now, 7, others); since != x.since || ok != x.ok {
			t.Errorf("%s: since %v, %v; want %v, %v", x.name, since, ok, x.since, x.ok)
		}
	}
	if since, ok := newQuiet(need, need, 0).all(need, 0, nil); since != 0 || !ok {
		t.Errorf("a node without others: %v, %v", since, ok)
	}
}

// noteTwin computes the same as candidates in the simplest way.
type noteTwin map[[3]uint64]time.Duration // slot, key, version: when its pass ended

// TestCandidates checks that exactly those versions are ripe which the last pass of their slot has added, if that
// was long enough ago and nothing has disturbed since. It also checks the maximum number.
func TestCandidates(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const need = 10
		most := rapid.IntRange(1, 12).Draw(t, "most")
		s, twin, last := newCandidates(need, most), noteTwin{}, map[uint16]time.Duration{}
		now, quiet := time.Duration(100), time.Duration(0)
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			now += time.Duration(rapid.IntRange(0, 8).Draw(t, "time"))
			if rapid.IntRange(0, 9).Draw(t, "disturb") == 0 {
				quiet = now
				s.forget(quiet)
				for slot, at := range last {
					if at < quiet {
						delete(last, slot)
					}
				}
			}
			slot := uint16(rapid.IntRange(0, 2).Draw(t, "slot"))
			at, known := last[slot]
			if due := !known || now-at >= need; s.due(slot, now) != due {
				t.Fatalf("slot %d at %d: due %v", slot, now, !due)
			} else if !due {
				continue
			}
			runPass(t, s, twin, slot, now, quiet, last)
			if n := 0; true {
				for _, p := range s.slots {
					n += len(p.list)
				}
				if n != s.n || n > most {
					t.Fatalf("%d notes, counted as %d, at most %d", n, s.n, most)
				}
			}
		}
	})
}

func runPass(t *rapid.T, s *candidates, twin noteTwin, slot uint16, now, quiet time.Duration, last map[uint16]time.Duration) {
	p := s.pass(slot)
	defer p.cancel()
	added := noteTwin{}
	for key := range uint64(6) {
		if rapid.Bool().Draw(t, "absent") {
			continue
		}
		version := rapid.Uint64Range(1, 2).Draw(t, "version")
		id := [3]uint64{uint64(slot), key, version}
		at, noted := twin[id]
		if want := noted && at >= quiet && now-at >= 10; p.ripe(key, version, quiet) != want {
			t.Fatalf("slot %d, key %d, version %d at %d: ripe %v", slot, key, version, now, !want)
		}
		if room := s.n < s.most; rapid.Bool().Draw(t, "confirmed") {
			p.add(key, version)
			if room {
				added[id] = now
			}
		}
	}
	for id := range twin {
		if id[0] == uint64(slot) {
			delete(twin, id)
		}
	}
	delete(last, slot)
	if rapid.IntRange(0, 4).Draw(t, "fails") == 0 {
		return
	}
	for id, at := range added {
		twin[id] = at
	}
	p.end(now)
	last[slot] = now
}
