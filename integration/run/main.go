// Command run runs the integration tests as CI does. It runs each test that failed a second time, by itself, because
// real processes on a busy machine sometimes miss a timeout. A test that then passes is reported as flaky, and does not
// fail the run. A data race, a panic or a lost write fails the run at once, because no load explains them.
//
//	go run ./integration/run [flags of go test]
//
// All output is in integration.log.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "integration tests:", err)
		os.Exit(1)
	}
}

// run writes all output to the log, and the results of top-level tests to standard output.
func run(args []string) error {
	log, err := os.Create("integration.log")
	if err != nil {
		return err
	}
	defer log.Close()
	flaky, err := runTwice(func(more ...string) (*report, error) {
		return goTest(log, append(args, more...))
	})
	for _, name := range flaky {
		fmt.Fprintln(io.MultiWriter(os.Stdout, log), "FLAKY:", name)
	}
	return err
}

// goTest runs the tests once. The report has the failed tests; an error means that it could not run them.
func goTest(log io.Writer, args []string) (*report, error) {
	flags, env := []string{"test", "-json", "-vet=off", "-timeout=60m", "-parallel=3"}, os.Environ()
	// The nodes have the race detector anyway. In the clients it finds only bugs of the tests, and makes them slower.
	if os.Getenv("RLDB_SOAK") != "" {
		flags, env = append(flags, "-race"), append(env, "CGO_ENABLED=1")
	}
	cmd := exec.Command("go", slices.Concat(flags, []string{"./integration"}, args)...)
	cmd.Env, cmd.Stderr = env, io.MultiWriter(os.Stderr, log)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	r, err := readReport(out, log, os.Stdout)
	if _, failed := errors.AsType[*exec.ExitError](cmd.Wait()); failed {
		r.failed = true
	}
	return r, err
}
