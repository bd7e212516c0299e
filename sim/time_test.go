package sim

import (
	"testing"
	"time"
)

// TestTimeOfANewLeader has a leader whose time is ahead say that a key has expired. Its successor must not show the key
// again, although it has missed that read.
func TestTimeOfANewLeader(t *testing.T) {
	for name, missesRead := range map[string]bool{"follower": false, "late follower": true} {
		t.Run(name, func(t *testing.T) {
			onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
				const key = "lock"
				owners := s.ownersOf(key)
				leader, successor := owners[0], owners[1]
				lock := op(swap, key, "holder")
				lock.ttl = 300 * time.Millisecond
				s.must(lock, leader)
				s.wait(20 * time.Millisecond)
				if missesRead {
					s.holdLogs(successor)
				}
				leader.process.time.last.Offset += 350 * time.Millisecond // until its next step
				s.want(op(get, key), leader, "nil")
				s.net.holds, s.net.held = nil, nil
				s.side[leader.number] = true
				s.split()
				s.wait(5 * time.Millisecond)
				s.want(op(get, key), successor, "nil")
			})
		})
	}
}
