package sim

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// planted are faults, and what the checks say of each.
var planted = []struct {
	name  string
	plant func(o *Options)
	finds []string // one of these
	most  int      // seeds within which it is found
}{
	{"a hint is skipped", func(o *Options) {
		o.Sloppy = true
		o.Overlap = true
		o.Nodes = 5
		o.Bugs.SkipHint = true
	}, []string{"is lost", "was overwritten"}, 800},
	{"foreign data is dropped without comparing", func(o *Options) {
		o.Sloppy = true
		o.Overlap = true
		o.Nodes = 5
		o.Bugs.DropForeign = true
	}, []string{"is lost"}, 400},
	{"reaped by age", func(o *Options) { o.Bugs.ReapByAge = true }, []string{"was overwritten", "went back", "missed"}, 400},
	{"vectors are shortened by each node for itself", func(o *Options) { o.Bugs.ShortenEach = true }, []string{"was overwritten", "went back", "missed"}, 400},
	{"an old copy is taken as it is", func(o *Options) {
		o.Wipes, o.Copies, o.Bugs.NoMarks = false, true, true
		if !o.Lull {
			o.Lull, o.Work = true, o.Work+lullTime
		}
	}, []string{"was overwritten", "went back", "missed", "is lost"}, 400},
	{"an actor is used again", func(o *Options) { o.Bugs.SameActor = true }, []string{"used again", "is lost", "minted twice"}, 20},
	{"a fallback's, or a catching-up owner's, answer counts", func(o *Options) {
		o.Long = true
		o.Changes = false
		o.Overlap = true
		o.Nodes = 3
		o.Bugs.CountAll = true
	}, []string{"missed", "went back"}, 400},
	{"rebuilt from one source", func(o *Options) { o.Overlap, o.Nodes, o.Bugs.OneSource = true, 3, true }, []string{"missed", "went back", "is lost"}, 400},
	{"DEL without a dot", func(o *Options) { o.Bugs.DotlessDel = true }, []string{"come to rest", "was overwritten", "went back"}, 40},
	{"a cap in Merge", func(o *Options) { o.Bugs.CapInMerge = true }, []string{"is lost"}, 40},
	{"W over one ring during a change", func(o *Options) { o.Sloppy, o.Changes, o.Bugs.OneRing = false, true, true }, []string{"missed", "went back", "is lost"}, 400},
	{"expiry by the wall clock", func(o *Options) { o.Bugs.WallClock = true }, []string{"expired value", "time to live is off"}, 20},
}

// TestPlantedFaultsAreFound: within some seeds, each.
func TestPlantedFaultsAreFound(t *testing.T) {
	for _, p := range planted {
		t.Run(p.name, func(t *testing.T) {
			find(t, p.most, p.finds, func(seed uint64) Options {
				o := OptionsOf(seed)
				o.Wipes, o.Pace = true, 400*time.Millisecond
				p.plant(&o)
				return o
			})
		})
	}
}

// find returns the first seed of which the checks say one of some things. The test ends if there is none among so many.
func find(t *testing.T, most int, finds []string, of func(seed uint64) Options) (seed uint64) {
	if shortRun < 100 && !*plantedToo {
		t.Skip("too slow for -short and the race detector: -planted has it run")
	}
	found := ""
	each(*first, most, of, func(o *Options, r *Result) bool {
		at := slices.IndexFunc(r.Faults, func(f string) bool {
			return slices.ContainsFunc(finds, func(text string) bool { return strings.Contains(f, text) })
		})
		if at >= 0 {
			found, seed = r.Faults[at], o.Seed
			t.Logf("seed %d: %s", o.Seed, found)
		} else if len(r.Faults) > 0 {
			t.Logf("seed %d, by something else: %s", o.Seed, r.Faults[0])
		}
		return found == ""
	})
	if found == "" {
		t.Fatalf("%d seeds have not found it", most)
	}
	return seed
}
