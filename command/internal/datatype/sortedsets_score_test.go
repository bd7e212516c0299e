package datatype

import (
	"testing"

	"github.com/rldb/rldb/resp"
)

func TestScoreNeedsNoAllocation(t *testing.T) {
	c := &Call{W: resp.NewWriter(2, nil)}
	n := testing.AllocsPerRun(10, func() {
		c.W.Truncate(0)
		c.replyFloat(-2.2250738585072014e-308)
	})
	if got, want := string(c.W.Bytes()), "$24\r\n-2.2250738585072014e-308\r\n"; n > 0 || got != want {
		t.Errorf("got %q with %v allocations, want %q with none", got, n, want)
	}
}
