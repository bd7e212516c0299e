package sim

import (
	"fmt"
	"testing"
	"time"
)

const (
	aHash = "{o10}"
)

// readsOf checks the size of an object. It does so three times, because operations take different ways by their numbers.
func (s stage) readsOf(key string, r, w int, at *node, replies ...string) {
	s.t.Helper()
	for range 3 {
		s.want(op(size, key).with(r, w), at, replies...)
	}
}

// TestExactReadsWithoutMajority leaves the one owner that has missed the creation of a key, and a fourth node.
func TestExactReadsWithoutMajority(t *testing.T) {
	for _, key := range []string{aHash, "name"} {
		t.Run(key, func(t *testing.T) {
			onStage(t, layout{nodes: 4, n: 3, sloppy: true}, func(s stage) {
				owners := s.ownersOf(key)
				s.holdLogs(owners[2])
				if key == aHash {
					s.want(op(add, key), owners[0], "1")
				} else {
					s.must(op(grow, key, "member"), owners[0])
				}
				s.cutOff(owners[0], owners[1])
				for _, n := range []*node{owners[2], s.strangers(key)[0]} {
					if key == aHash {
						s.readsOf(key, 0, 0, n, "CLUSTERDOWN")
						continue
					}
					s.want(exists(key), n, "CLUSTERDOWN")
					s.want(exists(key), n, "CLUSTERDOWN")
					s.want(exists(key).with(1, 1), n, "CLUSTERDOWN")
				}
			})
		})
	}
}

// TestExactReadsWithSmallR reads with R=1 at an owner that has missed the creation of the keys.
func TestExactReadsWithSmallR(t *testing.T) {
	for _, sloppy := range []bool{false, true} {
		t.Run(fmt.Sprint("sloppy=", sloppy), func(t *testing.T) {
			onStage(t, layout{nodes: 3, n: 3, sloppy: sloppy}, func(s stage) {
				for _, key := range []string{aHash, "set", "text"} {
					owners := s.ownersOf(key)
					leader, late := owners[0], owners[2]
					s.holdLogs(late)
					switch key {
					case aHash:
						s.want(op(add, key), leader, "1")
						s.readsOf(key, 1, 3, late, "1")
						s.readsOf(key, 1, 1, late, "1")
					case "set":
						s.must(op(grow, key, "member"), leader)
						s.want(exists(key).with(1, 3), late, "+member")
						s.want(exists(key).with(1, 1), late, "+member")
					case "text":
						s.must(op(swap, key, "value"), leader)
						s.want(op(get, key).with(1, 3), late, "value") // R + W > N
					}
					s.heal()
					s.wait(time.Second)
				}
			})
		})
	}
}
