package sim

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/rldb/rldb/replication/exact"
)

// kindOfSchedule makes the options of a seed, for a number of owners.
type kindOfSchedule struct {
	name string
	Schedule
	sloppy, changes bool
	receipts        bool // also with even seeds
}

func (k kindOfSchedule) options(seed uint64, owners int) Options {
	k.Rounds = 24
	if shortRun < 100 {
		k.Rounds = 4
	}
	o := OptionsOfASchedule(seed, owners, k.Schedule, k.sloppy, k.changes)
	o.Receipts = k.receipts || seed%2 == 1
	o.Repeat = fmt.Sprintf("go test ./sim -v -run 'TestSchedules/%s/%d' -seed %d", k.name, owners, seed)
	return o
}

var (
	calm        = kindOfSchedule{name: "calm"}
	counters    = kindOfSchedule{name: "counters", Schedule: Schedule{Only: []verb{swap}}}
	lossy       = kindOfSchedule{name: "lossy", Schedule: Schedule{Lossy: true}}
	restarts    = kindOfSchedule{name: "restarts", Schedule: Schedule{Lossy: true, Restarts: true}}
	partitions  = kindOfSchedule{name: "partitions", Schedule: Schedule{Lossy: true, Restarts: true, Cuts: true}}
	standIns    = kindOfSchedule{name: "sloppy", Schedule: partitions.Schedule, sloppy: true}
	splits      = kindOfSchedule{name: "splits", Schedule: Schedule{Cuts: true}, sloppy: true}
	losses      = kindOfSchedule{name: "losses", Schedule: Schedule{Lossy: true, Restarts: true, Cuts: true, Wipes: true, Copies: true}}
	pieces      = kindOfSchedule{name: "pieces", Schedule: Schedule{Lossy: true, Restarts: true, Cuts: true, Pieces: true}}
	replacement = kindOfSchedule{name: "replacement", Schedule: pieces.Schedule, changes: true}
	collections = kindOfSchedule{name: "collections", Schedule: Schedule{Lossy: true, Restarts: true, Only: []verb{get, del, swap, grow}}}
)

// TestSchedules checks that one server could have given the answers of short rounds with many faults.
func TestSchedules(t *testing.T) {
	for _, k := range []kindOfSchedule{
		calm, counters, lossy, restarts, partitions, standIns, splits, losses, pieces, replacement, collections,
	} {
		for _, owners := range []int{3, 5} {
			if shortRun < 100 && *seeds == 0 && (owners == 5 || k.Restarts && k.name != pieces.name) {
				continue // too slow for a short run
			}
			t.Run(fmt.Sprint(k.name, "/", owners), func(t *testing.T) {
				of := func(seed uint64) Options { return k.options(seed, owners) }
				if *oneSeed >= 0 {
					runOne(t, of(uint64(*oneSeed)))
					return
				}
				runSeeds(t, of, max(shortRun/100, 1))
			})
		}
	}
}

// only returns a kind of schedule with fewer commands.
func (k kindOfSchedule) only(verbs ...verb) kindOfSchedule {
	k.Only = verbs
	return k
}

// withReceipts returns a kind of schedule in which the nodes always recover lost answers.
func (k kindOfSchedule) withReceipts() kindOfSchedule {
	k.receipts = true
	return k
}

// brokenRules are faults of the logs, and the schedules that notice them.
var brokenRules = []struct {
	name   string
	kind   kindOfSchedule
	owners int
	bugs   Bugs
}{
	{"a follower ignores its promise", lossy.only(swap), 3, Bugs{Logs: exact.Faults{NoPromise: true}}},
	{"a deposed leader runs its commands again", lossy, 3, Bugs{Logs: exact.Faults{NoHistory: true}}},
	{"two keys are stored one after the other", lossy, 3, Bugs{LogBugs: LogBugs{TornWrite: true}}},
	{"a key enters the log with the leader's value", lossy, 3, Bugs{Logs: exact.Faults{NoPlainCheck: true}}},
	{"a plain SET stays beside the log", lossy, 3, Bugs{Logs: exact.Faults{NoSync: true}}},
	{"a key enters the log in one write", lossy, 3, Bugs{Logs: exact.Faults{NoClaim: true}}},
	{"a claim of an earlier leader is trusted", lossy, 3, Bugs{Logs: exact.Faults{TrustMoving: true}}},
	{"a tentative write counts in any case", lossy, 3, Bugs{Logs: exact.Faults{NoUndo: true}}},
	{"a tentative write of an earlier leader is trusted", lossy, 3, Bugs{Logs: exact.Faults{TrustTentative: true}}},
	{"a read does not wait for the writes that it has seen", lossy.only(swap, get), 3, Bugs{LogBugs: LogBugs{AnyConfirms: true}}},
	{"an owner without its log counts", losses, 3, Bugs{Logs: exact.Faults{LostCounts: true}}},
	{"a node runs a command and seems to refuse it", restarts, 3, Bugs{LogBugs: LogBugs{NotSent: true}}},
	{"an old copy counts", kindOfSchedule{Schedule: Schedule{Lossy: true, Cuts: true, Copies: true}}, 3, Bugs{NoMarks: true}},
	{"a follower takes an early answer without the write", partitions.only(swap), 3, Bugs{Logs: exact.Faults{NoWait: true}}},
	{"a batch runs in any term", partitions.only(swap).withReceipts(), 3, Bugs{Logs: exact.Faults{NoFence: true}}},
	{"a tentative receipt is trusted", partitions.withReceipts(), 3, Bugs{Logs: exact.Faults{NoSecondLook: true}}},
	{"half a copy counts", pieces.only(swap), 3, Bugs{Logs: exact.Faults{HalfCounts: true}}},
	{"half a copy hides the writes that it was made of", pieces.only(swap), 5,
		Bugs{LogBugs: LogBugs{NoOldLog: true}, Logs: exact.Faults{NoBackout: true}}}, // either rule suffices here
}

// TestSchedulesFindFaults breaks rules of the logs, and looks for a seed that notices it. TestScripts has the
// rules that chance rarely needs.
func TestSchedulesFindFaults(t *testing.T) {
	for _, x := range brokenRules {
		t.Run(x.name, func(t *testing.T) {
			seed := find(t, cmp.Or(*seeds, 400), []string{"not linearizable", "is lost", "the log of"}, func(seed uint64) Options {
				o := x.kind.options(seed, x.owners)
				o.Bugs = x.bugs
				return o
			})
			if o := x.kind.options(seed, x.owners); len(Run(o).Faults) > 0 {
				t.Errorf("seed %d fails without the fault, too", seed)
			}
		})
	}
}
