package bitcask

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
)

// loader builds the index from the segments. It reads entries into one batch, while a goroutine for
// each core enters the previous batch into the index.
type loader struct {
	e        *Engine
	filling  *batch
	entering *batch
	workers  []*applier
	running  sync.WaitGroup
}

// maxAppliers bounds the number of workers. That is always a power of two, like the number of slots
// and of the index's shards, so that the workers rarely wait for each other.
const maxAppliers = 8

// loadSegments enters all segments into the index in the order of the log, so that the last entry of
// a key counts.
func (e *Engine) loadSegments(all []*segment) error {
	l := &loader{e: e, filling: new(batch), entering: new(batch)}
	n := 1
	for 2*n <= min(runtime.GOMAXPROCS(0), maxAppliers) {
		n *= 2
	}
	for i := range n {
		a := &applier{first: i, step: n}
		a.init(e, a)
		l.workers = append(l.workers, a)
	}
	for _, s := range all {
		e.segments.change(s, nil)
	}
	for _, s := range all {
		if err := l.load(s); err != nil {
			_ = l.wait() // the first error counts
			return fmt.Errorf("bitcask: loading %s: %w", s.name, err)
		}
	}
	if err := l.wait(); err != nil {
		return err
	}
	return e.replay(all)
}

// load reads a segment from its hint file, or from the segment itself if the hint file cannot be
// used.
func (l *loader) load(s *segment) error {
	torn := s.mayBeTorn(l.e.clean)
	if s.hasHint {
		err := s.readHintFile(l.e.fs, func(h *hint) error { return l.add(s, h) })
		if err == nil {
			l.e.figures.hintLoads.Add(1)
			s.settled.Store(true)
			return l.flush()
		}
		if !errors.Is(err, errHint) {
			return err
		}
		l.e.report(Problem{File: s.hintName(), What: err.Error()})
		if err := errors.Join(l.flush(), l.wait()); err != nil {
			return err
		}
		s.hasHint = false
		s.owed.Store(0)
		s.values.Store(0)
		s.markers.Store(0)
	}
	if err := l.scan(s, torn); err != nil {
		return err
	}
	s.settled.Store(true) // see secure
	return l.flush()
}

// scan reads a whole segment. If torn is true, it cuts off the torn end.
func (l *loader) scan(s *segment, torn bool) error {
	end, err := s.each(torn, func(it *item) error {
		l.e.reportItem(s, it)
		if !it.hasHint() {
			return nil
		}
		return l.add(s, it.hint())
	})
	if err != nil {
		return err
	}
	return l.e.cutTorn(s, end)
}

// cutTorn cuts a segment off at an offset. A read-only engine leaves the file as it is.
func (e *Engine) cutTorn(s *segment, end int64) error {
	lost := s.size.Swap(end) - end
	if lost == 0 || e.readOnly {
		return nil
	}
	e.log.Warn("cutting off the torn end of the log", "file", s.name, "offset", end, "bytes", lost)
	e.figures.torn.Add(lost)
	if err := s.file.Truncate(end); err != nil {
		return err
	}
	return s.file.Sync()
}

func (l *loader) add(s *segment, h *hint) error {
	l.filling.seg = s
	if l.filling.add(h) {
		return l.flush()
	}
	return nil
}

// flush starts to enter the filled batch, as soon as the previous one is in the index.
func (l *loader) flush() error {
	if l.filling.count == 0 {
		return nil
	}
	if err := l.wait(); err != nil {
		return err
	}
	l.filling, l.entering = l.entering, l.filling
	b := l.entering
	for _, w := range l.workers {
		l.running.Go(func() { w.run(b) })
	}
	return nil
}

// wait waits until the workers have ended.
func (l *loader) wait() error {
	l.running.Wait()
	l.entering.reset()
	var errs []error
	for _, w := range l.workers {
		errs = append(errs, w.err)
	}
	return errors.Join(errs...)
}
