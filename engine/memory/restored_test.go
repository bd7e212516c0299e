package memory

import (
	"errors"
	"testing"

	"github.com/rldb/rldb/engine"
)

func TestRestoredNames(t *testing.T) {
	if !errors.Is(engine.ErrBusy, ErrBusy) {
		t.Error("ErrBusy does not match the error that the engine returns")
	}
}
