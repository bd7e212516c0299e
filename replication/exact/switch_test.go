package exact

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// TestHalfACopyIsNotSetAside checks that a node that joins another cluster sets aside the log from before the copy.
func TestHalfACopyIsNotSetAside(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startAlone(t, nil)
		synctest.Wait()
		s, tasks, space := l.slot(0), l.o.Tasks, replica.SpaceOf(0)
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		put := func(name string) []byte {
			return slotlog.AppendChange(nil, space, []byte(name), new([16]byte), nil, nil, nil)
		}
		complete := slotlog.State{Version: slotlog.Version{Term: 5, N: 1}, Promised: 5}
		half := complete
		half.Incomplete = true
		piece := slotlog.AppendRemoval(put("new"), space, []byte("old"))
		s.acquire(tasks)
		_, err := s.apply(tasks, put("old"), slotlog.State{}, complete)
		must(err)
		must(s.saveReplaced(tasks, complete, piece))
		_, err = s.apply(tasks, piece, complete, half)
		must(err)
		s.change(func() { s.state = half })
		s.release()

		var names []string
		l.o.SetAside = func(context.Context, string) error {
			return l.o.Store.Reader(true).Each(0, space, func(k engine.Key, _ engine.Meta) { names = append(names, string(k.Name)) })
		}
		joined := *l.view.Load()
		joined.Alone = false
		must(l.loadStates(&joined, "former/member"))
		if !slices.Equal(names, []string{"old"}) {
			t.Errorf("%q are set aside, want only old", names)
		}
	})
}
