package replica

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"pgregory.net/rapid"
)

// recordStep is a RecordStep that calls a function.
type recordStep func(*Records)

func (f recordStep) Decide(r *Records) { f(r) }
func (f recordStep) Done(*Records)     {}

// picky is a memory engine that stays open when its store closes. While fault is set, it rejects
// writes after their decision. While slow is set, it executes no call at once.
type picky struct {
	noting
	fault error
	slow  bool
	// before is called after the decision of a rejected write, before the write is reverted.
	before func()
	// scanned is called after each scan.
	scanned func()
}

func newPicky() *picky { return &picky{noting: noting{Engine: memory.New()}} }

func (p *picky) Try(t *engine.Txn) bool { return !p.slow && p.do(t) }

func (p *picky) Start(t *engine.Txn) {
	p.do(t)
	t.Step.Done(t)
}

func (p *picky) TryScan(s *engine.Scan) bool {
	ok := p.noting.TryScan(s)
	if p.scanned != nil {
		p.scanned()
	}
	return ok
}

func (p *picky) do(t *engine.Txn) bool {
	if p.fault == nil || t.Mode == engine.Read {
		return p.noting.Try(t)
	}
	shown := engine.Txn{Keys: t.Keys, Mode: t.Mode, Step: shownTo{t}}
	p.noting.Try(&shown)
	if p.before != nil {
		p.before()
	}
	t.Err = p.fault
	return true
}

// shownTo lets another transaction decide, but changes nothing.
type shownTo struct{ of *engine.Txn }

func (d shownTo) Decide(t *engine.Txn) {
	d.of.Prepare()
	copy(d.of.Old, t.Old)
	d.of.Source, d.of.Locks = t.Source, t.Locks
	d.of.Step.Decide(d.of)
}

func (shownTo) Done(*engine.Txn) {}

// harness is a store over an engine that stays open, with a clock that tests set.
type harness struct {
	t     rapid.TB
	ms    int64
	eng   *picky
	actor uint64
	mint  *record.Clock
	*Store
}

func newRig(t rapid.TB, replicated bool) *harness {
	b := &harness{t: t, ms: 1_700_000_000_000, eng: newPicky()}
	b.mint = record.NewClock(func() int64 { return b.ms })
	b.open(replicated)
	return b
}

func (b *harness) open(replicated bool) {
	b.actor++
	b.Store = Open(Options{Engine: b.eng, Actor: b.actor, Replicated: replicated, partKeys: 1,
		Clock: record.NewClock(func() int64 { return b.ms }), Log: slog.New(slog.DiscardHandler)})
	b.SetActiveExpire(false)
}

// useEngine replaces the store's engine. The sweep reads that field, so it is stopped meanwhile.
func (b *harness) useEngine(e engine.Engine) {
	s := b.Store
	close(s.stop)
	s.wg.Wait()
	s.eng, s.stop = e, make(chan struct{})
	s.wg.Go(s.sweepLoop)
}

func (b *harness) end() {
	b.Store.Close()
	b.eng.Engine.Close()
}

func (b *harness) records(mode engine.Mode, f recordStep, keys ...string) error {
	var r Records
	r.Reset(b.Store, mode, f)
	for _, k := range keys {
		r.Key(KeyOf([]byte(k)))
	}
	b.DoRecords(&r)
	return r.Err()
}

// put stores a record. The engine copies its bytes.
func (b *harness) put(key string, w record.Versioned) {
	if err := b.records(MetaOnly, func(r *Records) { r.Put(0, &w) }, key); err != nil {
		b.t.Fatal(err)
	}
}

// whole returns a copy of the record of a key.
func (b *harness) whole(key string) (w record.Versioned, err error) {
	err = errors.Join(b.records(Read, func(r *Records) {
		var got *record.Versioned
		got, err = r.Versioned(0)
		if err == nil {
			w = copied(got)
		}
	}, key), err)
	return w, err
}

func copied(w *record.Versioned) (c record.Versioned) {
	c.Vector, c.Values = slices.Clone(w.Vector), slices.Clone(w.Values)
	for i := range c.Values {
		c.Values[i].Value = bytes.Clone(c.Values[i].Value)
	}
	return c
}

// sweepAll makes the sweep process everything that is due.
func (b *harness) sweepAll() {
	newSweeper(b.Store).round(func() bool { return false })
}

// dot returns a new dot as another node would issue it.
func (b *harness) dot(actor uint64, over *record.Versioned) record.Dot {
	return record.Dot{Actor: 1000 + actor, HLC: b.mint.After(over.Vector.Max(), b.ms)}
}

var errRefused = errors.New("no room after all")

// listPage returns a page of records from a hash on.
func (b *harness) listPage(slot uint16, from uint64, most int) (page []Listed, next uint64, more bool, err error) {
	ended := make(chan struct{})
	b.StartRange(slot, from, 0, most, func(p []Listed, n uint64, m bool, e error) {
		page = p
		next = n
		more = m
		err = e
		close(ended)
	})
	<-ended
	return page, next, more, err
}
