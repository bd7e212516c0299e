package cli

import (
	"errors"
	"log/slog"
	"math"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

// expectMessage waits for the next message to systemd. It must come within half of an extension.
func expectMessage(t *testing.T, messages <-chan string, want string) {
	t.Helper()
	var got string
	select {
	case got = <-messages:
	case <-time.After(extension / 2):
	}
	if got != want {
		t.Fatalf("systemd got %q, want %q", got, want)
	}
}

func TestLongStartIsExtended(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		messages := make(chan string, 1)
		stop := supervisor{func(m string) { messages <- m }}.extendStart()
		for began := time.Now(); time.Since(began) < time.Hour; {
			expectMessage(t, messages, "EXTEND_TIMEOUT_USEC=30000000\nSTATUS=loading data")
		}
		stop()
		expectMessage(t, messages, "")
	})
}

func TestStatusFollowsReadiness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		messages := make(chan string, 1)
		began := time.Now()
		stop := supervisor{func(m string) { messages <- m }}.ready("db1:6379", true, func() error {
			if time.Since(began) < 5*time.Second {
				return errors.New("not ready: two\nMAINPID=1")
			}
			return nil
		})
		defer stop()
		expectMessage(t, messages, "READY=1\nSTATUS=not ready: two MAINPID=1")
		expectMessage(t, messages, "STATUS=ready at db1:6379")
		expectMessage(t, messages, "")
	})
}

func TestLimitMemory(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for _, tt := range []struct {
		variable      string
		allowed, want int64
	}{
		{"", 10 << 30, 9 << 30},
		{"", 0, math.MaxInt64},
		{"off", 10 << 30, math.MaxInt64},
		{"20GiB", 10 << 30, math.MaxInt64},
	} {
		t.Setenv("GOMEMLIMIT", tt.variable)
		debug.SetMemoryLimit(math.MaxInt64)
		limitMemory(tt.allowed, slog.New(slog.DiscardHandler))
		if got := debug.SetMemoryLimit(-1); got != tt.want {
			t.Errorf("%+v: the limit is %d", tt, got)
		}
	}
}
