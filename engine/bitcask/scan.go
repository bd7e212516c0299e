package bitcask

import (
	"bytes"
	"cmp"

	"github.com/rldb/rldb/engine"
)

// TryScan executes sc if it needs no values, because the index has everything else.
func (e *Engine) TryScan(sc *engine.Scan) bool {
	sc.Err = e.check()
	if sc.Err != nil {
		return true
	}
	if sc.Values {
		return e.index.Len(sc.Slot, sc.Space) == 0
	}
	in := engine.Scan{Slot: sc.Slot, Space: sc.Space, From: sc.From, Visit: sc.Visit} // without the locations
	e.index.TryScan(&in)
	sc.Err = in.Err
	return true
}

// A page of a scan ends at pageKeys entries or pageBytes.
const (
	pageKeys  = 128
	pageBytes = 1 << 20
)

// pager executes a scan with values, page by page. With the slot locked, it collects the locations of
// a page. It reads the values without the lock. Then it locks the slot again, and passes the entries
// to the visitor that still exist. An entry that has changed meanwhile ends the page.
type pager struct {
	e    *Engine
	sc   *engine.Scan
	page []pageEntry
	size int64

	// The next page starts after the entry (at, name), or with the first entry of hash at.
	at     uint64
	name   []byte
	within bool

	visit   func(engine.Key, engine.Entry) bool // collect or pass
	next    int                                 // index in page, while it is passed on
	visited bool
	ended   bool // the visitor wants no more entries
	stuck   int  // number of pages in a row of which no entry was passed on
}

type pageEntry struct {
	key     engine.Key
	fetched fetched
}

func (p *pager) run() {
	p.at = p.sc.From
	for p.sc.Err == nil {
		p.page, p.size, p.visited = p.page[:0], 0, false
		if !p.walk(p.collect) || len(p.page) == 0 {
			return
		}
		for i := range p.page {
			if f := &p.page[i].fetched; f.segment != nil {
				f.fetch(p.e.wal, &p.page[i].key, false)
				p.e.doneReading(f)
			}
		}
		p.next = 0
		if !p.walk(p.pass) || p.ended {
			return
		}
		p.stuck++
		if p.visited {
			p.stuck = 0
		}
	}
}

// walk calls visit for the entries of the slot after the last one that was passed on.
func (p *pager) walk(visit func(engine.Key, engine.Entry) bool) bool {
	p.visit = visit
	in := engine.Scan{Slot: p.sc.Slot, Space: p.sc.Space, From: p.at, Values: true, Visit: p}
	p.e.index.TryScan(&in)
	if in.Err != nil {
		p.sc.Err = in.Err
	}
	return p.sc.Err == nil
}

// Visit is called by the index, with the slot locked.
func (p *pager) Visit(k engine.Key, e engine.Entry) bool {
	if p.within && k.Hash == p.at && bytes.Compare(k.Name, p.name) <= 0 {
		return true
	}
	return p.visit(k, e)
}

// collect adds an entry to the page. After maxAttempts pages in vain, it reads the value at once.
func (p *pager) collect(k engine.Key, e engine.Entry) bool {
	n := pageEntry{key: k}
	n.key.Name = bytes.Clone(k.Name)
	if loc, r := splitLocation(e.Value); r.is() {
		n.fetched.loc = loc // pass looks at it again
	} else if s := p.load(&n.fetched, &n.key, e); !n.fetched.have {
		s.refs.Add(1)
		n.fetched.segment = s
	}
	p.page = append(p.page, n)
	p.size += putSize(nameSize(&k), n.fetched.loc.value)
	return len(p.page) < pageKeys && p.size < pageBytes && p.stuck < maxAttempts
}

// load takes the value of an entry from the index or the tail, or, after maxAttempts pages in vain, from disk.
// A resident value is valid while the slot stays locked.
func (p *pager) load(f *fetched, k *engine.Key, e engine.Entry) *segment {
	loc, r := splitLocation(e.Value)
	s := p.e.segments.get(loc.segment)
	f.loc = loc
	if r.is() {
		f.value, f.have, f.err = r.value(), true, r.err(k)
		return s
	}
	f.fromTail(p.e.wal, s, k, p.stuck >= maxAttempts)
	if !f.have && p.stuck >= maxAttempts {
		f.read(s, k, false)
	}
	return s
}

// pass passes an entry to the visitor.
func (p *pager) pass(k engine.Key, e engine.Entry) bool {
	for p.next < len(p.page) && compareKeys(&p.page[p.next].key, &k) < 0 {
		p.next++ // it was removed meanwhile
	}
	if p.next == len(p.page) {
		return false
	}
	f := &p.page[p.next].fetched
	loc, r := splitLocation(e.Value)
	if r.is() || !f.have || !bytes.Equal(p.page[p.next].key.Name, k.Name) || f.loc != loc {
		f = &fetched{} // the entry is resident, new or has changed
		p.load(f, &k, e)
		if !f.have {
			return false
		}
	} else {
		p.next++
	}
	p.sc.Err = f.err
	if f.err != nil {
		return false
	}
	p.at, p.name, p.within = k.Hash, append(p.name[:0], k.Name...), true
	p.visited = true
	e.Value = f.value
	p.ended = !p.sc.Visit.Visit(k, e)
	return !p.ended
}

// compareKeys compares keys of a slot by their order.
func compareKeys(a, b *engine.Key) int {
	return cmp.Or(cmp.Compare(a.Hash, b.Hash), bytes.Compare(a.Name, b.Name))
}

// dropWatcher accounts for the values that a drop removes. When the drop takes effect, it appends the entry
// of the drop to the log, unless that has it already.
type dropWatcher struct {
	e      *Engine
	key    engine.Key // without a name
	logged bool
}

func (d dropWatcher) Detached() {
	if !d.logged {
		d.e.wal.append([]entry{{kind: kindDrop, key: &d.key}}, false)
	}
}

func (d dropWatcher) Freed(k engine.Key, e engine.Entry) {
	d.e.removeLive(&k, e.Value)
	loc, r := splitLocation(e.Value)
	d.e.mark(loc)
	d.e.hot.leave(&k, r)
}

// Drop removes all entries of a slot in a space. It may wait for the disk.
func (e *Engine) Drop(slot uint16, space uint8) error {
	if err := e.check(); err != nil {
		return err
	}
	if e.index.Len(slot, space) == 0 {
		return nil
	}
	if err := e.waitForRoom(); err != nil {
		return err
	}
	// Until all removed values are accounted for, delete markers must stay, and a merge may copy
	// dead values: see planner.reapable and merger.cleaned.
	e.dropping.Add(1)
	defer e.dropping.Add(-1)
	if err := e.index.DropWith(slot, space, dropWatcher{e, engine.Key{Slot: slot, Space: space}, false}); err != nil {
		return err
	}
	return e.wal.flush()
}
