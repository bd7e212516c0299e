package sim

import (
	"slices"
	"testing"
)

// So many consecutive seeds reach each case, and each aimed fault, several times.
const (
	seedsForCases = 200
	seedsForAims  = 1000
)

// TestGroups checks that commands on several slots have one order, and that the runs reach the cases that matter.
func TestGroups(t *testing.T) {
	short := max(shortRun, 20)
	if raceDetector {
		short = 2
	}
	n, cases := runSeeds(t, OptionsWithGroups, short)
	for _, what := range groupCases {
		t.Logf("%7d  %s", cases[what], what)
		if cases[what] == 0 && n >= seedsForCases {
			t.Errorf("never: %s", what)
		}
	}
	var counts []int
	for _, a := range slices.Concat(gentleAims, wipeAims) {
		counts = append(counts, cases[a.String()])
		if cases[a.String()] == 0 && n >= seedsForAims {
			t.Errorf("never: %v", a)
		}
	}
	slices.Sort(counts)
	t.Logf("each of %d aimed faults was injected %d to %d times, in the median %d",
		len(counts), counts[0], counts[len(counts)-1], counts[len(counts)/2])
}

// TestGroupsThatHaveFailed runs the seeds that have found bugs which no scene shows.
func TestGroupsThatHaveFailed(t *testing.T) {
	for seed, bug := range map[uint64]string{
		14:   "a stand-in with a command behind an intent deposes the primary again and again",
		617:  "a new leader takes an intent that its successor has just finished for damage",
		1166: "a flush at a wiped owner that its leader cannot call yet leaves a key",
	} {
		t.Run(bug, func(t *testing.T) {
			o := OptionsWithGroups(seed)
			if r := Run(o); len(r.Faults) > 0 {
				report(t, &o, &r)
			}
		})
	}
}
