package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/rldb/rldb/internal/overview"
)

func TestEmptyMemberIsRefused(t *testing.T) {
	var errs strings.Builder
	code := Run([]string{"rldb", "member", "remove", "", "127.0.0.1:0"}, io.Discard, &errs)
	if code != 2 || !strings.Contains(errs.String(), "an argument is empty") {
		t.Errorf("it exits with %d, and prints %q", code, errs.String())
	}
}

func TestRemovalWhileAnotherIsDown(t *testing.T) {
	for health, want := range map[overview.Health]string{
		overview.Up:   "",
		overview.Down: "d:1 stays a member, but is down, so some keys have fewer copies.\n",
	} {
		var out strings.Builder
		c := newChange("member remove", "", &out, io.Discard)
		c.yes = true
		c.state = &overview.Cluster{N: 3, R: 2, W: 2, Members: []overview.Member{
			{ID: "a", Health: overview.Up}, {ID: "b", Health: overview.Up}, {ID: "c", Health: overview.Up},
			{ID: "d", Address: "d:1", Health: health},
		}}
		if err := c.confirmRemoval(&c.state.Members[0], 0); err != nil || out.String() != want {
			t.Errorf("with a member that is %s: the risk is %q, and the error %v; want %q", health, out.String(), err, want)
		}
	}
}
