package bitcask

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/delta"
)

// replay applies the edits of the log after the index has its whole values. The values that this makes dirty stay in
// memory until a checkpoint, so a start needs no room on the disk. They take no more memory than before the crash.
func (e *Engine) replay(all []*segment) error {
	if e.clean || !e.format.Edits() {
		return nil
	}
	from, err := e.replayStart()
	if err != nil {
		return err
	}
	p := &replayer{}
	p.init(e, p)
	for _, s := range all {
		if s.Number < from || s.Number != s.Lo { // a merge copies no edits
			continue
		}
		if err := p.segment(s); err != nil {
			return fmt.Errorf("bitcask: replaying %s: %w", s.name, err)
		}
	}
	return nil
}

// replayStart returns the number of the first segment to replay. It reports a damaged file, and returns 0 then.
func (e *Engine) replayStart() (uint32, error) {
	from, err := readReplayStart(e.fs, e.opts.Dir)
	if errors.Is(err, errReplayStart) {
		e.report(Problem{File: filepath.Join(e.opts.Dir, replayName), What: err.Error() + "; all segments are read"})
		return 0, nil
	}
	return from, err
}

// replayer applies edits.
type replayer struct {
	keyTxn
	seg  *segment
	off  int64 // of the entry that has the edits
	item *delta.Item
	err  error

	stored, value, head []byte // memory
}

func (p *replayer) segment(s *segment) error {
	sc := s.scanner()
	sc.skip = func(int64) bool { return true }
	for {
		it, ok, err := sc.next()
		if err != nil || !ok {
			return err
		}
		p.e.reportItem(s, &it)
		if it.kind != kindEdits || it.state != intact {
			continue
		}
		list, err := sc.peek(it.off+entryHeadSize, int(it.value))
		if err != nil {
			return err
		}
		p.seg, p.off = s, it.off
		err = delta.Each(list, p.apply)
		if errors.Is(err, delta.ErrFormat) {
			p.e.report(Problem{File: s.name, Offset: it.off, Size: it.end - it.off, What: "invalid edits"})
		} else if err != nil {
			return err
		}
	}
}

func (p *replayer) apply(it *delta.Item) error {
	p.item, p.err = it, nil
	err := p.try(engine.Write, it.Key)
	return errors.Join(err, p.err)
}

// Decide implements engine.Step. An edit counts only if it is later than the last whole value of its key. If it does not
// fit the value, the key is damaged: reading it fails, until it is written again.
func (p *replayer) Decide(t *engine.Txn) {
	e, k, old := p.e, &p.key[0], &t.Old[0]
	if !old.Found {
		return
	}
	loc, r := splitLocation(old.Value)
	s := e.segments.get(loc.segment)
	if s.Lo > p.seg.Lo || s == p.seg && loc.off > p.off {
		return
	}
	state := residence{flags: dirty, check: p.item.Check + 1}
	ch := engine.Change{Meta: old.Meta}
	p.item.ApplyMeta(&ch.Meta)
	ch.Body, p.err = p.edited(s, loc, r)
	if errors.Is(p.err, engine.ErrCorrupt) || errors.Is(p.err, delta.ErrFormat) {
		if !r.has(damaged) {
			e.report(Problem{File: p.seg.name, Offset: p.off, What: "an edit follows a value or an edit that was lost"})
		}
		state.flags |= damaged
		ch.Body, p.err = []byte{0}, nil // an empty value would never be checked
	}
	if p.err != nil {
		return
	}
	state.ticket = e.hot.enter(k, r)
	p.seg.pinned.Store(true)
	e.edited(p.seg, k, loc, r, len(ch.Body))
	p.head = state.change(&t.New[0], p.head[:0], loc, &ch)
}

// edited returns the value after the edit.
func (p *replayer) edited(s *segment, loc location, r resident) (value []byte, err error) {
	if r.is() {
		value, err = r.value(), r.err(&p.key[0])
	} else {
		value, p.stored, err = s.read(loc, &p.key[0], p.stored, false)
	}
	if err != nil {
		return nil, err
	}
	if r.check(value) != p.item.Check {
		return nil, delta.ErrFormat
	}
	p.value, err = delta.Apply(p.value[:0], value, p.item.Edit)
	return p.value, err
}
