package exact

import (
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
)

// TestSurveysAreAnsweredOffTheLoop keeps a slot locked, so that a look at all slots cannot end. Handle must return.
func TestSurveysAreAnsweredOffTheLoop(t *testing.T) {
	l := startAlone(t, nil)
	if err := catchUpSlot0(l); err != nil {
		t.Fatal(err)
	}
	returned, answered := make(chan struct{}), make(chan error, 1)
	s := l.slot(0)
	s.mu.Lock()
	go func() {
		survey := appendFixed([]byte{kindSurvey, version, byte(on), 1}, 0, 0)
		l.Handle(ring.ID{2}, survey, func(_ []byte, err error) { answered <- err })
		close(returned)
	}()
	select {
	case <-returned:
	case <-time.After(20 * time.Second):
		t.Error("Handle goes through the slots itself")
	}
	s.mu.Unlock()
	if err := <-answered; err != nil {
		t.Error(err)
	}
}
