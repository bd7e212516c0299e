package test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	root     = "../.."
	patience = 3 * time.Minute
)

var (
	scratch string                                     // a directory for all tests
	unique  = fmt.Sprintf("rldb-test-%d", os.Getpid()) // begins the names of Docker's objects
)

func TestMain(m *testing.M) {
	var err error
	scratch, err = os.MkdirTemp("", "rldb-packaging")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(scratch)
	m.Run()
	if tags, _ := try("docker", "images", "--format", "{{.Repository}}:{{.Tag}}", unique); tags != "" {
		_, _ = try("docker", append([]string{"rmi"}, strings.Fields(tags)...)...)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// try returns the output of a command. The error contains what it has printed.
func try(name string, args ...string) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", cmd, err, &stdout, &stderr)
	}
	return strings.TrimSpace(stdout.String()), err
}

func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := try(name, args...)
	must(t, err)
	return out
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%.3000s", part, text)
		}
	}
}

// eventually waits until check returns nil.
func eventually(t *testing.T, check func() error) {
	t.Helper()
	began, tick := time.Now(), time.Tick(200*time.Millisecond)
	for err := check(); err != nil; err = check() {
		if time.Since(began) > patience {
			t.Fatalf("after %v: %v", patience, err)
		}
		<-tick
	}
}

var buildDist = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv("RLDB_TEST_DIST"); dir != "" {
		return dir, nil
	}
	dir := filepath.Join(scratch, "dist")
	_, err := try("make", "-C", root, "dist", "TARGETS=linux/"+runtime.GOARCH, "DIST="+dir, "IMAGE="+unique)
	return dir, err
})

// released returns the path of the one file of make dist that matches a pattern. ARCH stands for this machine's.
func released(t *testing.T, pattern string) string {
	t.Helper()
	dir, err := buildDist()
	must(t, err)
	files, err := filepath.Glob(filepath.Join(dir, strings.ReplaceAll(pattern, "ARCH", runtime.GOARCH)))
	if len(files) != 1 {
		t.Fatalf("%s matches %q (%v)", pattern, files, err)
	}
	return files[0]
}

var buildHelm = sync.OnceValues(func() (string, error) {
	if helm := os.Getenv("RLDB_TEST_HELM"); helm != "" {
		return helm, nil
	}
	helm := filepath.Join(scratch, "helm")
	_, err := try("go", "build", "-o", helm, "helm.sh/helm/v4/cmd/helm")
	return helm, err
})
