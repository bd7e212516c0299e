package exact

import (
	"testing"

	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// TestSlotsWithoutAQuorum checks when member 1 of five may do without the other owners of a slot, 2 and 3.
func TestSlotsWithoutAQuorum(t *testing.T) {
	v := &View{Self: ring.ID{1}, Members: []ring.ID{{1}, {2}, {3}, {4}, {5}}}
	owners := slotlog.Owners{First: v.Members[:3]}
	for _, tt := range []struct {
		name            string
		asked, answered []ring.ID
		unsure          bool
	}{
		{"nobody is reached", nil, nil, true},
		{"a minority is reached", []ring.ID{{4}}, []ring.ID{{4}}, true},
		{"a majority is reached", []ring.ID{{4}, {5}}, []ring.ID{{4}, {5}}, false},
		{"an owner may yet answer", []ring.ID{{2}, {4}, {5}}, []ring.ID{{4}, {5}}, true},
	} {
		s := standing{view: v, answered: tt.answered}
		for _, id := range tt.asked {
			s.asked = append(s.asked, contact{id: id})
		}
		s.noteQuorum(&owners, slotlog.Voters{{ID: v.Self}})
		if s.unsure != tt.unsure {
			t.Errorf("%s: unsure is %v", tt.name, s.unsure)
		}
	}
}
