package replica

import (
	"bytes"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Look returns the value of any key for a step that does not change it. It is quicker than More, because the
// key is not added to the transaction. found is false if there is no value. ok has the same meaning as in More.
func (t *Txn) Look(of engine.Key) (kind record.Type, data []byte, found, ok bool) {
	k := t.order.stored(of)
	i, v := t.find(&k), val{}
	if i < 0 && t.unlocked { // the key must not change before the transaction ends
		of.Name = bytes.Clone(of.Name)
		i, ok = t.More(of)
		if !ok {
			return 0, nil, false, false
		}
	}
	if i >= 0 {
		v = t.vals[i]
	} else {
		e, ok := t.eng.Peek(k)
		if !ok {
			return 0, nil, false, false
		}
		if e.Found && !absentAt(shownOf(&e.Meta), t.now) {
			v.found, v.kind = true, typeOf(&e.Meta)
			t.decode(&v, &e)
		}
	}
	if v.paged() {
		v.data = t.lookAt(&v)
	}
	return v.kind, v.data, v.found, !t.Again()
}
