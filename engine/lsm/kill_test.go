package lsm

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// childEnv makes the test binary write to an engine until it is killed. Its value is "fsync dir".
const childEnv = "RLDB_LSM_WRITE"

func TestMain(m *testing.M) {
	if args := os.Getenv(childEnv); args != "" {
		fsync, dir, _ := strings.Cut(args, " ")
		if err := writeForever(engine.Fsync(fsync), dir, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
	os.Exit(m.Run())
}

const (
	killWriters = 8
	killKeys    = 100 // for each writer, which overwrites them in turn
)

// killKey returns the key with a number. Each slot has one, in one of two spaces.
func killKey(n int) engine.Key {
	return enginetest.Place{Slot: uint16(n), Space: uint8(n % 2 * 3)}.Key(fmt.Sprint(n))
}

// writeForever starts some writers, each of which sets its keys to rising numbers. It prints each write that
// Await has reported as durable.
func writeForever(fsync engine.Fsync, dir string, out io.Writer) error {
	o := small(dir)
	o.Fsync = fsync
	e, err := Open(o)
	if err != nil {
		return err
	}
	ended := make(chan error)
	for w := range killWriters {
		go func() {
			for n := 1; ; n++ {
				key := w*killKeys + n%killKeys
				if err := putKey(e, killKey(key), fmt.Sprint(n)); err != nil {
					ended <- err
					return
				}
				// Each line is one write(2), so lines do not mix.
				if _, err := fmt.Fprintln(out, key, n); err != nil {
					ended <- err
					return
				}
			}
		}()
	}
	return <-ended
}

// TestKill kills a process that writes, at any time. No acknowledged write may be lost, whatever the fsync
// setting is.
func TestKill(t *testing.T) {
	rounds := 2
	if os.Getenv("RLDB_SOAK") != "" {
		rounds = 30
	}
	for _, fsync := range []engine.Fsync{engine.FsyncAlways, engine.FsyncEverySec, engine.FsyncNo} {
		t.Run(string(fsync), func(t *testing.T) {
			dir := t.TempDir()
			acked, total := map[int]int{}, 0
			for round := range rounds {
				total += killOne(t, fsync, dir, acked, 1+rand.IntN(4000))
				if lost := lostKeys(t, dir, acked, round); lost > 0 {
					t.Fatalf("round %d: %d of %d acknowledged keys are lost", round, lost, len(acked))
				}
			}
			t.Logf("%d writes acknowledged in %d processes, none lost", total, rounds)
		})
	}
}

// killOne starts a process, and kills it after a number of acknowledged writes. It stores the last one of
// each key in acked.
func killOne(t *testing.T, fsync engine.Fsync, dir string, acked map[int]int, after int) (n int) {
	t.Helper()
	clear(acked)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), childEnv+"="+string(fsync)+" "+dir)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var key, value int
		if _, err := fmt.Sscan(lines.Text(), &key, &value); err != nil {
			break // an incomplete line
		}
		acked[key] = max(acked[key], value)
		n++
		if n == after {
			must(t, cmd.Process.Kill())
		}
	}
	if err := cmd.Wait(); n < after {
		t.Fatalf("the process ended after %d of %d writes: %v", n, after, err)
	}
	return n
}

// lostKeys opens the engine again, and returns the number of keys whose value is older than the acknowledged
// one. It removes all keys.
func lostKeys(t *testing.T, dir string, acked map[int]int, round int) (lost int) {
	t.Helper()
	e := opened(t, small(dir))
	if e.Clean() {
		t.Error("Clean is true after a kill -9")
	}
	for key, want := range acked {
		s, err := getKey(e, killKey(key))
		must(t, err)
		got := 0
		if s != "" {
			_, err = fmt.Sscan(s, &got)
			must(t, err)
		}
		if got < want {
			t.Logf("round %d: key %d is %d, but %d was acknowledged", round, key, got, want)
			lost++
		}
	}
	for key := range killWriters * killKeys {
		k := killKey(key)
		must(t, e.Drop(k.Slot, k.Space))
	}
	must(t, e.Close())
	return lost
}
