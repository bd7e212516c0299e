package replica

import "github.com/rldb/rldb/engine"

// keyIndex finds the place of a key in a list of distinct keys.
type keyIndex struct {
	n      int              // number of keys
	first  map[uint64]int32 // the first key with each hash
	others map[keyID]int32  // the further ones, because a client can choose many names with one hash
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
	if x.first == nil {
		x.first = make(map[uint64]int32, 2*scanKeys)
	}
	if _, taken := x.first[k.Hash]; !taken {
		x.first[k.Hash] = int32(x.n)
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
	i, ok := x.first[k.Hash]
	if ok && !list[i].Is(k) {
		i, ok = x.others[keyID{k.Slot, k.Space, string(k.Name)}]
	}
	if !ok {
		return -1
	}
	return int(i)
}
