package coordinator

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/rldb/rldb/replication/replica"
)

// TestReadsOfEqualCopiesMoveNoValues checks that a read asks one other owner once, and copies no value.
func TestReadsOfEqualCopiesMoveNoValues(t *testing.T) {
	for _, x := range []struct{ keys, size int }{{1, 100_000}, {100, 10_000}} {
		s := newSim(t, 1, three) // the seed has it go the short way
		var keys []string
		for i := range x.keys {
			keys = append(keys, fmt.Sprint("{a}", i))
			s.mustSet(0, keys[i], strings.Repeat("v", x.size))
		}
		s.run()
		s.sent = 0
		var read int
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.must(func(done func(error)) {
			s.nodes[0].start(keys, replica.Read, Call{}, func(t *replica.Txn) {
				read = 0
				for i := range keys {
					v, _ := t.Get(i)
					read += len(v)
				}
			}, done)
		})
		runtime.ReadMemStats(&after)
		allocated := int(after.TotalAlloc-before.TotalAlloc) - read // the simulated owner copies its records to hash them
		if want := x.keys * x.size; read != want || s.sent != 1 || allocated > want/2 {
			t.Errorf("%d keys: %d of %d bytes were read with %d calls and %d new bytes", x.keys, read, want, s.sent, allocated)
		}
	}
}

// TestLargeWriteCopiesNoValue checks that a SET up to the limit of quick writes saves the copy that an overwrite makes.
func TestLargeWriteCopiesNoValue(t *testing.T) {
	allocated := func(size int) int {
		s := newSim(t, 1, three)
		value := strings.Repeat("v", size)
		s.mustSet(0, "k", value)
		s.run()
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.mustSet(0, "k", value)
		s.run()
		runtime.ReadMemStats(&after)
		return int(after.TotalAlloc - before.TotalAlloc)
	}
	quick, general := allocated(maxQuickRecord-1), allocated(maxQuickRecord)
	if general-quick < maxQuickRecord/2 {
		t.Errorf("a quick write allocates %d bytes, and a general one %d", quick, general)
	}
}

// firstRecord is a step that reads a record, so that the store learns of its damage.
type firstRecord struct{}

func (firstRecord) Decide(r *replica.Records) { _, _ = r.Versioned(0) }
func (firstRecord) Done(*replica.Records)     {}

// TestSkimsComputeNoChecksum checks which reads notice a damaged value. Those that do repair it.
func TestSkimsComputeNoChecksum(t *testing.T) {
	for _, x := range []struct {
		size                  int
		skims, known, notices bool
	}{
		{size: 10_000, skims: true},
		{size: 10_000, notices: true},
		{size: 100, skims: true, notices: true},
		{size: 10_000, skims: true, known: true, notices: true},
	} {
		s := newSim(t, 1, three)
		value := strings.Repeat("v", x.size)
		s.mustSet(0, "k", value)
		s.run()
		s.nodes[0].spoil("k")
		if x.known {
			var r replica.Records
			r.Reset(s.nodes[0].store, replica.Read, firstRecord{})
			r.Key(replica.KeyOf([]byte("k")))
			s.nodes[0].store.DoRecords(&r)
		}
		var got string
		s.must(func(done func(error)) {
			s.nodes[0].start([]string{"k"}, replica.Read, Call{Skims: x.skims}, func(t *replica.Txn) {
				v, _ := t.Get(0)
				got = string(v)
			}, done)
		})
		if len(got) != x.size || (got == value) != x.notices {
			t.Errorf("%+v: the read has %d bytes, and they are right: %v", x, len(got), got == value)
		}
	}
}
