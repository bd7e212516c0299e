package replica

import (
	"encoding/binary"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/ring"
)

// order says in which space the keys of each database are: four bits a database, the lowest ones for
// database 0. SWAPDB exchanges two of them, so it moves no key.
//
// Callers of the Store know only databases. Their keys are those of KeyIn, and a transaction finds the
// entries by the order that it has read at its start. If the order has changed when the transaction
// decides, it starts again.
type order uint64

const (
	// inOrder says that database d is in space d.
	inOrder order = 0xfedcba9876543210
	// asStored is the order of transactions whose keys are those of the entries.
	asStored order = 0
	// inLog is inOrder, except that database 0 is in loggedSpace.
	inLog order = 1
)

// orderKey returns the key of the entry whose meta is the order. It has no value, and exists only after a swap.
func orderKey() engine.Key {
	name := []byte("order")
	return engine.Key{Space: orderSpace, Hash: engine.Hash(name), Name: name}
}

func orderIn(m engine.Meta) order { return order(binary.LittleEndian.Uint64(m[:])) }

// space returns the space of a database, as regions number them.
func (o order) space(database uint8) uint8 {
	if o == inLog {
		return database
	}
	return uint8(o>>(4*database)) % Databases
}

// database returns the database in a space. Other spaces, such as that of pages, keep their number.
func (o order) database(space uint8) uint8 {
	if space == loggedSpace {
		return 0
	}
	if o == inOrder || o == asStored || o == inLog || space >= Databases {
		return space
	}
	d := uint8(0)
	for o.space(d) != space {
		d++
	}
	return d
}

// swapped returns the order after two databases were swapped.
func (o order) swapped(a, b uint8) order {
	changed := order(o.space(a)^o.space(b)) % Databases
	return o ^ changed<<(4*a) ^ changed<<(4*b)
}

// valid reports whether each database has a space of its own.
func (o order) valid() bool {
	found := 0
	for d := range uint8(Databases) {
		found |= 1 << o.space(d)
	}
	return found == 1<<Databases-1
}

// stored returns the key of the entry for a key of a database.
func (o order) stored(k engine.Key) engine.Key {
	if o == inLog && k.Space == 0 {
		k.Space = loggedSpace
	}
	if o == inOrder || o == asStored || o == inLog || k.Space >= Databases {
		return k
	}
	return inSpace(k, o.space(k.Space))
}

// shown returns the key of a database for the key of an entry.
func (o order) shown(k engine.Key) engine.Key {
	if o == inLog {
		k.Space = o.database(k.Space)
	}
	if o == inOrder || o == asStored || o == inLog {
		return k
	}
	return inSpace(k, o.database(k.Space))
}

// inSpace returns a key of the same name in another space.
func inSpace(k engine.Key, space uint8) engine.Key {
	if k.Space != space {
		k.Space, k.Slot = space, slotFactor*uint16(space)
		if space == 0 {
			k.Slot = ring.Slot(k.Name)
		}
	}
	return k
}

// ordered returns the present order of the databases.
func (s *Store) ordered() order { return order(s.order.Load()) }

// Swap exchanges the keys of two databases. It returns the position that must be durable before the
// result is reported. It may wait for a disk, and for Clear.
func (s *Store) Swap(a, b uint8) (engine.Position, error) {
	s.swapping.Lock()
	defer s.swapping.Unlock()
	w := orderWriter{s.ordered().swapped(a, b), make(chan struct{})}
	t := engine.Txn{Keys: []engine.Key{orderKey()}, Mode: engine.MetaOnly, Step: &w}
	s.do(&t, w.ended)
	if t.Err != nil {
		return 0, t.Err
	}
	// After a crash, the databases must not be in their former order if changes by the new one are
	// kept. So the log must have the new order before anybody uses it.
	s.order.Store(uint64(w.order))
	s.Changed(1)
	return t.Pos, nil
}

// orderWriter is the step that stores an order.
type orderWriter struct {
	order order
	ended chan struct{}
}

// Decide implements engine.Step.
func (w *orderWriter) Decide(t *engine.Txn) {
	t.New[0].Action = engine.Delete
	if w.order != inOrder {
		t.New[0].Action = engine.Put
		binary.LittleEndian.PutUint64(t.New[0].Meta[:], uint64(w.order))
	}
}

// Done implements engine.Step.
func (w *orderWriter) Done(*engine.Txn) { close(w.ended) }

// loadOrder finds the order of the databases when the engine is opened.
func (s *Store) loadOrder() {
	s.order.Store(uint64(inOrder))
	if s.replicated {
		return // databases are never swapped in a cluster
	}
	found, err := s.read([]engine.Key{orderKey()})
	if err != nil {
		s.log.Error("cannot read which databases were swapped", "err", err)
		return
	}
	if !found[0].Found {
		return
	}
	o := orderIn(found[0].Meta)
	if !o.valid() {
		s.log.Error("the order of the databases is damaged", "order", o)
		return
	}
	s.order.Store(uint64(o))
}

// outdated reports whether databases were swapped since the transaction has found its keys.
func (t *transaction) outdated() bool { return t.order != asStored && t.order != t.store.ordered() }

// reorder makes an outdated transaction start again with the keys that it means now.
func (t *transaction) reorder() {
	t.eng.Restart()
	now := t.store.ordered()
	for i, k := range t.eng.Keys {
		t.eng.Keys[i] = now.stored(t.order.shown(k))
	}
	t.order, t.moved = now, false
	t.index.clear()
}
