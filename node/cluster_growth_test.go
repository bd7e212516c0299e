package node

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

// TestAStringStaysSmallEnoughToCopy grows a string in steps, each of which is a small write. A copy sends it whole,
// because it starts too large to move to pages.
func TestAStringStaysSmallEnoughToCopy(t *testing.T) {
	nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
	lastReply(t, nodes[0], [][]string{{"SET", "k", strings.Repeat("v", 9<<20)}})
	for _, step := range []struct{ megabytes, want string }{{"15", "15000001"}, {"30", "30000001"}, {"45", "45000001"}, {"60", "too large"}} {
		got, _ := lastReply(t, nodes[0], [][]string{{"SETRANGE", "k", fmt.Sprint(step.megabytes, "000000"), "x"}})
		if !strings.Contains(got, step.want) {
			t.Fatalf("SETRANGE at %s MB returns %.80s, want %s", step.megabytes, got, step.want)
		}
	}
}
