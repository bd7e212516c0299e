package cluster

import (
	"testing"

	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/ring"
)

func TestStays(t *testing.T) {
	for status, want := range map[membership.Status]bool{
		membership.Joining: false, membership.Active: true, membership.Leaving: false,
	} {
		var me membership.Member
		me.ID, me.Status = ring.NewID(), status
		if stays(&membership.View{Self: me.ID, Members: []membership.Member{me}}) != want {
			t.Errorf("a member that is %v: want %v", status, want)
		}
	}
	if stays(nil) || stays(&membership.View{Parted: true}) {
		t.Error("a node that is no member stays")
	}
}
