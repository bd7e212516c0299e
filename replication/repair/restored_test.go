package repair

import "testing"

func TestRestoredCompleteness(t *testing.T) {
	line := WholeLine(false, false, "one")
	if WholeFile != "WHOLE" || !IsWhole(line, "one") || IsWhole(line, "two") {
		t.Errorf("%s says %q, want that it is complete during one boot", WholeFile, line)
	}
}

func TestRestoredMethods(t *testing.T) {
	inCluster(t, "abc", nil, func(c *cluster) {
		r, b := c.node('a').repair, named('b')
		c.waitCurrent()
		if !r.Knows() {
			t.Error("a current node does not know the cluster")
		}
		reachable := func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return r.freshness.members[b].reachable
		}
		r.Suspects(b)
		if got := r.Standing(b); got.Suspicions != 1 || reachable() {
			t.Errorf("got %+v, want one suspicion of a member that is down", got)
		}
		r.Answers(b)
		if !reachable() {
			t.Error("a member that answers is down")
		}
	})
}
