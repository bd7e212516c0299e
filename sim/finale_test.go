package sim

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// TestFinales runs short clusters that all end with an operator's step.
func TestFinales(t *testing.T) {
	runs := 2
	if os.Getenv("RLDB_SOAK") != "" {
		runs = 300
	}
	for name, finale := range map[string]Finale{
		"recovery": Recovery, "forced join": ForcedJoin, "leave below N": Shrinking, "rolling loss": RollingLoss,
		"blocked clients": Blocking,
	} {
		of := func(seed uint64) Options {
			o := OptionsOf(seed / 2)
			if seed%2 == 1 {
				o = OptionsWithLogs(seed / 2)
			}
			if finale == Blocking {
				o = OptionsWithLogs(seed)
			}
			o.Finale, o.Work = finale, time.Second
			o.Repeat = fmt.Sprintf("go test ./sim -run 'TestFinales/%.3s' -seed %d", name, seed)
			return o
		}
		t.Run(name, func(t *testing.T) {
			if *oneSeed >= 0 {
				runOne(t, of(uint64(*oneSeed)))
				return
			}
			each(*first, cmp.Or(*seeds, runs), of, func(o *Options, r *Result) bool {
				if len(r.Faults) > 0 {
					report(t, o, r)
				} else if r.Harm[name] != 1 {
					t.Errorf("%v: there was no %s", o, name)
				}
				return true
			})
		})
	}
}

// TestAFalseSignalIsNoticed shows that the checks of a rolling loss depend on the signal.
func TestAFalseSignalIsNoticed(t *testing.T) {
	for seed := range uint64(20) {
		o := OptionsWithLogs(seed)
		o.Finale, o.Work, o.Bugs.AlwaysSafe = RollingLoss, time.Second, true
		for _, fault := range Run(o).Faults {
			if strings.Contains(fault, "not linearizable") || strings.Contains(fault, "is lost") {
				return
			}
		}
	}
	t.Error("no run has lost a write")
}
