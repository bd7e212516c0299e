package datatype

import (
	"math"
	"testing"

	"github.com/rldb/rldb/collection"
)

func TestNewStreamID(t *testing.T) {
	const now = 1000
	id := func(ms, seq uint64) collection.StreamID { return collection.StreamID{Ms: ms, Seq: seq} }
	for _, x := range []struct {
		wanted   newID
		last, id collection.StreamID
		ok       bool
	}{
		{newID{anyMs: true}, id(0, 0), id(now, 0), true},
		{newID{anyMs: true}, id(now, 0), id(now, 1), true},
		{newID{anyMs: true}, id(now+5, math.MaxUint64), id(now+6, 0), true}, // the clock was set back
		{newID{anyMs: true}, collection.MaxStreamID, id(0, 0), false},
		{newID{anySeq: true}, id(0, 0), id(0, 1), true},
		{newID{anySeq: true, id: id(7, 0)}, id(5, 5), id(7, 0), true},
		{newID{anySeq: true, id: id(7, 0)}, id(7, 5), id(7, 6), true},
		{newID{anySeq: true, id: id(7, 0)}, id(7, math.MaxUint64), id(7, 0), false},
		{newID{id: id(7, 3)}, id(7, 2), id(7, 3), true},
		{newID{id: id(7, 3)}, id(7, 3), id(7, 3), false},
	} {
		if got, ok := x.wanted.after(x.last, now); got != x.id || ok != x.ok {
			t.Errorf("%+v after %v: %v %v, want %v %v", x.wanted, x.last, got, ok, x.id, x.ok)
		}
	}
}
