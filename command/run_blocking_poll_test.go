package command

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/ring"
)

// TestPollsVisitBeforeATimeout checks that a client does not time out between two visits of its key.
func TestPollsVisitBeforeATimeout(t *testing.T) {
	const keys = 2 * pollRuns // so a place is skipped twice
	useCoordinator(t)
	n := startIdleNode(t, keys)
	n.clients[0].send("BLPOP", "timed", "3600")
	for i, c := range n.clients[1:] {
		c.send("BLPOP", strconv.Itoa(i), "0")
	}
	n.waiting(keys)
	n.poll()
	if due := n.srv.waits.due(maxSkipped, time.Now()); len(due) != 0 {
		t.Errorf("an hour before the timeout a poll visits %v", due)
	}
	if due := n.srv.waits.due(maxSkipped, time.Now().Add(time.Hour-pollEvery)); len(due) != 1 || due[0].name != "timed" {
		t.Errorf("just before the timeout a poll visits %v", due)
	}
}

// TestPollsEndWithTheServer closes a leader that still remembers a waiting node.
func TestPollsEndWithTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, polls := new(Server), 0
		s.changes.init()
		s.waits.poll = func() {
			polls++
			s.poll()
		}
		s.waits.watch(place{name: "k"}, ring.ID{})
		time.Sleep(pollEvery * 3 / 2)
		s.Wait()
		s.waits.watch(place{name: "late"}, ring.ID{})
		time.Sleep(2 * watchPolls * pollEvery)
		if polls != 1 {
			t.Errorf("%d polls have run, want only the one before the end", polls)
		}
	})
}
