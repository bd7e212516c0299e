package task

import (
	"context"
	"slices"
	"testing"
	"time"
)

func TestCalls(t *testing.T) {
	alsoInline(t, func(t *testing.T, r Tasks) {
		c := NewCalls[int](r)
		if _, ok := c.Ready(); ok || c.Open() != 0 {
			t.Fatal("there is a result without a call")
		}
		endsAt := func(second int) {
			c.Start(func(done func(int)) {
				r.After(time.Duration(second)*time.Second-r.Now(), func() { done(second) })
			})
		}
		c.Start(func(done func(int)) { done(0) }) // within the call
		for _, second := range []int{3, 1, 2} {
			endsAt(second)
		}
		var got []int
		for c.Open() > 0 {
			second := c.Next()
			got = append(got, second)
			if r.Now() != time.Duration(second)*time.Second {
				t.Errorf("result %d arrived after %v", second, r.Now())
			}
			if second == 1 {
				endsAt(4)
			}
		}
		if !slices.Equal(got, []int{0, 1, 2, 3, 4}) {
			t.Errorf("results %v", got)
		}
	})
}

// TestCallsRest checks that each result is taken once, one at a time, by the task or after it, and
// that the end is reported once.
func TestCallsRest(t *testing.T) {
	alsoInline(t, func(t *testing.T, r Tasks) {
		c := NewCalls[int](r)
		endsAt := func(second int) {
			c.Start(func(done func(int)) {
				r.After(time.Duration(second)*time.Second-r.Now(), func() { done(second) })
			})
		}
		c.Start(func(done func(int)) { done(0) })
		for _, second := range []int{1, 2, 3, 3, 3} {
			endsAt(second)
		}
		got := []int{c.Next(), c.Next()}
		busy, ended := false, r.NewSignal()
		c.Rest(func(second int) {
			if busy {
				t.Error("two results at a time")
			}
			busy = true
			got = append(got, second)
			if second == 2 {
				endsAt(4)
				c.Start(func(done func(int)) { done(5) })
			}
			busy = false
		}, ended.Set)
		if !ended.Wait(context.Background(), -1) || r.Now() != 4*time.Second {
			t.Errorf("ended after %v", r.Now())
		}
		if !slices.Equal(got, []int{0, 1, 2, 5, 3, 3, 3, 4}) {
			t.Errorf("results %v", got)
		}
		none := NewCalls[int](r)
		none.Rest(nil, ended.Set)
		if !ended.Wait(context.Background(), 0) {
			t.Error("the end of no calls is not reported")
		}
	})
}
