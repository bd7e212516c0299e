package sim

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	oneSeed    = flag.Int64("seed", -1, "run this seed alone, and print its trace")
	seeds      = flag.Int("seeds", 0, "how many seeds TestSeeds runs; 0: as many as are short")
	wipes      = flag.Bool("wipes", false, "with -seed: disks are wiped more often, as where faults are planted")
	withLogs   = flag.Bool("logs", false, "with -seed: the slots have logs")
	contest    = flag.Bool("contest", false, "with -seed: as in TestContests")
	withGroups = flag.Bool("groups", false, "with -seed: as in TestGroups")
	plantedToo = flag.Bool("planted", false, "look for planted faults under the race detector, too")
	first      = flag.Uint64("first", 0, "the first one of them")
)

// TestSeeds runs many clusters: whatever is done to them, nothing that was acknowledged is lost, and all that the package
// checks holds.
func TestSeeds(t *testing.T) { runSeeds(t, OptionsOf, shortRun) }

// TestSeedsWithLogs is TestSeeds for clusters whose slots have logs: the histories of counters and collections are
// linearizable, and so are those of strings with strict quorums.
func TestSeedsWithLogs(t *testing.T) { runSeeds(t, OptionsWithLogs, max(shortRun/4, 2)) }

// TestContests is TestSeedsWithLogs with commands through all owners, each of which wants to lead.
func TestContests(t *testing.T) { runSeeds(t, OptionsOfAContest, max(shortRun/8, 1)) }

// TestSeedsThatHaveFailed runs those that docs/BUGS.md names.
func TestSeedsThatHaveFailed(t *testing.T) {
	seeds := []uint64{224, 228, 363, 874}
	each(0, len(seeds), func(i uint64) Options { return OptionsWithLogs(seeds[i]) }, func(o *Options, r *Result) bool {
		if len(r.Faults) > 0 {
			report(t, o, r)
		}
		return true
	})
}

// runSeeds returns the number of its runs, and how often they have reached each case.
func runSeeds(t *testing.T, of func(seed uint64) Options, short int) (n int, cases map[string]int) {
	if *oneSeed >= 0 {
		t.Skip("TestSeed runs one")
	}
	n, cases = *seeds, map[string]int{}
	switch {
	case n != 0:
	case os.Getenv("RLDB_SOAK") != "":
		n = longRun
	default:
		n = short
	}
	harm := map[string]int{}
	var ops, ok, lost, undecided int
	var reaped, shortened int64
	each(*first, n, of, func(o *Options, r *Result) bool {
		undecided += r.Undecided
		for what, n := range r.Harm {
			harm[what] += n
		}
		for what, n := range r.Cases {
			cases[what] += n
		}
		ops += r.Ops
		ok += r.OK
		lost += r.Lost
		reaped += r.Reaped
		shortened += r.Shortened
		if len(r.Faults) > 0 {
			report(t, o, r)
		}
		return true
	})
	t.Logf("%d runs: %d of %d operations were answered OK; %v; %d transactions were lost with their machines' power; %d records were reaped meanwhile, %d shortened", n, ok, ops, harm, lost, reaped, shortened)
	if undecided > 0 {
		t.Logf("%d histories had too many unknown outcomes to be checked", undecided)
	}
	if ok < ops/2 {
		t.Errorf("%d of %d operations were answered OK", ok, ops)
	}
	return n, cases
}

// longRun is how many seeds a soak runs.
const longRun = 1500

// each runs seeds, a few at a time, and shows the results to see, one at a time in the order of the seeds, until it has seen enough.
func each(first uint64, n int, of func(seed uint64) Options, see func(*Options, *Result) bool) {
	type run struct {
		o Options
		r Result
	}
	ended := make([]chan run, n)
	for i := range ended {
		ended[i] = make(chan run, 1)
	}
	var next atomic.Int64
	var enough atomic.Bool
	var all sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && !enough.Load(); i = int(next.Add(1)) - 1 {
				o := of(first + uint64(i))
				ended[i] <- run{o, Run(o)}
			}
		})
	}
	for i := range ended {
		if x := <-ended[i]; !see(&x.o, &x.r) {
			enough.Store(true)
			break
		}
	}
	all.Wait()
}

// report says what a run has found, how to see it again, and how it ended.
func report(t *testing.T, o *Options, r *Result) {
	t.Helper()
	text := ""
	for _, f := range r.Faults {
		text += "\n  " + f
	}
	logs := ""
	if o.Logs {
		logs = " LOGS=1"
	}
	if o.Contest {
		logs = " CONTEST=1"
	}
	if o.Groups {
		logs = " GROUPS=1"
	}
	t.Errorf("%v%s\nthe end of its trace:\n%s(%s shows all of it)", o, text, r.Tail,
		cmp.Or(o.Repeat, fmt.Sprintf("make sim SEED=%d%s", o.Seed, logs)))
}

// TestSeed runs the seed that -seed names, and prints all that happens.
func TestSeed(t *testing.T) {
	if *oneSeed < 0 {
		t.Skip("no -seed is given")
	}
	o := OptionsOf(uint64(*oneSeed))
	if *withLogs {
		o = OptionsWithLogs(o.Seed)
	}
	if *contest {
		o = OptionsOfAContest(o.Seed)
	}
	if *withGroups {
		o = OptionsWithGroups(o.Seed)
	}
	if *wipes {
		o.Wipes, o.Pace = true, 400*time.Millisecond
	}
	runOne(t, o)
}

// runOne runs one cluster, and prints its trace.
func runOne(t *testing.T, o Options) {
	o.Trace = os.Stdout
	if r := Run(o); len(r.Faults) > 0 {
		report(t, &o, &r)
	} else {
		fmt.Printf("%v: all is well: %d of %d operations were answered OK\n", &o, r.OK, r.Ops)
	}
}

// TestTheSameSeedIsTheSameRun, byte for byte of its trace.
func TestTheSameSeedIsTheSameRun(t *testing.T) {
	for seed := range uint64(min(6, shortRun/2)) {
		o := OptionsOf(seed)
		o.Logs = seed%2 == 1
		if seed%4 == 0 {
			o = OptionsWithGroups(seed)
		}
		a, b := Run(o), Run(o)
		if a.Sum != b.Sum || a.Lines != b.Lines || a.Tail != b.Tail {
			t.Errorf("seed %d: %d lines, sum %x; then %d lines, sum %x", seed, a.Lines, a.Sum, b.Lines, b.Sum)
		}
	}
}
