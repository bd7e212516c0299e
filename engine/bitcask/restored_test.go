package bitcask

import (
	"testing"

	"github.com/rldb/rldb/engine"
)

func TestRestoredNames(t *testing.T) {
	e, err := Open(Options{Dir: t.TempDir(), Fsync: No})
	must(t, err)
	defer e.Close()
	for want, f := range map[string]Fsync{"always": Always, "everysec": EverySec, "no": No} {
		must(t, e.SetFsync(f))
		if got := e.Fsync(); string(got) != want {
			t.Errorf("Fsync is %q, want %q", got, want)
		}
	}
	if ErrBusy != engine.ErrBusy {
		t.Error("ErrBusy does not match the error that the engine returns")
	}
}
