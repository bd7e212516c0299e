package replica

import (
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// answerBytes is the size from which an answer to a Fetch has no further entries.
const answerBytes = 4 << 20

// Fetch reads entries of one slot at its leader, for the Draft of a group.
//
// The answer has the entries of the first keys, at least of one. Each is the version that the key has if it is missing,
// its Use, and the change that stores it.
type Fetch struct {
	Txn    *Txn   // on the keys of clients, which may have to be moved to the log first; nil if there are none
	Answer []byte // is set by a run of Txn with the Fetch as its step, or else by Read

	l    *Logged
	keys []engine.Key
}

// NewFetch returns a Fetch for distinct entries of one slot. The keys of clients must come first.
func (l *Logged) NewFetch(keys []engine.Key) (*Fetch, error) {
	f := &Fetch{l: l, keys: keys}
	t := new(Txn)
	t.Reset(l.plain, Read, l.store.clock.Milli(), f)
	for i, k := range keys {
		if !inLogOf(k.Slot, k.Space) || isKeys(k.Space) && t.Key(inLog.shown(k)) != i {
			return nil, slotlog.ErrFormat
		}
	}
	if t.Len() > 0 {
		t.TouchOnly(true)
		f.Txn = t
	}
	return f, nil
}

// Read sets the answer of a Fetch without a Txn.
func (f *Fetch) Read(done func(engine.Position, error)) {
	f.l.run(Read, slices.Clone(f.keys[:min(len(f.keys), 1)]), f.encode, done)
}

// Decide implements Step.
func (f *Fetch) Decide(t *Txn) { f.encode(&t.eng) }

// Done implements Step.
func (*Fetch) Done(*Txn) {}

// encode sets the answer. The transaction has the first keys.
func (f *Fetch) encode(e *engine.Txn) {
	f.Answer = f.Answer[:0]
	e.Ahead(slices.Values(f.keys[len(e.Keys):]))
	for i := 0; i < len(f.keys) && len(f.Answer) < answerBytes; i++ {
		k := &f.keys[i]
		x, ok := engine.Entry{}, true
		if i < len(e.Keys) {
			x = e.Old[i]
		} else {
			x, ok = e.Peek(*k)
		}
		if !ok {
			return
		}
		var missing uint64
		if isKeys(k.Space) {
			missing = f.l.store.missingVersion(k)
		}
		f.Answer = appendEntry(binary.AppendUvarint(binary.AppendUvarint(f.Answer, missing), uint64(x.Use)), k, &x)
	}
}

// fetched is an entry in the answer to a Fetch.
type fetched struct {
	engine.Entry
	missing uint64 // the version of a key while it has no value
}

// decodeFetched decodes the answer to a Fetch for some keys. The values are parts of it.
func decodeFetched(keys []engine.Key, answer []byte) (all []fetched, _ error) {
	var c slotlog.Change
	r := slotlog.NewReader(answer)
	for i := 0; i < len(keys) && (i == 0 || r.More()); i++ {
		x := fetched{missing: r.Number()}
		x.Use = engine.Use(r.Number())
		r.Change(&c)
		if c.Edits() || c.Space != keys[i].Space || !slices.Equal(c.Name, keys[i].Name) {
			return nil, slotlog.ErrFormat
		}
		x.Found, x.Meta = !c.Removes, c.Meta
		x.Value, _, _ = c.Value(nil, nil)
		all = append(all, x)
	}
	return all, r.End()
}
