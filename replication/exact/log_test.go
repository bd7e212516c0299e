package exact

import (
	"encoding/binary"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Several members are tested in package sim.

// alone is the transport of a member that reaches nobody.
type alone struct{ Transport }

func (alone) Up(ring.ID) bool { return false }

// kept is a Keeper in memory.
type kept []byte

func (k *kept) Load() ([]byte, error) { return *k, nil }
func (k *kept) Save(b []byte) error {
	*k = b
	return nil
}

// startAlone starts the log of the only member of a cluster.
func startAlone(t *testing.T, keeper Keeper) *Log {
	log, self, tasks := slog.New(slog.DiscardHandler), []ring.ID{{1}}, task.NewReal()
	store := replica.Open(replica.Options{Engine: memory.New(), Actor: 1, Replicated: true, Manual: true, Log: log,
		Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() })})
	l := New(Options{
		Store: store, Transport: alone{}, Keeper: keeper, Timeout: time.Second, ClaimLife: time.Minute,
		Tasks: tasks, Random: func() uint64 { return 7 }, Log: log,
		Read: func(_ task.Tasks, keys []engine.Key, _ bool) ([]record.Versioned, error) {
			return make([]record.Versioned, len(keys)), nil
		},
		Serve: func(_ *Batch, _ [][]byte, done func([][]byte, engine.Position, error)) {
			done(nil, 0, errors.New("there are no commands"))
		},
	})
	l.SetView(&View{
		Cluster: ring.ID{9}, Self: self[0], Decision: 1, Members: self, Settled: true, Alone: true,
		Owners: func(uint16) []ring.ID { return self }, Primary: func(uint16) ring.ID { return self[0] },
	})
	l.Start()
	t.Cleanup(func() {
		l.Close()
		tasks.Close()
		store.Close()
	})
	return l
}

func catchUpSlot0(l *Log) error {
	ended := make(chan error, 1)
	l.CatchUp(0, func(_ int, err error) { ended <- err })
	return <-ended
}

// TestLogsAreOffUntilTheyAreNeeded is what lets an upgraded cluster go back.
func TestLogsAreOffUntilTheyAreNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := new(kept)
		l := startAlone(t, file)
		for _, want := range []bool{false, true} {
			synctest.Wait()
			if used, err := Used(*file); used != want || l.On() != want || err != nil {
				t.Errorf("the file has %q, %v; want it used: %v", *file, err, want)
			}
			if err := catchUpSlot0(l); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestDirectoriesThatMayHaveLost checks which nodes do not count at their start, although their directories say that
// they are complete. Nobody checks whether an empty directory is an old copy.
func TestDirectoriesThatMayHaveLost(t *testing.T) {
	file := kept((&saved{stage: on, used: true, identity: "a/b"}).encode())
	for _, tt := range []struct {
		name            string
		file            kept
		upgraded, empty bool
		want            bool
	}{
		{"a member with entries", file, false, false, false},
		{"a newcomer", nil, false, true, false},
		{"a member without entries", file, false, true, true},
		{"a member of 0.1.0 without entries", nil, true, true, true},
		{"a damaged file", kept("damaged"), false, false, true},
	} {
		log, tasks := slog.New(slog.DiscardHandler), task.NewReal()
		store := replica.Open(replica.Options{Engine: memory.New(), Actor: 1, Replicated: true, Manual: true, Log: log,
			Clock: record.NewClock(func() int64 { return 1e12 })})
		if !tt.empty {
			var r replica.Records
			r.Reset(store, replica.Write, putOne{})
			r.Key(replica.KeyOf([]byte("k")))
			store.DoRecords(&r)
		}
		l := New(Options{Store: store, Keeper: &tt.file, Upgraded: tt.upgraded, Tasks: tasks, Random: func() uint64 { return 7 }, Log: log})
		if got := l.lost.Has(0); got != tt.want {
			t.Errorf("%s: lost is %v, want %v", tt.name, got, tt.want)
		}
		l.Close()
		tasks.Close()
		store.Close()
	}
}

// putOne is a step that stores a tombstone.
type putOne struct{}

func (putOne) Decide(r *replica.Records) {
	r.Put(0, &record.Versioned{Vector: record.Vector{{Actor: 5, HLC: 1}}})
}
func (putOne) Done(*replica.Records) {}

// TestOutcomeFromADeposedLeader deposes a leader while a former one's question waits for its quorum. The question ends
// with the write that follows it, and must have its true answer: otherwise lost writes would be acknowledged.
func TestOutcomeFromADeposedLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startAlone(t, nil)
		if err := catchUpSlot0(l); err != nil {
			t.Fatal(err)
		}
		s, answer := l.slot(0), make(chan uint64, 1)
		s.change(func() {
			former := s.lead.term - 1 // none of its writes is in the log
			kinds := []slotlog.Kind{slotlog.Confirm, slotlog.Append}
			for i, j := range []*Job{
				l.newJob(opOutcome, nil, uint64(former), func(j *Job, _ error) { answer <- j.number }),
				l.newJob(opRemove, nil, 0, func(*Job, error) {}),
			} {
				j.s = s
				s.opened()
				s.lead.seq++
				s.lead.wait(j, &slotlog.Request{Kind: kinds[i], Version: s.state.Version})
			}
			s.lead.ended = true
		})
		if got := <-answer; got != 1 {
			t.Errorf("the answer is %d, want 1", got)
		}
	})
}

func FuzzSaved(f *testing.F) {
	f.Add((&saved{stage: on, used: true, identity: "a/b", decision: 3}).encode())
	f.Add([]byte("\ufeffheld false a/b 1\r\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, err := decodeSaved(data); err == nil {
			if again, err := decodeSaved(s.encode()); again != s || err != nil {
				t.Errorf("%+v became %+v, %v", s, again, err)
			}
		}
	})
}

// FuzzHandle checks that each message of another member is answered.
func FuzzHandle(f *testing.F) {
	term := slotlog.Term(0).Next(1) + 5
	for kind := slotlog.Promise; kind <= slotlog.Finish; kind++ {
		r := slotlog.Request{Kind: slotlog.Begin, Slot: 3, Term: term - 1, Number: 1}
		b := r.Append([]byte{kindRequests, version})
		r.Kind, r.Version = kind, slotlog.Version{Term: r.Term, N: 1}
		r.Body = slotlog.AppendChange(nil, replica.HistorySpace, []byte("v"), new([16]byte), nil, nil, []byte{1, 1})
		f.Add(r.Append(b))
	}
	for o := range ops {
		f.Add(slotlog.AppendWords([]byte{kindRun, version, 1, 3, byte(o), 0}, [][]byte{[]byte("\x00key")}))
		ofGroup := (&slotlog.GroupMessage{Group: slotlog.Group{Term: term, N: 1}}).Append(nil)
		f.Add(slotlog.AppendWords([]byte{kindRun, version, 1, 0, byte(o), 0}, [][]byte{ofGroup}))
		f.Add(slotlog.AppendWords([]byte{kindRun, version, 1, 0, byte(o), 0}, [][]byte{ofGroup, []byte("\x22key")}))
	}
	f.Add(binary.AppendUvarint([]byte{kindAwait, version}, 1))
	f.Add(appendFixed([]byte{kindSurvey, version, byte(on), 1}, 0, 0))
	f.Fuzz(func(t *testing.T, message []byte) {
		synctest.Test(t, func(t *testing.T) {
			l, answered := startAlone(t, nil), make(chan struct{})
			if err := catchUpSlot0(l); err != nil {
				t.Fatal(err)
			}
			l.advanced.Store(true)
			l.Handle(ring.ID{2}, message, func([]byte, error) { close(answered) })
			select {
			case <-answered:
			case <-time.After(time.Minute):
				t.Error("there is no answer")
			}
		})
	})
}
