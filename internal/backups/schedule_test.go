package backups

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/internal/objects"
)

// memory is the content of a store that works with fake time.
type memory struct {
	mu      sync.Mutex // guards the maps
	data    map[string][]byte
	written map[string]time.Time
}

// access is one member's objects.Store for a memory. Each call takes a second.
type access struct {
	*memory
	cut   atomic.Bool // all calls fail
	calls atomic.Int64
}

func newMemory() *memory { return &memory{data: map[string][]byte{}, written: map[string]time.Time{}} }

func (a *access) do(ctx context.Context, f func()) error {
	a.calls.Add(1)
	sleep(ctx, time.Second)
	if a.cut.Load() {
		return errors.New("out of reach")
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
	return nil
}

func (a *access) Put(ctx context.Context, name string, data []byte) error {
	return a.do(ctx, func() { a.data[name], a.written[name] = data, time.Now() })
}

func (a *access) Get(ctx context.Context, name string, _ int64) (data []byte, _ error) {
	err := a.do(ctx, func() { data = a.data[name] })
	if err == nil && data == nil {
		err = fs.ErrNotExist
	}
	return data, err
}

func (a *access) List(ctx context.Context, prefix string) (all []objects.Object, _ error) {
	err := a.do(ctx, func() {
		for name, data := range a.data {
			if strings.HasPrefix(name, prefix) {
				all = append(all, objects.Object{Name: name, Size: int64(len(data)), Modified: a.written[name]})
			}
		}
	})
	return all, err
}

func (a *access) Delete(ctx context.Context, name string) error {
	return a.do(ctx, func() { delete(a.data, name) })
}

func (a *access) Close()         {}
func (a *access) String() string { return "memory" }

func (a *access) place() *Place { return &Place{store: a, partSize: partBytes} }

// member is a running schedule with an interval of an hour.
type member struct {
	Schedule
	access
}

// startMembers starts three schedules. save gets the member that calls it.
func startMembers(t *testing.T, m *memory, keep int, save func(*member) SaveFunc) (all []*member) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for range 3 {
		x := &member{access: access{memory: m}}
		x.Schedule = Schedule{
			Interval: time.Hour, Keep: keep, Save: save(x), Log: slog.New(slog.DiscardHandler),
			Open: func() (*Place, error) { return x.place(), nil }, Ready: func() error { return nil },
		}
		running.Go(func() { x.Run(t.Context()) })
		all = append(all, x)
	}
	return all
}

func list(t *testing.T, m *memory) []Backup {
	t.Helper()
	all, err := (&access{memory: m}).place().List(t.Context())
	must(t, err)
	return all
}

func TestOneMemberMakesEachBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory()
		var saves atomic.Int64
		members := startMembers(t, m, 3, func(*member) SaveFunc {
			return func(ctx context.Context, to io.Writer) (int64, error) {
				saves.Add(1)
				sleep(ctx, 5*time.Minute) // much longer than a claim lasts
				return saving(1)(ctx, to)
			}
		})
		sleep(t.Context(), 9*time.Hour+50*time.Minute)
		all := list(t, m)
		if saves.Load() != 10 || len(all) != 3 || len(names(t, members[0].place())) != 6 {
			t.Fatalf("%d back-ups were made, and the place has %v", saves.Load(), names(t, members[0].place()))
		}
		for _, x := range members {
			if x.lastSuccess.Load() != all[2].Completed.Unix() || x.failures.Load() != 0 {
				t.Errorf("a member reports the time %d and %d failures; want %d", x.lastSuccess.Load(), x.failures.Load(), all[2].Completed.Unix())
			}
			calls := x.calls.Load()
			sleep(t.Context(), time.Minute)
			if x.calls.Load() != calls {
				t.Error("a member uses the storage between two back-ups")
			}
		}
	})
}

func TestAnotherMemberTakesOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory()
		var first atomic.Pointer[member]
		startMembers(t, m, 3, func(x *member) SaveFunc {
			return func(ctx context.Context, to io.Writer) (int64, error) {
				x.cut.Store(first.CompareAndSwap(nil, x)) // so its claim stays
				return saving(1)(ctx, to)
			}
		})
		sleep(t.Context(), 10*time.Minute)
		if all := list(t, m); len(all) != 1 || first.Load().failures.Load() == 0 || first.Load().lastSuccess.Load() != 0 {
			t.Errorf("the place has %v, and the first member counts %d failures", all, first.Load().failures.Load())
		}
	})
}

func TestFailuresDeleteNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory()
		var saves atomic.Int64
		members := startMembers(t, m, 1, func(*member) SaveFunc {
			return func(ctx context.Context, to io.Writer) (int64, error) {
				if saves.Add(1) > 1 {
					return 0, errors.New("no quorum")
				}
				return saving(1)(ctx, to)
			}
		})
		sleep(t.Context(), 48*time.Hour)
		all := list(t, m)
		if len(all) != 1 || members[0].lastSuccess.Load() != all[0].Completed.Unix() || members[0].failures.Load() == 0 {
			t.Errorf("the place has %v, and a member counts %d failures", all, members[0].failures.Load())
		}
		if saves.Load() > 3*(48+7) {
			t.Errorf("%d tries in 48 hours", saves.Load())
		}
	})
}

// TestOthersObjectsStay also checks that neither a manual back-up nor one from the future delays the schedule.
func TestOthersObjectsStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, ctx := newMemory(), t.Context()
		p := (&access{memory: m}).place()
		_, manualErr := p.Add(ctx, Manual, saving(1))
		_, futureErr := p.add(ctx, newID(time.Now().AddDate(1, 0, 0)), Scheduled, saving(1))
		must(t, errors.Join(manualErr, futureErr))
		unreadable := newID(time.Now())
		for _, name := range []string{"notes", "rldb-notes.manifest", nameOf(unreadable, "000001.copy"), nameOf(unreadable, "000001"), nameOf(unreadable, manifestEnding)} {
			must(t, p.store.Put(ctx, name, []byte("x")))
		}
		others, abandoned := names(t, p), nameOf(newID(time.Now()), partEnding(0))
		must(t, p.store.Put(ctx, abandoned, []byte("x")))
		startMembers(t, m, 1, func(*member) SaveFunc { return saving(1) })
		for _, c := range []struct {
			after time.Duration
			more  int // objects
		}{{30 * time.Minute, 3}, {22 * time.Hour, 3}, {4 * time.Hour, 2}} {
			sleep(ctx, c.after)
			now := names(t, p)
			lost := slices.ContainsFunc(others, func(name string) bool { return !slices.Contains(now, name) })
			if lost || len(now) != len(others)+c.more || slices.Contains(now, abandoned) != (c.more == 3) {
				t.Errorf("after another %v the place has %v", c.after, now)
			}
		}
	})
}

// TestTwoWritersAtOnce lets two members ignore each other's claims.
func TestTwoWritersAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := (&access{memory: newMemory()}).place()
		s := &Schedule{Keep: 1, Save: saving(3), Log: slog.New(slog.DiscardHandler)}
		for lead := range 10 {
			var both sync.WaitGroup
			for i := range 2 {
				both.Go(func() {
					sleep(t.Context(), time.Duration(i*lead)*time.Second)
					if err := s.backUp(t.Context(), p, newID(time.Now())); err != nil {
						t.Error(err)
					}
				})
			}
			both.Wait()
			if keys, err := readLast(t.Context(), p); keys != 3 || err != nil {
				t.Fatalf("with a lead of %d s: %d keys, %v", lead, keys, err)
			}
		}
	})
}

func TestExpired(t *testing.T) {
	// Each word is the number of keys of a back-up. m marks a manual one, and d a damaged one. The newest is the last.
	for _, c := range []struct {
		backups string
		keep    int
		deleted string // their positions
	}{
		{"9 9 9 9", 2, "10"},
		{"9 9", 5, ""},
		{"9m 9 9m 9", 1, "1"},
		{"9d 9 9 9d 9", 2, "10"},
		{"9 9 9d", 1, ""},
		{"9 9 9 0 0 1", 2, "30"},
		{"9 9 9 7 0", 2, "0"}, // the fourth ran during a FLUSHALL
		{"9 9 9 3 0", 1, "0"},
		{"90 90 9 9 9 0 0", 2, "2"}, // an earlier loss does not hide a later one
		{"90 0 0 60", 2, "1"},       // a restore is under way
		{"90 0 90 90", 2, "10"},
		{"9 9d 0", 1, "1"},
		{"9 0 5", 1, "10"},
	} {
		var all []Backup
		for i, word := range strings.Fields(c.backups) {
			b := Backup{ID: strconv.Itoa(i), Kind: Scheduled}
			b.Keys, _ = strconv.ParseInt(strings.TrimRight(word, "md"), 10, 64)
			if strings.HasSuffix(word, "m") {
				b.Kind = Manual
			} else if strings.HasSuffix(word, "d") {
				b.Damage = "a part is missing"
			}
			all = append(all, b)
		}
		old, _ := expired(all, all[len(all)-1].ID, c.keep)
		deleted := ""
		for _, b := range old {
			deleted += b.ID
		}
		if deleted != c.deleted {
			t.Errorf("%+v: %q are deleted", c, deleted)
		}
	}
}
