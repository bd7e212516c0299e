package engine

import (
	"errors"
	"strings"
	"testing"
)

func TestRestoredNames(t *testing.T) {
	if Blind != Mode(2) {
		t.Errorf("Blind is %d, want 2 as in 0.1.0", Blind)
	}
	if err := Unmarked("data", "stray"); !errors.Is(err, ErrDirectory) || !strings.Contains(err.Error(), "stray") {
		t.Errorf("got %v, want an ErrDirectory that names the file", err)
	}
}
