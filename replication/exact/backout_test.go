package exact

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// TestDropOfHalfACopy checks that a drop leaves no saved entries that a restart could take for a way back, and that a
// log which is kept is the one from before the copy.
func TestDropOfHalfACopy(t *testing.T) {
	for _, keep := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := startAlone(t, nil)
			synctest.Wait()
			s, tasks, space := l.slot(0), l.o.Tasks, replica.SpaceOf(0)
			s.acquire(tasks)
			defer s.release()
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			put := func(name string) []byte {
				return slotlog.AppendChange(nil, space, []byte(name), new([16]byte), nil, nil, nil)
			}
			state := slotlog.State{Version: slotlog.Version{Term: 5, N: 1}, Promised: 5}
			_, err := s.apply(tasks, put("old"), slotlog.State{}, state)
			must(err)
			for _, piece := range [][]byte{put("new"), slotlog.AppendRemoval(nil, space, []byte("old"))} {
				from := state
				state.Incomplete = true
				must(s.saveReplaced(tasks, from, piece))
				_, err = s.apply(tasks, piece, from, state)
				must(err)
			}
			s.change(func() { s.state = state })

			must(s.drop(tasks, keep))
			var names, want []string
			must(s.pages(tasks, space, func(items []replica.Item) error {
				for _, x := range items {
					names = append(names, string(x.Key.Name))
				}
				return nil
			}))
			if keep {
				want = []string{"old"}
			}
			if saved := l.logged.Backouts(0); saved > 0 || !slices.Equal(names, want) {
				t.Errorf("keep %v: the slot has %q and %d saved entries, want %q and none", keep, names, saved, want)
			}
		})
	}
}
