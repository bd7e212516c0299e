package sim

import (
	"bytes"
	"testing"
	"time"
)

// TestAnOlderRecordInPlaceOfADamagedOne has two owners take a SET. One of these copies is damaged, and is replaced by the
// previous version, which the third owner has. These two must not answer a read without the second.
func TestAnOlderRecordInPlaceOfADamagedOne(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		const name = "key"
		key, owners := keyOf(name), s.ownersOf(name)
		damaged, intact, behind := owners[0], owners[1], owners[2]
		s.must(op(set, name, "old"), damaged)
		s.cutOff(behind)
		s.must(op(set, name, "new"), damaged)
		s.side[intact.number], s.side[behind.number] = true, false
		s.split()

		at, _ := damaged.disk.find(&key)
		entry := &damaged.disk.slots[key.Slot][at]
		if !bytes.HasSuffix(entry.data, []byte("new")) {
			t.Errorf("the record is %q", entry.data)
		}
		entry.data = bytes.Replace(entry.data, []byte("new"), []byte("NEW"), 1)
		s.wait(20 * time.Millisecond)
		s.do(op(get, name), damaged) // this finds the damage
		s.wait(5 * time.Second)      // repair brings the previous version
		s.want(op(get, name), behind, "new", "CLUSTERDOWN")
		s.reunite()
		s.wantEverywhere(name, "new")
	})
}
