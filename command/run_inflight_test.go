package command

import (
	"slices"
	"testing"
)

// TestRemoveRunningCommand checks that a command takes all its keys along, and no others, wherever it stands.
func TestRemoveRunningCommand(t *testing.T) {
	a, b, c := new(started), new(started), new(started)
	for _, x := range []struct {
		name  string
		ended *started
		want  []uint64
	}{
		{"first", a, []uint64{2, 3, 4, 5}},
		{"middle", b, []uint64{0, 1, 3, 4, 5}},
		{"last", c, []uint64{0, 1, 2}},
		{"without keys", new(started), []uint64{0, 1, 2, 3, 4, 5}},
	} {
		var f inflight
		for i, of := range []*started{a, a, b, c, c, c} {
			f.keys = append(f.keys, pendingKey{hash: uint64(i), of: of})
		}
		f.remove(x.ended)
		var got []uint64
		for _, k := range f.keys {
			got = append(got, k.hash)
		}
		if !slices.Equal(got, x.want) {
			t.Errorf("%s: the keys %v are left, want %v", x.name, got, x.want)
		}
	}
}
