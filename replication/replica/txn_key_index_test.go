package replica

import (
	"slices"
	"testing"

	"github.com/rldb/rldb/engine"
	"pgregory.net/rapid"
)

// TestKeyIndex compares the index with a search of the list, for keys with few hashes.
func TestKeyIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var index keyIndex
		var list []engine.Key
		for _, n := range rapid.SliceOf(rapid.ByteRange(0, 40)).Draw(t, "keys") {
			if n == 40 {
				index.clear()
				list = nil
			}
			k := engine.Key{Space: n % 2, Hash: uint64(n / 8), Name: []byte{n / 2}}
			want := slices.IndexFunc(list, func(x engine.Key) bool { return x.Is(&k) })
			if got := index.find(list, &k); got != want {
				t.Fatalf("key %d is at %d, want %d", n, got, want)
			}
			if want < 0 {
				list = append(list, k)
				index.add(&k)
			}
		}
	})
}

// TestKeyIndexGrows checks that keys keep their places while the index grows.
func TestKeyIndexGrows(t *testing.T) {
	var index keyIndex
	var list []engine.Key
	for i := range 1000 {
		list = append(list, engine.Key{Hash: uint64(i)})
		index.add(&list[i])
	}
	for i := range list {
		if got := index.find(list, &list[i]); got != i {
			t.Fatalf("key %d is at %d", i, got)
		}
	}
}
