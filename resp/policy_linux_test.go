package resp

import (
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestBatchPolicy(t *testing.T) {
	if policyOf(0) != unix.SCHED_NORMAL {
		t.Skip("the test was started with another policy")
	}
	check := func(when string, unwanted uintptr) {
		t.Helper()
		if ids := threads(); len(ids) == 0 || slices.ContainsFunc(ids, func(id uintptr) bool { return policyOf(id) == unwanted }) {
			t.Errorf("%s: one of %d threads has policy %d", when, len(ids), unwanted)
		}
	}
	var p, second batchPolicy
	p.set(true)
	check("on", unix.SCHED_NORMAL)
	second.set(true) // it finds the policy as an operator would have set it
	second.set(false)
	check("chosen by somebody else", unix.SCHED_NORMAL)
	p.set(false)
	check("off", unix.SCHED_BATCH)
}
