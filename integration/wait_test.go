package integration

import (
	"fmt"
	"testing"
	"time"
)

// Intervals between two checks of a condition.
const (
	pollInterval        = 10 * time.Millisecond
	clusterPollInterval = 50 * time.Millisecond // such a check asks every node
)

// The timeouts are many times what a machine that is not busy needs.
const (
	startTimeout   = 60 * time.Second
	stopTimeout    = 60 * time.Second
	connectTimeout = 30 * time.Second
	replyTimeout   = 30 * time.Second
)

// waitUntil calls check until it returns nil. After the timeout it returns check's last error.
func waitUntil(timeout time.Duration, check func() error) error {
	return poll(pollInterval, timeout, check)
}

// poll is waitUntil with another interval.
func poll(interval, timeout time.Duration, check func() error) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	deadline := time.Now().Add(timeout)
	for {
		err := check()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("timeout after %v: %w", timeout, err)
		}
		<-tick.C
	}
}

// eventually ends the test if check does not return nil within the timeout. The condition is a sentence that check
// tests: "the lock is free".
func eventually(t testing.TB, timeout time.Duration, condition string, check func() error) {
	t.Helper()
	if err := waitUntil(timeout, check); err != nil {
		t.Fatalf("want: %s; %v", condition, err)
	}
}

// pause waits for a time that is part of what a test does. A test that waits for a condition uses eventually.
func pause(d time.Duration) { <-time.After(d) }
