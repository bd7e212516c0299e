package replica

import (
	"fmt"
	"testing"

	"github.com/rldb/rldb/engine"
)

// BenchmarkDigestUpkeep measures what a write costs for the digests: for that of the slot alone,
// and with those of its parts.
func BenchmarkDigestUpkeep(b *testing.B) {
	for _, bits := range []uint8{0, 4, 16} {
		b.Run(fmt.Sprint("bits=", bits), func(b *testing.B) {
			s := &Store{replicated: true}
			if bits > 0 {
				t := newTree(bits)
				t.full()
				s.slots[7].tree.Store(t)
			}
			k := engine.Key{Slot: 7}
			for b.Loop() {
				k.Hash += 0x9e3779b97f4a7c15
				s.entryChanged(&k, entryState{}, entryState{contribution: k.Hash})
			}
		})
	}
}
