package command

import (
	"testing"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// TestRestoreRefusesIndexesInOldPayload gives RESTORE the body of a stream in a payload of version 0.1.0. The body is stored
// as it is, so it must have a layout that all members can read.
func TestRestoreRefusesIndexesInOldPayload(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	for indexed, want := range map[bool]string{false: "+OK", true: "-ERR Bad data format"} {
		s, _ := collection.OpenStream(nil)
		if indexed {
			s.Advance()
		}
		s.AddGroup([]byte("g"), collection.StreamID{}, 0)
		if got := c.do("RESTORE", "s", "0", oldPayload(1, record.Stream, s.Append(nil)), "REPLACE"); got != want {
			t.Errorf("with indexes %v: %s, want %s", indexed, got, want)
		}
	}
}
