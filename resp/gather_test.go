package resp

import (
	"testing"
	"time"
)

func TestGathering(t *testing.T) {
	const us = time.Microsecond
	type clients struct {
		n     int
		every time.Duration
	}
	for name, c := range map[string]struct {
		load         []clients
		round, limit time.Duration
		want         time.Duration
	}{
		"many clients":                  {[]clients{{50, 800 * us}}, 10 * us, 150 * us, 100 * us},
		"the limit":                     {[]clients{{200, 4000 * us}}, 10 * us, 150 * us, 150 * us},
		"switched off":                  {[]clients{{50, 800 * us}}, 10 * us, 0, 0},
		"one quick client":              {[]clients{{1, 25 * us}}, 10 * us, 150 * us, 0},
		"a quick client among many":     {[]clients{{50, 800 * us}, {1, 200 * us}}, 10 * us, 150 * us, 0},
		"too few requests":              {[]clients{{10, 1000 * us}}, 10 * us, 150 * us, 0},
		"rounds that gather themselves": {[]clients{{50, 800 * us}}, 120 * us, 150 * us, 0},
	} {
		var g gathering
		var got time.Duration
		intervals := map[[2]int]*interval{}
		for now := us; now < 100*time.Millisecond; now += us {
			for k, load := range c.load {
				for i := range load.n {
					if (now+time.Duration(i)*us)%load.every != 0 {
						continue
					}
					id := [2]int{k, i}
					if intervals[id] == nil {
						intervals[id] = new(interval)
					}
					g.request(intervals[id].request(now))
					got = g.next(now-c.round, now, c.limit)
				}
			}
		}
		if got.Round(us) != c.want {
			t.Errorf("%s: the pause is %v, want %v", name, got, c.want)
		}
	}
}

// TestGatheringAfterIdleTime: the first request after a busy time meets no pause.
func TestGatheringAfterIdleTime(t *testing.T) {
	g := gathering{pause: 100 * time.Microsecond, requests: 100, shortest: time.Millisecond}
	if got := g.next(time.Second, time.Second, time.Millisecond); got != 0 {
		t.Errorf("the pause is %v", got)
	}
}
