package task

import (
	"context"
	"sync"
	"time"
)

const (
	// DefaultRate is the rate of a Limiter that was given none, in bytes a second.
	DefaultRate = 32 << 20

	// limiterStep is how far the takers may be ahead of the rate, and how often a waiting one looks at the rate again.
	limiterStep = time.Second / 10
)

// Limiter bounds how many bytes several tasks move in a second. A nil Limiter has no bound.
type Limiter struct {
	tasks Tasks

	mu    sync.Mutex // guards the fields below
	rate  int64
	taken float64       // all bytes that were asked for
	paid  float64       // those of them that the rate has allowed
	at    time.Duration // when paid was computed
}

// NewLimiter returns a limiter: see SetRate.
func NewLimiter(t Tasks, rate int64) *Limiter {
	l := &Limiter{tasks: t}
	l.SetRate(rate)
	return l
}

// SetRate sets the bytes a second, also for the tasks that wait. A rate of 0 means DefaultRate.
func (l *Limiter) SetRate(rate int64) {
	if rate <= 0 {
		rate = DefaultRate
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.advance()
	l.rate = rate
}

// Burst returns the bytes of a tenth of a second, or most if that is less.
func (l *Limiter) Burst(most int) int {
	if l == nil {
		return most
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return int(min(l.rate/int64(time.Second/limiterStep), int64(most)))
}

// Take waits until the bytes of all earlier calls are within the rate, and counts n more. It returns the error of ctx.
func (l *Limiter) Take(ctx context.Context, n int) error {
	return l.TakeUnless(ctx, n, func() bool { return false })
}

// TakeUnless is like Take, but stops waiting when urgent reports true, which it asks every tenth of a second. The bytes
// are not counted if they are urgent from the start, so that they delay nobody afterwards.
func (l *Limiter) TakeUnless(ctx context.Context, n int, urgent func() bool) error {
	if l == nil || urgent() {
		return ctx.Err()
	}
	earlier := l.count(n)
	for {
		wait := l.delay(earlier)
		if wait <= 0 {
			return ctx.Err()
		}
		err := Pause(ctx, l.tasks, wait)
		if err != nil || urgent() {
			return err
		}
	}
}

// count counts n bytes, and returns the sum of the earlier ones.
func (l *Limiter) count(n int) float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.advance()
	earlier := l.taken
	l.taken += float64(n)
	return earlier
}

// delay returns how long to wait for a sum of bytes, but at most limiterStep.
func (l *Limiter) delay(sum float64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.advance()
	seconds := min((sum-l.paid)/float64(l.rate), 2*limiterStep.Seconds())
	return time.Duration(max(seconds, 0)*float64(time.Second)) - limiterStep
}

// advance brings paid up to date. The caller must hold mu.
func (l *Limiter) advance() {
	now := l.tasks.Now()
	l.paid = min(l.taken, l.paid+(now-l.at).Seconds()*float64(l.rate))
	l.at = now
}
