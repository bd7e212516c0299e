package command

import (
	"slices"
	"testing"
)

func TestRestoredSnapshot(t *testing.T) {
	n := startAdminNode(t)
	c := n.dial(2)
	c.do("set", "k", "v")
	c.do("get", "k")
	c.do("get", "missing")
	c.do("get")
	c.do("info", "stats") // adds this connection's samples to the statistics

	x := n.srv.Snapshot()
	if x.Hits != 1 || x.Misses != 1 || x.Errors["ERR"] != 1 || x.UsedMemory <= 0 || x.PeakMemory < x.UsedMemory {
		t.Errorf("got %+v, want a hit, a miss, an error and some memory", x)
	}
	i := slices.IndexFunc(x.Commands, func(f CommandFigures) bool { return f.Name == "get" })
	if i < 0 {
		t.Fatalf("GET is not among %+v", x.Commands)
	}
	if get := x.Commands[i]; get.Calls != 2 || get.Rejected != 1 || get.Steps[len(x.Steps)-1] != 2 {
		t.Errorf("GET has %+v, want two calls and one rejection", get)
	}
}
