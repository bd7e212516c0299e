package repair

import (
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
)

func TestWasAway(t *testing.T) {
	for _, tt := range []struct {
		name                      string
		others, reachable, missed int
		ago                       time.Duration
		want                      bool
	}{
		{"nobody has missed it", 2, 2, 0, 0, false},
		{"one broken link", 2, 2, 1, 0, false},
		{"both others have missed it", 2, 2, 2, 0, true},
		{"that was long ago", 2, 2, 2, awayWindow, false},
		{"the only one that is left has missed it", 2, 1, 1, 0, true},
		{"it was in the majority of five", 4, 4, 2, 0, false},
		{"it was in the minority of five", 4, 4, 3, 0, true},
	} {
		f := newFreshness(2, true, false, time.Second)
		for i := range tt.others {
			f.members[ring.ID{byte(i)}] = &member{reachable: i < tt.reachable, missedMe: i < tt.missed}
		}
		got := f.wasAway(tt.ago)
		if got != tt.want {
			t.Errorf("%s: got %v", tt.name, got)
		}
		if f.wasAway(tt.ago) {
			t.Errorf("%s: the absence is reported twice", tt.name)
		}
	}
}
