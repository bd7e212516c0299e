package replica

import (
	"math/rand/v2"

	"github.com/rldb/rldb/engine"
)

// keyIndex finds the place of a key in a list of distinct keys.
type keyIndex struct {
	n      int             // number of keys
	first  []indexCell     // the first key with each hash, by linear probing; at most half full
	others map[keyID]int32 // the further ones, because a client can choose many names with one hash
}

// indexCell is a cell of keyIndex.first.
type indexCell struct {
	hash  uint64
	place int32 // in the list, plus one; 0 if the cell is empty
}

// indexSeed keeps clients from choosing hashes that lead to the same cell.
var indexSeed = rand.Uint64()

// cell returns the cell that has a hash, or the empty one where it belongs.
func (x *keyIndex) cell(hash uint64) *indexCell {
	for i := mix(hash ^ indexSeed); ; i++ {
		if c := &x.first[i&uint64(len(x.first)-1)]; c.place == 0 || c.hash == hash {
			return c
		}
	}
}

// grow doubles the number of cells.
func (x *keyIndex) grow() {
	old := x.first
	x.first = make([]indexCell, max(2*len(old), 4*scanKeys))
	for _, c := range old {
		if c.place != 0 {
			*x.cell(c.hash) = c
		}
	}
}

// keyID identifies a key in a map.
type keyID struct {
	slot  uint16
	space uint8
	name  string
}

func (x *keyIndex) clear() {
	if x.n > 0 {
		clear(x.first)
		x.n, x.others = 0, nil
	}
}

// add adds the next key of the list.
func (x *keyIndex) add(k *engine.Key) {
	if 2*x.n >= len(x.first) {
		x.grow()
	}
	if c := x.cell(k.Hash); c.place == 0 {
		c.hash, c.place = k.Hash, int32(x.n+1)
	} else {
		if x.others == nil {
			x.others = map[keyID]int32{}
		}
		x.others[keyID{k.Slot, k.Space, string(k.Name)}] = int32(x.n)
	}
	x.n++
}

// find returns the place of k in the list, or -1.
func (x *keyIndex) find(list []engine.Key, k *engine.Key) int {
	if x.n == 0 {
		return -1
	}
	i := x.cell(k.Hash).place - 1
	ok := i >= 0
	if ok && !list[i].Is(k) {
		i, ok = x.others[keyID{k.Slot, k.Space, string(k.Name)}]
	}
	if !ok {
		return -1
	}
	return int(i)
}
