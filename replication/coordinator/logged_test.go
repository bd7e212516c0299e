package coordinator

import "testing"

// busyError is an error of the log that is no exact.Error, like that for a busy slot.
type busyError struct{}

func (busyError) Error() string   { return "TRYAGAIN slot 7 is busy; nothing was applied" }
func (e busyError) Reply() string { return e.Error() }

// TestErrorsOfTheLogKeepTheirText checks what lets a client's node recognise the errors of the sequencer.
func TestErrorsOfTheLogKeepTheirText(t *testing.T) {
	err := new(Coordinator).fromLog(busyError{})
	if e, ok := err.(*Error); !ok || e.Text != (busyError{}).Reply() {
		t.Errorf("the error is %#v", err)
	}
}
