package replica

import (
	"errors"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// ErrDraftFull means that a transaction has had no effect on a Draft, because its changes do not fit.
var ErrDraftFull = errors.New("replica: the changes of a group are too large")

// Fetcher gets entries from the leaders of their slots.
type Fetcher interface {
	// Fetch passes the answers for some entries to Draft.Add, and waits for that. The keys are distinct, and
	// those of clients come first.
	Fetch(keys []engine.Key)
	// Failure returns the reason why Fetch has left out an entry of a slot.
	Failure(slot uint16) error
}

// Draft has the copies of the entries on which the commands of a group run, and their changes. One goroutine may use it.
type Draft struct {
	l       *Logged
	from    Fetcher
	most    int // bytes of changes
	size    int // an upper bound of them
	entries map[keyID]*drafted
	changed []*drafted // in the order of their first changes

	hot      HotPages
	asked    map[uint16]bool // the slots whose hot pages were fetched
	pageSlot uint16          // of the next name for pages: see placePages
}

// drafted is an entry of a Draft.
type drafted struct {
	fetched // as it is now
	key     keyID
	was     []byte // its value at the leader
	size    int    // that counts in Draft.size; 0: it has not changed
	read    bool   // it is a page that a transaction has read
}

// entryRoom bounds the bytes that a change and that of its claim need apart from the names and the value.
const entryRoom = 96

// changedInDraft is added to the version of a missing key that the group has changed. No counter gets that far ahead.
const changedInDraft = 1 << 60

// HotPages has, for some slots, the first pages that the last draft has read there. The next one fetches them with its first keys,
// because most commands need the same few pages, such as the end of a queue. Each would cost a round trip otherwise.
type HotPages map[uint16][]engine.Key

// Bounds of HotPages.
const (
	hotSlots = 1024
	hotPages = 16 // of a slot
)

// note notes that a draft has read a page.
func (h HotPages) note(k engine.Key) {
	if len(h) == hotSlots && h[k.Slot] == nil {
		clear(h)
	}
	if len(h[k.Slot]) < hotPages {
		k.Name = slices.Clone(k.Name)
		h[k.Slot] = append(h[k.Slot], k)
	}
}

// NewDraft returns an empty draft, whose changes may have most bytes. It uses and changes hot.
func (l *Logged) NewDraft(from Fetcher, most int, hot HotPages) *Draft {
	return &Draft{l: l, from: from, most: most, entries: map[keyID]*drafted{}, hot: hot, asked: map[uint16]bool{}}
}

func idOf(k *engine.Key) keyID { return keyID{k.Slot, k.Space, string(k.Name)} }

// find returns an entry, or nil.
func (d *Draft) find(k *engine.Key) *drafted {
	return d.entries[keyID{k.Slot, k.Space, string(k.Name)}]
}

// fits reports whether a key's name is short enough for a write. Even a read may have to write its claim.
func (d *Draft) fits(k *engine.Key) bool { return 2*len(k.Name) <= d.most }

// Add adds the entries in the answer to a Fetch for some keys, and returns their number. It keeps the answer.
func (d *Draft) Add(keys []engine.Key, answer []byte) (int, error) {
	all, err := decodeFetched(keys, answer)
	if err != nil {
		return 0, err
	}
	for i := range all {
		x := &drafted{fetched: all[i], key: idOf(&keys[i]), was: all[i].Value}
		d.entries[x.key] = x
	}
	return len(all), nil
}

// Expect fetches the keys of some transactions together.
func (d *Draft) Expect(txns []*Txn) {
	d.Ahead(func(yield func(engine.Key) bool) {
		for _, t := range txns {
			for i := range t.Len() {
				if !yield(inLog.stored(t.KeyAt(i))) {
					return
				}
			}
		}
	})
}

// Ahead implements engine.ReadsAhead. It waits for the entries.
func (d *Draft) Ahead(keys func(yield func(engine.Key) bool)) {
	var wanted []engine.Key
	var index keyIndex
	want := func(k engine.Key) {
		if d.fits(&k) && d.find(&k) == nil && index.find(wanted, &k) < 0 {
			k.Name = slices.Clone(k.Name)
			wanted = append(wanted, k)
			index.add(&k)
		}
	}
	for k := range keys {
		want(k)
		if d.asked[k.Slot] {
			continue
		}
		d.asked[k.Slot] = true
		for _, page := range d.hot[k.Slot] {
			want(page)
		}
		delete(d.hot, k.Slot)
	}
	if len(wanted) > 0 {
		slices.SortStableFunc(wanted, func(a, b engine.Key) int { return int(one(isKeys(b.Space)) - one(isKeys(a.Space))) })
		d.from.Fetch(wanted)
	}
}

// Entry implements engine.Source.
func (d *Draft) Entry(t *engine.Txn, k engine.Key, change bool) (engine.Entry, bool) {
	x := d.find(&k)
	if x == nil && change && !isKeys(k.Space) { // pages and notes are replaced whatever they are
		return engine.Entry{Found: true}, true
	}
	if !d.fits(&k) {
		t.Err = ErrDraftFull
		return engine.Entry{}, false
	}
	if x == nil {
		d.Ahead(slices.Values([]engine.Key{k}))
		x = d.find(&k)
	}
	if x == nil {
		t.Err = d.from.Failure(k.Slot)
		return engine.Entry{}, false
	}
	if k.Space == pageSpace && !x.read {
		x.read = true
		d.hot.note(k)
	}
	return x.Entry, true
}

// Upgrade implements engine.Source. A directory with an intent has the newest format.
func (*Draft) Upgrade() error { return nil }

// Decide runs a transaction of the replicated store on the draft, as Bind and Run do on this node's entries. Its changes
// count only after Keep. Decide may wait for other nodes.
func (d *Draft) Decide(t *Txn, b Binding) error {
	t.rebind(d.l.store, b)
	t.now = max(t.now, d.l.store.clock.Milli(), d.l.store.clock.Latest())
	e := &t.eng
	if e.Mode == MetaOnly {
		e.Mode = Write
	}
	e.Source, d.pageSlot = d, e.Keys[0].Slot
	e.Prepare()
	for i := range e.Keys {
		x, ok := d.Entry(e, e.Keys[i], true)
		if !ok {
			return e.Err
		}
		e.Old[i] = x
	}
	t.draft, t.unlocked = d, true
	t.Decide(e)
	t.draft, t.unlocked, e.Source = nil, false, nil
	if e.Err == nil {
		e.Err = t.parts.err
	}
	return e.Err
}

// Keep adds the changes of a transaction after Decide, and reports whether there are any.
func (d *Draft) Keep(t *Txn) (wrote bool, _ error) {
	var changed []int
	size := d.size
	for i := 0; i < len(t.eng.New) && t.Writes(); i++ {
		k, c := &t.eng.Keys[i], &t.eng.New[i]
		if !changes(&t.eng, i) && (i >= len(t.vals) || !t.vals[i].transient()) {
			continue
		}
		changed, size = append(changed, i), size+sizeOfChange(k, c)
		if x := d.find(k); x != nil {
			size -= x.size
		}
	}
	if size > d.most {
		return false, ErrDraftFull
	}
	d.size = size
	slots := make([]uint16, 0, len(changed))
	for _, i := range changed {
		slots = append(slots, t.eng.Keys[i].Slot)
		d.change(&t.eng.Keys[i], &t.eng.New[i])
		if i < len(t.vals) && t.vals[i].changed {
			t.changes++
		}
	}
	slices.Sort(slots)
	t.slots = slices.Compact(slots)
	return len(changed) > 0, nil
}

func sizeOfChange(k *engine.Key, c *engine.Change) int {
	return 2*len(k.Name) + len(c.Head) + len(c.Body) + entryRoom
}

// change stores a copy of a new value, or removes the entry.
func (d *Draft) change(k *engine.Key, c *engine.Change) {
	x := d.find(k)
	if x == nil {
		x = &drafted{key: idOf(k)}
		d.entries[x.key] = x
	}
	if x.size == 0 {
		x.missing += changedInDraft
		d.changed = append(d.changed, x)
	}
	x.size = sizeOfChange(k, c)
	x.Found, x.Meta, x.Value = c.Action == engine.Put, c.Meta, slices.Concat(c.Head, c.Body)
}

// Changes returns the changes of each slot that has some, for Prepare.
func (d *Draft) Changes() map[uint16][]byte {
	all := map[uint16][]byte{}
	for _, x := range d.changed {
		b, space, name := all[x.key.slot], x.key.space, []byte(x.key.name)
		switch meta := (*[16]byte)(&x.Meta); {
		case !x.Found:
			b = slotlog.AppendRemoval(b, space, name)
		case len(x.was) > 0 && len(x.Value) >= leastSent:
			b, _ = slotlog.AppendDifference(b, space, name, meta, x.was, nil, x.Value)
		default:
			b = slotlog.AppendChange(b, space, name, meta, nil, nil, x.Value)
		}
		all[x.key.slot] = b
	}
	return all
}
