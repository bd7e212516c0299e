package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"
)

// waiting says where a load sends WAIT 1.
type waiting int

const (
	noWait       waiting = iota
	waitEach             // after each SET
	waitAtTheEnd         // after each pipeline of SETs
)

// waitMillis bounds the time of each WAIT.
const waitMillis = "5000"

// answerLimit is how long after the end of a load replies may arrive.
const answerLimit = 30 * time.Second

// load keeps connections to a subject busy. Each connection sends a pipeline, reads its replies,
// and sends the next one. The connections are spread evenly over the nodes, and draw keys that
// their node serves.
type load struct {
	keys        keyspace
	sets        bool     // otherwise GETs
	zipf        bool     // few keys get most of the commands; otherwise all get the same number
	other       string   // a command that writes, in place of both: see exactCommands
	counters    []string // keys that a transaction increments, in place of all that
	at          placement
	wait        waiting
	depth       int
	connections int
}

// placement says which nodes the connections of a load use.
type placement int

const (
	atOwners  placement = iota // each draws the keys that its node serves
	atPrimary                  // all use the node that serves the first key
	atAll                      // they are spread over the nodes, and draw the first key
)

// sender is one connection of a load.
type sender struct {
	*load
	cluster  *cluster
	addr     string
	client   *client
	draw     func() int // returns an index in own
	own      []int32    // keys of its node
	tally    tally
	done     atomic.Int64 // a copy of tally.done for other goroutines
	commands *commands
	batch    []byte
	expect   []expected
}

// senders returns the connections of a load, which are not open yet.
func (l *load) senders(ctx context.Context, c *cluster) ([]*sender, error) {
	own := map[string][]int32{}
	var all []*sender
	for i := range l.connections {
		addr := c.nodes[i%c.primaries].addr
		if l.at != atOwners {
			m, err := slotMapOf(ctx, addr)
			if err != nil {
				return nil, err
			}
			key := make([]byte, keyLen)
			putKey(key, 0)
			if l.at == atPrimary {
				addr = m[slotOf(key)]
			}
			own[addr] = []int32{0}
		}
		if own[addr] == nil {
			var err error
			own[addr], err = l.keys.servedBy(ctx, c, addr)
			if err != nil {
				return nil, err
			}
		}
		s := &sender{
			load: l, cluster: c, addr: addr, own: own[addr],
			tally:    tally{waits: l.wait != noWait, size: l.keys.size},
			commands: l.keys.commands(c.subject),
		}
		random := rand.New(rand.NewPCG(uint64(i), 5))
		s.draw = func() int { return random.IntN(len(s.own)) }
		if l.zipf {
			const prime = 2_147_483_647 // spreads the frequent keys over the files
			ranks := rand.NewZipf(random, 1.01, 1, uint64(len(s.own)-1))
			s.draw = func() int { return int(ranks.Uint64() * prime % uint64(len(s.own))) }
		}
		all = append(all, s)
	}
	return all, nil
}

// pipeline builds the next batch and the list of expected replies.
func (s *sender) pipeline() {
	s.batch, s.expect = s.batch[:0], s.expect[:0]
	for range s.depth {
		i := int(s.own[s.draw()])
		switch {
		case s.counters != nil:
			s.addTransaction()
		case s.other != "":
			s.batch, s.expect = s.commands.appendOther(s.batch, s.other, i), append(s.expect, toOther)
		case s.sets:
			s.batch, s.expect = s.commands.appendSet(s.batch, i), append(s.expect, toSet)
		default:
			s.batch, s.expect = s.commands.appendGet(s.batch, i), append(s.expect, toGet)
			continue
		}
		if s.wait == waitEach {
			s.addWait()
		}
	}
	if s.wait == waitAtTheEnd {
		s.addWait()
	}
}

func (s *sender) addTransaction() {
	s.batch, s.expect = appendCommand(s.batch, "MULTI"), append(s.expect, toQueue)
	for _, key := range s.counters {
		s.batch, s.expect = appendCommand(s.batch, "INCR", key), append(s.expect, toQueue)
	}
	s.batch, s.expect = appendCommand(s.batch, "EXEC"), append(s.expect, toExec)
}

func (s *sender) addWait() {
	s.batch, s.expect = appendCommand(s.batch, "WAIT", "1", waitMillis), append(s.expect, toWait)
}

// work sends pipelines until the load is over.
func (s *sender) work(ctx context.Context, over *atomic.Bool) (err error) {
	s.client, err = dial(ctx, s.addr)
	if err != nil {
		return err
	}
	defer s.client.close()
	for !over.Load() {
		if err := s.round(ctx); err != nil {
			return fmt.Errorf("%s: %w", s.addr, err)
		}
	}
	return nil
}

// round sends one pipeline and counts its replies. If a slot has moved, it fetches the new map.
func (s *sender) round(ctx context.Context) (err error) {
	s.pipeline()
	if err := s.client.write(s.batch); err != nil {
		return err
	}
	for _, e := range s.expect {
		r, err := s.client.read()
		if err != nil {
			return err
		}
		if err := s.tally.note(e, r); err != nil {
			return err
		}
	}
	s.done.Store(s.tally.done)
	if !s.tally.moved {
		return nil
	}
	s.tally.moved = false
	s.own, err = s.keys.servedBy(ctx, s.cluster, s.addr)
	return err
}

// run measures a load for a time, after a warm-up. The rate is the number of SETs and GETs per
// second.
func (l *load) run(ctx context.Context, c *cluster, warmUp, d time.Duration) (rate float64, all tally, err error) {
	senders, err := l.senders(ctx, c)
	if err != nil {
		return 0, all, err
	}
	ctx, cancel := context.WithTimeout(ctx, warmUp+d+answerLimit)
	defer cancel()
	var over atomic.Bool
	g := newGroup(ctx)
	for _, s := range senders {
		g.run(func() error { return s.work(g.ctx, &over) })
	}
	done := func() (n int64) {
		for _, s := range senders {
			n += s.done.Load()
		}
		return n
	}
	_ = pause(g.ctx, warmUp) // ends early after a failure, which wait returns
	before, began := done(), time.Now()
	_ = pause(g.ctx, d)
	rate = float64(done()-before) / time.Since(began).Seconds()
	over.Store(true)
	err = g.wait()
	for _, s := range senders {
		all.plus(s.tally)
	}
	if err == nil && rate == 0 {
		err = errors.New("no command succeeded")
	}
	return rate, all, err
}

// measurement returns a measurement of the load with the keys of a stage, and with its clients unless the load has a
// number of its own.
func (l load) measurement(name string) measurement {
	return func(ctx context.Context, t *trial) error {
		l := l
		l.keys, l.connections = t.keys, cmp.Or(l.connections, t.clients)
		if !t.c.async {
			l.wait = noWait // each SET waits for a copy by itself
		}
		return t.observe(ctx, name, func() (reading, error) {
			rate, all, err := l.run(ctx, t.c, t.b.opt.run/4, t.b.opt.run)
			if err != nil {
				return reading{}, err
			}
			failed, err := all.verdict()
			f := figure{name: name, unit: perSecond, value: rate, note: failed}
			return reading{figures: []figure{f}, ops: float64(all.done)}, err
		})
	}
}

// expected is the kind of the next reply in a pipeline.
type expected byte

const (
	toSet   expected = 'S'
	toGet   expected = 'G'
	toOther expected = 'O'
	toWait  expected = 'W'
	toQueue expected = 'Q' // MULTI, and the commands after it
	toExec  expected = 'E'
)

// tally counts the replies of a load. A SET with a WAIT counts only if the WAIT has seen a copy.
type tally struct {
	waits bool
	size  int // bytes of a value

	done   int64  // successful SETs and GETs
	failed int64  // error replies, GETs of existing keys that found nothing, and SETs whose WAIT saw no copy
	first  string // the first failure
	moved  bool   // a command was redirected since this flag was last reset

	unseen int64 // SETs whose WAIT was not answered yet
}

// note counts a reply. It returns an error if the reply does not fit the command.
func (t *tally) note(e expected, r reply) error {
	switch {
	case r.kind == '-':
		t.moved = t.moved || strings.HasPrefix(string(r.text), "MOVED ")
		t.fail(1, string(r.text))
	case (e == toOther || e == toSet && r.kind == '+') && t.waits:
		t.unseen++
	case e == toQueue && r.kind == '+':
	case e == toOther, e == toSet && r.kind == '+', e == toExec && r.kind == '*' && !r.null:
		t.done++
	case e == toWait && r.kind == ':':
		if string(r.text) == "0" {
			t.fail(t.unseen, "WAIT saw no copy")
		} else {
			t.done += t.unseen
		}
		t.unseen = 0
	case e == toGet && r.null:
		t.fail(1, "a GET found nothing")
	case e == toGet && r.kind == '$' && len(r.text) == t.size:
		t.done++
	default:
		return fmt.Errorf("unexpected reply to %q: %c%.100q", string(e), r.kind, r.text)
	}
	return nil
}

func (t *tally) fail(n int64, why string) {
	t.failed += n
	if t.first == "" {
		t.first = why
	}
}

// plus adds the counters of another connection.
func (t *tally) plus(o tally) {
	t.done += o.done
	t.fail(o.failed, o.first)
}

// mostFailures is the share of failures above which the result of a run is useless.
const mostFailures = 0.01

// verdict describes the failures. It returns an error if there were too many.
func (t *tally) verdict() (string, error) {
	if t.failed == 0 && t.done > 0 {
		return "", nil
	}
	all := t.failed + t.done
	what := fmt.Sprintf("%d of %d failed; the first failure: %.200s", t.failed, all, t.first)
	if t.done == 0 || float64(t.failed) > mostFailures*float64(all) {
		return what, fmt.Errorf("%s", what)
	}
	return what, nil
}
