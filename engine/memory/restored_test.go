package memory

import (
	"testing"

	"github.com/rldb/rldb/engine"
)

func TestRestoredNames(t *testing.T) {
	if ErrBusy != engine.ErrBusy {
		t.Error("ErrBusy does not match the error that the engine returns")
	}
}
