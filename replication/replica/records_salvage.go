package replica

import (
	"bytes"
	"errors"

	"github.com/rldb/rldb/engine"
)

// salvage lets a transaction of a replicated store continue if the engine itself finds damage. The
// engine then fails the transaction before Decide and does not say which key is damaged. So salvage
// reads the keys one by one, and then runs the transaction in mode MetaOnly with these values. They
// are valid only if the slots have not been written to since before the reads. Otherwise it starts
// again.
//
// It is rarely needed, and may allocate memory.
type salvage struct {
	of   *Records
	txn  engine.Txn // reads one key
	gens []uint64   // each slot's number of changes before the reads
	got  []salvaged // the keys that were read so far
}

// salvaged is the value of a key.
type salvaged struct {
	value   []byte
	damaged bool
}

// maxTries bounds the number of attempts.
const maxTries = 16

func newSalvage(r *Records) *salvage {
	v := &salvage{of: r}
	for i := range r.eng.Keys {
		v.gens = append(v.gens, v.gen(i))
	}
	v.next()
	return v
}

func (v *salvage) gen(i int) uint64 {
	return v.of.store.countersOf(&v.of.eng.Keys[i]).changed.Load()
}

// stale reports whether the values may have changed since they were read.
func (v *salvage) stale() bool {
	for i, gen := range v.gens {
		if v.gen(i) != gen {
			return true
		}
	}
	return false
}

// next prepares to read the next key. It returns false if there is none.
func (v *salvage) next() bool {
	i := len(v.got)
	if i == len(v.gens) {
		return false
	}
	v.txn.Keys, v.txn.Mode, v.txn.Step = v.of.eng.Keys[i:i+1:i+1], engine.Read, v
	v.got = append(v.got, salvaged{})
	return true
}

// read handles the result of a read. Errors other than damage end the transaction.
func (v *salvage) read() error {
	if errors.Is(v.txn.Err, engine.ErrCorrupt) {
		v.got[len(v.got)-1].damaged = true
		return nil
	}
	return v.txn.Err
}

// try reads all keys if that needs no disk. Otherwise it returns false, and nothing has happened.
func (v *salvage) try() bool {
	for {
		if !v.of.store.eng.Try(&v.txn) {
			return false
		}
		v.of.eng.Err = v.read()
		if v.of.eng.Err != nil || !v.next() {
			return true
		}
	}
}

// start reads the keys on the engine's pool and then continues the transaction.
func (v *salvage) start() { v.of.store.eng.Start(&v.txn) }

// Decide implements engine.Step.
func (v *salvage) Decide(t *engine.Txn) {
	v.got[len(v.got)-1].value = bytes.Clone(t.Old[0].Value)
}

// Done implements engine.Step.
func (v *salvage) Done(*engine.Txn) {
	if err := v.read(); err != nil {
		v.of.eng.Err = err
		v.of.step.Done(v.of)
		return
	}
	if v.next() {
		v.start()
		return
	}
	v.of.start()
}
