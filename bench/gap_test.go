package main

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const ms = time.Millisecond

func TestGapOf(t *testing.T) {
	for name, c := range map[string]struct {
		times []time.Duration
		want  time.Duration
	}{
		"nothing at all":         {nil, 40 * ms},
		"at the beginning":       {[]time.Duration{40 * ms, 45 * ms}, 30 * ms},
		"in the middle":          {[]time.Duration{11 * ms, 31 * ms, 49 * ms}, 20 * ms},
		"at the end":             {[]time.Duration{11 * ms, 12 * ms}, 38 * ms},
		"what lies before":       {[]time.Duration{1 * ms, 9 * ms, 30 * ms}, 20 * ms},
		"what lies behind":       {[]time.Duration{30 * ms, 60 * ms}, 20 * ms},
		"only before and behind": {[]time.Duration{1 * ms, 60 * ms}, 40 * ms},
	} {
		var writes []ack
		for _, at := range c.times {
			writes = append(writes, ack{at: at, hurt: true})
		}
		if got := gapOf([][]ack{writes, {{at: 20 * ms}}}, 10*ms, 50*ms); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// TestGapAgainstModel compares gapOf with a slow model that looks at every millisecond.
func TestGapAgainstModel(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		writers := make([][]ack, 1+random.IntN(3))
		for i := range writers {
			for at := 1 + random.IntN(40); at < 100; at += 1 + random.IntN(40) {
				writers[i] = append(writers[i], ack{at: time.Duration(at) * ms, hurt: random.IntN(2) == 0})
			}
		}
		most, run := 0, 0
		for at := 11; at <= 90; at++ {
			run++
			most = max(most, run)
			for _, acks := range writers {
				if slices.Contains(acks, ack{at: time.Duration(at) * ms, hurt: true}) {
					run = 0
				}
			}
		}
		if got, want := gapOf(writers, 10*ms, 90*ms), time.Duration(most)*ms; got != want {
			t.Fatalf("%v: %v, want %v", writers, got, want)
		}
	}
}

func TestCalm(t *testing.T) {
	second := time.Second
	for name, c := range map[string]struct {
		last       []time.Duration
		after, now time.Duration
		want       bool
	}{
		"all lately":        {[]time.Duration{5 * second, 6 * second}, 4 * second, 6 * second, true},
		"one long ago":      {[]time.Duration{5 * second, 7 * second}, 4 * second, 7 * second, false},
		"one before it":     {[]time.Duration{4 * second, 5 * second}, 4 * second, 5 * second, false},
		"one never":         {[]time.Duration{0, 5 * second}, 4 * second, 5 * second, false},
		"one never, so far": {[]time.Duration{0}, 0, 1, false},
	} {
		var w writers
		for i := range w.last {
			w.last[i].Store(int64(c.last[i%len(c.last)]))
		}
		if got := w.calm(c.after, c.now); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// shelf is a fake node that stores values, and rejects those that a test names.
type shelf struct {
	mu      sync.Mutex // guards the fields below
	kept    map[string]string
	refused func(key string) bool
}

func (s *shelf) answer(args []string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch strings.ToUpper(args[0]) {
	case "SET":
		if s.refused != nil && s.refused(args[1]) {
			return "-ERR refused\r\n"
		}
		s.kept[args[1]] = args[2]
		return "+OK\r\n"
	case "GET":
		if v, ok := s.kept[args[1]]; ok {
			return "$" + strconv.Itoa(len(v)) + "\r\n" + v + "\r\n"
		}
		return "$-1\r\n"
	}
	return "-ERR unknown command\r\n"
}

// newShelves returns one or two nodes that serve all slots and keep their values in the given
// shelves.
func newShelves(t *testing.T, all ...*shelf) []*fakeNode {
	var nodes []*fakeNode
	ready := make(chan struct{})
	for _, s := range all {
		s.kept = map[string]string{}
		nodes = append(nodes, newFakeNode(t, func(args []string) string {
			<-ready
			switch {
			case !strings.EqualFold(args[0], "cluster"):
				return s.answer(args)
			case len(nodes) == 1:
				return slotsReply(slots, nodes[0].addr)
			}
			return slotsReply(8192, nodes[0].addr, nodes[1].addr)
		}))
	}
	close(ready)
	return nodes
}

// patient are settings with which clients do not fail on a busy machine.
var patient = clientSettings{"patient", func(o *redis.ClusterOptions) {
	o.ReadTimeout, o.WriteTimeout, o.DialTimeout = time.Minute, time.Minute, time.Minute
}}

func TestWriters(t *testing.T) {
	s := &shelf{refused: func(key string) bool { return strings.HasSuffix(key, "7") }}
	n := newShelves(t, s)[0]
	var hurt [slots]bool
	for i := range hurt {
		hurt[i] = i%2 == 0
	}
	w := startWriters(context.Background(), []string{n.addr}, patient, &hurt, keyspace{size: 64}, false)
	well, err := w.waitCalm(context.Background(), time.Minute)
	w.end()
	if err != nil || !well {
		t.Fatalf("the writers cannot write: %v, %v", err, w.firstError())
	}
	acked := 0
	for writer, acks := range w.acks {
		for i, a := range acks {
			key := gapKey(writer, a.n)
			if s.kept[key] == "" || strings.HasSuffix(key, "7") || a.hurt != (slotOf([]byte(key))%2 == 0) || i > 0 && a.at <= acks[i-1].at {
				t.Fatalf("%s is %+v", key, a)
			}
			acked++
		}
	}
	if acked != len(s.kept) || w.fails.Load() == 0 {
		t.Errorf("%d writes were acknowledged, %d stored, %d failed", acked, len(s.kept), w.fails.Load())
	}
	if lost, err := w.lost(context.Background(), []string{n.addr}); lost != 0 || err != nil {
		t.Errorf("%d are lost, %v", lost, err)
	}
	delete(s.kept, gapKey(0, w.acks[0][0].n))
	delete(s.kept, gapKey(5, w.acks[5][1].n))
	s.kept[gapKey(1, w.acks[1][0].n)] = "another"
	if lost, err := w.lost(context.Background(), []string{n.addr}); lost != 3 || err != nil {
		t.Errorf("%d are lost, %v, want 3", lost, err)
	}
}

func TestWritersThatCannotWrite(t *testing.T) {
	n := newShelves(t, &shelf{refused: func(string) bool { return true }})[0]
	w := startWriters(context.Background(), []string{n.addr}, patient, new([slots]bool), keyspace{size: 64}, false)
	defer w.end()
	if well, err := w.waitCalm(context.Background(), 100*ms); well || err != nil {
		t.Errorf("waitCalm reports success although no write succeeds, error %v", err)
	}
	for end := time.Now().Add(time.Minute); w.firstError() == nil && time.Now().Before(end); {
		<-time.After(ms)
	}
	if err := w.firstError(); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("the first error is %v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := w.waitCalm(ctx, time.Hour); err == nil {
		t.Error("waitCalm does not end with its context")
	}
}

// TestByOldMap uses the results of a run whose client had started 2 s before the fault. At 58.0 s
// it fetched its next map.
func TestByOldMap(t *testing.T) {
	for _, test := range []struct {
		from, gap time.Duration
		want      bool
	}{
		{2 * time.Second, 58 * time.Second, true},
		{2 * time.Second, 58*time.Second + 100*time.Millisecond, true},
		{2 * time.Second, 118 * time.Second, true},
		{2 * time.Second, 900 * time.Millisecond, false},
		{59 * time.Second, 900 * time.Millisecond, false},
		{2 * time.Second, 40 * time.Second, false},
	} {
		if got := byOldMap(test.from, test.gap); got != test.want {
			t.Errorf("%v, %v: %v", test.from, test.gap, got)
		}
	}
}
