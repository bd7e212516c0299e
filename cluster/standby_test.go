package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
)

// TestStandby checks when a node hands its slots over, and when it takes them back.
func TestStandby(t *testing.T) {
	const full, room = true, false
	type period struct {
		state bool
		lasts time.Duration
	}
	for _, test := range []struct {
		name    string
		periods []period
		want    []string // the changes, and when they come
	}{
		{"it can always write", []period{{room, time.Hour}}, nil},
		{"it is full once", []period{{room, time.Minute}, {full, 2 * time.Minute}, {room, time.Hour}}, []string{"1m0s out",
			"3m9s back"}},
		{"there is a little room every second", []period{{full, time.Second}, {room, time.Second}, {full, time.Second}, {room,
			9 * time.Second}, {full, time.Second}, {room, time.Hour}},
			[]string{"0s out", "22s back"}},
		{"it fills up again and again", []period{{full, time.Second}, {room, 12 * time.Second}, {full, time.Second}, {room,
			22 * time.Second}, {full, time.Second}, {room, time.Hour}},
			[]string{"0s out", "10s back", "13s out", "33s back", "36s out", "1m16s back"}},
		{"it fills up again much later", []period{{full, time.Second}, {room, time.Hour}, {full, time.Second}, {room,
			time.Hour}},
			[]string{"0s out", "10s back", "1h0m1s out", "1h0m11s back"}},
	} {
		begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		now := begin
		var s standby
		var got []string
		for _, p := range test.periods {
			for end := now.Add(p.lasts); now.Before(end); now = now.Add(time.Second) {
				var refusal error
				if p.state == full {
					refusal = engine.ErrDiskFull
				}
				last := s
				s = s.next(now, refusal)
				if last.cause == nil && s.cause != nil {
					got = append(got, fmt.Sprint(now.Sub(begin), " out"))
				}
				if last.cause != nil && s.cause == nil {
					got = append(got, fmt.Sprint(now.Sub(begin), " back"))
				}
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: %q, want %q", test.name, got, test.want)
		}
	}
}

// TestStandbyIsBounded checks that a node that relapses again and again still takes its slots back.
func TestStandbyIsBounded(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var s standby
	for range 100 {
		s = s.next(now, engine.ErrDiskFull)
		if s.hold > maxStandby {
			t.Fatalf("the node waits %v", s.hold)
		}
		now = now.Add(s.hold)
		s = s.next(now, nil)
		if s.cause != nil {
			t.Fatalf("the node is not back after %v", s.hold)
		}
	}
}
