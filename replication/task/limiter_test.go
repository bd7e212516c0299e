package task

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestLimiter takes ten seconds' worth of bytes, and measures the wait of the next call.
func TestLimiter(t *testing.T) {
	for _, tt := range []struct {
		name     string
		rate     int64 // from the first second on
		urgentAt time.Duration
		want     time.Duration
	}{
		{"the same rate", 1000, time.Hour, 9900 * time.Millisecond},
		{"a higher rate", 9000, time.Hour, 1900 * time.Millisecond},
		{"a lower rate", 500, time.Hour, 18900 * time.Millisecond},
		{"urgent later", 1000, 3 * time.Second, 3 * time.Second},
		{"urgent at once", 1000, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			tasks := NewReal()
			l := NewLimiter(tasks, 1000)
			defer tasks.After(time.Second, func() { l.SetRate(tt.rate) })()
			if err := l.Take(t.Context(), 10_000); err != nil || tasks.Now() != 0 {
				t.Fatalf("%s: the first call took %v: %v", tt.name, tasks.Now(), err)
			}
			err := l.TakeUnless(t.Context(), 1, func() bool { return tasks.Now() >= tt.urgentAt })
			if got := tasks.Now(); err != nil || (got-tt.want).Abs() > time.Millisecond {
				t.Errorf("%s: waited for %v, %v; want %v", tt.name, got, err, tt.want)
			}
		})
	}
}
