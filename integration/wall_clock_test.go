package integration

import (
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"
)

// This file lets a test set the wall clock of one rldb process.
//
// Go programs on Linux read the time through a function of the kernel, whose address is in a variable of package
// runtime. For these tests package main gets two more files, which put a function of their own there: it adds a
// number of seconds from a file to the wall clock. So every reading of the wall clock is shifted, and the product
// contains nothing for it. Timers and durations use the monotonic clock, which stays as it is, as when somebody sets
// the clock of a machine.
//
// The two files are in testdata/clock. Go's -overlay adds them for this one build.

// clockShiftVariable names the file with the seconds in the environment of the process.
const clockShiftVariable = "CLOCK_SHIFT_FILE"

// clockBinary is the binary whose wall clock can be set, built once.
var clockBinary = sync.OnceValues(func() (string, error) {
	replace := map[string]string{}
	for _, name := range []string{"shift.go", "shift_amd64.s"} {
		source, err := filepath.Abs(filepath.Join("testdata", "clock", name))
		if err != nil {
			return "", err
		}
		target, err := filepath.Abs(filepath.Join("..", "clock_"+name))
		if err != nil {
			return "", err
		}
		replace[target] = source
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(buildDir(), 0o755); err != nil {
		return "", err
	}
	overlay := filepath.Join(buildDir(), "overlay.json")
	if err := os.WriteFile(overlay, text, 0o644); err != nil {
		return "", err
	}
	return build("rldb-clock", ".", "-overlay", overlay)
})

// clockBinaryPath is the path of clockBinary, or of the binary that RLDB_SUBJECT names.
func clockBinaryPath(t testing.TB) string {
	t.Helper()
	if path := os.Getenv("RLDB_SUBJECT"); path != "" {
		return findProgram(t, path)
	}
	if runtime.GOARCH != "amd64" {
		t.Skip("NOT TESTED: the wall clock of a process can be set on amd64 only, see testdata/clock")
	}
	path, err := clockBinary()
	must(t, err)
	return path
}

// wallClock is the wall clock of one process: that of the machine, shifted by whole seconds.
type wallClock struct {
	t    testing.TB
	file string
}

// newWallClock makes a clock that is right.
func newWallClock(t testing.TB) *wallClock {
	t.Helper()
	w := &wallClock{t, filepath.Join(t.TempDir(), "shift")}
	w.set(0)
	return w
}

// set makes the clock ahead of the machine's by d, or behind it if d is negative. Any goroutine may call it.
func (w *wallClock) set(d time.Duration) {
	f, err := os.OpenFile(w.file, os.O_WRONLY|os.O_CREATE, 0o644)
	if err == nil {
		_, err = f.WriteAt(binary.NativeEndian.AppendUint64(nil, uint64(int64(d/time.Second))), 0)
		f.Close()
	}
	if err != nil {
		w.t.Errorf("setting a wall clock: %v", err)
	}
}

// env is the variable for the environment of the process.
func (w *wallClock) env() string { return clockShiftVariable + "=" + w.file }

// setAgainAndAgain sets the clock to next(0), next(1) and so on, one every interval, until the returned function is
// called.
func (w *wallClock) setAgainAndAgain(interval time.Duration, next func(i int) time.Duration) (stop func()) {
	quit, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for i := 0; ; i++ {
			w.set(next(i))
			select {
			case <-tick.C:
			case <-quit:
				return
			}
		}
	}()
	return func() {
		close(quit)
		<-ended
	}
}
