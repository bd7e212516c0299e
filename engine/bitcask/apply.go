package bitcask

import "github.com/rldb/rldb/engine"

// batch holds entries of a segment, in the order of the log, that are about to enter the index. They
// are divided by slot into parts that fit the processor's caches, because they are read again in
// another order.
type batch struct {
	seg   *segment
	count int
	bytes int
	parts [batchParts]part
}

// part holds the entries of every batchParts-th slot.
type part struct {
	list []record
	keys []byte // the keys of all records

	order  []uint32              // indexes of list, sorted by slot
	starts [partSlots + 1]uint32 // the first index in order, by slot
}

// record is a hint whose key is in the part.
type record struct {
	off   int64
	at, n uint32 // position and length of the key
	value uint32
	slot  uint16
	kind  kind

	spaced bool // see hint
}

const (
	batchParts = 256
	partSlots  = engine.Slots / batchParts

	// batchBytes and batchKeys bound a batch, except for one that has a single longer key. With more
	// keys in a batch, more of them are in the same slot, whose table is in the processor's caches.
	batchBytes = 32 << 20
	batchKeys  = 1 << 19
)

// add adds an entry, and reports whether the batch is full.
func (b *batch) add(h *hint) bool {
	p := &b.parts[h.slot%batchParts]
	p.list = append(p.list, record{
		off: h.off, at: uint32(len(p.keys)), n: uint32(len(h.key)), value: h.value, slot: h.slot, kind: h.kind, spaced: h.spaced,
	})
	p.keys = append(p.keys, h.key...)
	b.count++
	b.bytes += len(h.key)
	return b.count >= batchKeys || b.bytes >= batchBytes
}

func (b *batch) reset() {
	b.seg, b.count, b.bytes = nil, 0, 0
	for i := range b.parts {
		p := &b.parts[i]
		p.list, p.keys = p.list[:0], p.keys[:0]
	}
}

// sort fills order and starts. It is a counting sort, which keeps the order within a slot.
func (p *part) sort() {
	clear(p.starts[:])
	for i := range p.list {
		p.starts[p.list[i].slot/batchParts+1]++
	}
	for i := range partSlots {
		p.starts[i+1] += p.starts[i]
	}
	if cap(p.order) < len(p.list) {
		p.order = make([]uint32, cap(p.list))
	}
	p.order = p.order[:len(p.list)]
	next := p.starts
	for i := range p.list {
		slot := p.list[i].slot / batchParts
		p.order[next[slot]] = uint32(i)
		next[slot]++
	}
}

// hint returns an entry.
func (p *part) hint(i uint32) hint {
	r := &p.list[i]
	return hint{kind: r.kind, spaced: r.spaced, slot: r.slot, off: r.off, value: r.value, key: p.keys[r.at:][:r.n:r.n]}
}

// applier enters every step-th part of a batch into the index.
type applier struct {
	keyTxn
	first, step int
	err         error

	seg  *segment
	hint hint
	sum  tally
}

// tally adds up the counts of a worker, so that the workers need not share the segment's counters.
type tally struct {
	values, markers, hint int64
	live, liveBytes, keys int64 // of the values that the index refers to
}

func (a *applier) run(b *batch) {
	a.seg, a.sum = b.seg, tally{}
	for i := a.first; i < batchParts && a.err == nil; i += a.step {
		b.parts[i].sort()
		a.err = a.enter(&b.parts[i])
	}
	s := b.seg
	s.values.Add(a.sum.values)
	s.markers.Add(a.sum.markers)
	s.live.Add(a.sum.live)
	s.liveBytes.Add(a.sum.liveBytes)
	s.owed.Add(a.sum.hint)
	a.e.ledger.live.Add(a.sum.keys)
}

func (a *applier) enter(p *part) error {
	for list := p.order; len(list) > 0; {
		few := list[:min(len(list), lookAhead)]
		list = list[len(few):]
		for i, at := range few {
			h := p.hint(at)
			a.ahead[i] = h.engineKey()
		}
		a.e.index.Prefetch(a.ahead[:len(few)], engine.MetaOnly)
		for i, at := range few {
			a.hint = p.hint(at)
			if err := a.apply(a.ahead[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// apply enters one entry.
func (a *applier) apply(k engine.Key) error {
	h := &a.hint
	head := h.entryHead()
	a.sum.hint += hintSize(&head)
	switch h.kind {
	case kindDrop:
		a.sum.markers += head.size()
		return a.e.index.DropWith(k.Slot, k.Space, dropWatcher{a.e, k, true})
	case kindPut:
		a.sum.values++
	default:
		a.sum.markers += head.size()
	}
	return a.try(engine.Write, k)
}

// Decide is called by the index for apply.
func (a *applier) Decide(t *engine.Txn) {
	k, h := &a.key[0], &a.hint
	if t.Old[0].Found {
		a.e.removeLive(k, t.Old[0].Value)
		a.e.mark(parseLocation(t.Old[0].Value))
		t.New[0].Action = engine.Delete
	}
	if h.kind != kindPut {
		return
	}
	t.New[0] = a.put(engine.Meta(h.key[:metaSize]), location{off: h.off, segment: a.seg.Number, value: h.value})
	a.seg.dead.unset(h.off) // it is set if the segment is read for a second time
	a.sum.live++
	a.sum.liveBytes += putSize(nameSize(k), h.value)
	a.sum.keys += int64(len(k.Name)+metaSize) + int64(h.value)
}
