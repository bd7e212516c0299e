package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// buildDir is where this run's binaries are built.
func buildDir() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("rldb-integration-%d", os.Getpid()))
}

// verifyDigests makes a node with the race detector compare its stored digests with its entries all the time.
const verifyDigests = "-ldflags=-w -X github.com/rldb/rldb/replication/replica.verifyDigests=yes"

// The binaries under test, each built once: one with the race detector, and the static one that is shipped.
var (
	raceBinary  = sync.OnceValues(func() (string, error) { return build("rldb-race", ".", "-race", verifyDigests) })
	plainBinary = sync.OnceValues(func() (string, error) { return build("rldb", ".") })
)

// build compiles a package of this module, and returns the path of the binary.
func build(name, pkg string, flags ...string) (string, error) {
	if err := os.MkdirAll(buildDir(), 0o755); err != nil {
		return "", err
	}
	out := filepath.Join(buildDir(), name)
	cmd := exec.Command("go", slices.Concat([]string{"build", "-o", out}, flags, []string{pkg})...)
	cgo := "CGO_ENABLED=0"
	if slices.Contains(flags, "-race") {
		cgo = "CGO_ENABLED=1"
	}
	cmd.Dir, cmd.Env = "..", append(os.Environ(), cgo)
	text, err := cmd.CombinedOutput()
	if err == nil {
		return out, nil
	}
	if strings.Contains(string(text), "requires cgo") || strings.Contains(string(text), "C compiler") {
		return "", fmt.Errorf("without a C compiler (apt-get install gcc libc6-dev), set RLDB_RACE=0\n%s", text)
	}
	return "", fmt.Errorf("go build: %w\n%s", err, text)
}

// nodeBinary is the path of the binary under test: the one that RLDB_SUBJECT names, else one built from this
// checkout. That one has the race detector, except with noRace or RLDB_RACE=0.
func nodeBinary(t testing.TB, noRace bool) string {
	t.Helper()
	if path := os.Getenv("RLDB_SUBJECT"); path != "" {
		return findProgram(t, path)
	}
	binary := raceBinary
	if noRace || os.Getenv("RLDB_RACE") == "0" {
		binary = plainBinary
	}
	path, err := binary()
	must(t, err)
	return path
}

// testingRedis reports whether RLDB_SUBJECT names a redis-server, so that the tests themselves are tested: it must
// pass them.
func testingRedis() bool {
	return strings.HasPrefix(filepath.Base(os.Getenv("RLDB_SUBJECT")), "redis-server")
}

// findProgram returns the path of a program, and says what to install if there is none.
func findProgram(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("%s is not installed: the tests need Redis 7.0 (Debian: apt-get install redis-server redis-tools)",
			name)
	}
	return path
}
