package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// bench is one run: its options, its files and its results.
type bench struct {
	opt    options
	root   string // directory of the module
	dir    string // temporary directory, removed at the end
	rldb   string // path of the binary
	olric  string // path of Olric's server, or "" if it is left out
	out    io.Writer
	log    io.Writer
	report report
}

func main() {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	cancel()
	os.Exit(code)
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	opt, err := parseOptions(args, stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		return 2
	}
	b := &bench{opt: opt, out: stdout, log: stderr}
	if err := b.prepare(ctx); err != nil {
		fmt.Fprintln(stderr, "bench:", err)
		return 1
	}
	defer os.RemoveAll(b.dir)
	if err := b.measure(ctx); err != nil {
		fmt.Fprintln(stderr, "bench:", err)
		return 1
	}
	return 0
}

// prepare finds the tools, builds rldb and records the facts about the machine.
func (b *bench) prepare(ctx context.Context) error {
	if runtime.GOOS != "linux" {
		return errors.New("it reads /proc: run it on Linux")
	}
	var missing []string
	for _, name := range []string{"redis-server", "redis-benchmark", "redis-cli", "go"} {
		if _, err := exec.LookPath(name); err != nil {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("it needs %s in the PATH (Debian: apt-get install redis-server redis-tools;"+
			" Go: https://go.dev/dl)", strings.Join(missing, ", "))
	}
	var err error
	b.root, err = output(ctx, ".", "go", "list", "-m", "-f", "{{.Dir}}")
	if err != nil {
		return err
	}
	b.dir, err = os.MkdirTemp("", "rldb-bench-")
	if err != nil {
		return err
	}
	if err := b.build(ctx); err != nil {
		os.RemoveAll(b.dir)
		return err
	}
	b.report = report{
		Started: time.Now().UTC(), Arguments: b.opt.args, Settings: b.opt.settings,
		Machine: machineFacts(ctx, b.rldb),
	}
	return nil
}

// build builds the servers that are to be measured, as static binaries.
func (b *bench) build(ctx context.Context) (err error) {
	b.rldb = b.opt.rldb
	if b.rldb == "" {
		b.rldb = filepath.Join(b.dir, "rldb")
		b.logf("building rldb")
		if _, err := output(ctx, b.root, "env", "CGO_ENABLED=0", "go", "build", "-buildvcs=auto", "-o", b.rldb, "."); err != nil {
			return err
		}
	}
	b.olric = b.opt.olric
	if b.olric == "build" {
		b.olric, err = b.buildOlric(ctx)
	}
	return err
}

// measure runs the chosen workloads. It writes the results of each one at once, so that an
// interruption loses nothing.
func (b *bench) measure(ctx context.Context) error {
	file := filepath.Join(b.opt.results, b.report.Started.Format("20060102T150405Z")+".json")
	if !filepath.IsAbs(file) {
		file = filepath.Join(b.root, file)
	}
	command := strings.Join(append([]string{"go run ./bench"}, b.opt.args...), " ")
	fmt.Fprintf(b.out, "`%s`\n\n%s\n\n%s\n", command, b.report.Machine, legend)
	var failed []error
	for _, w := range workloads() {
		if len(b.opt.workloads) > 0 && !slices.Contains(b.opt.workloads, w.name) {
			continue
		}
		if err := b.measureOne(ctx, w); err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", w.name, err))
		}
		b.report.Finished = time.Now().UTC()
		if err := b.report.write(file); err != nil {
			return err
		}
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
	}
	if n := len(b.report.Discarded); n > 0 {
		b.logf("%d disturbed runs were discarded", n)
	}
	b.logf("written to %s", file)
	return errors.Join(failed...)
}

// measureOne runs a workload and prints its table. If a stage fails, the others still run.
func (b *bench) measureOne(ctx context.Context, w workload) error {
	began := time.Now()
	var rows []*row
	var notes []string
	var failed []error
	for _, st := range w.stages(b) {
		rounds, why := st.fit(kilobytes(readAll("/proc/meminfo"), "MemAvailable"), cmp.Or(b.opt.rounds, w.rounds))
		if why != "" {
			notes = append(notes, why)
			b.logf("%s", why)
		}
		some, err := st.run(ctx, b, rounds)
		if err != nil {
			failed, notes = append(failed, err), append(notes, st.name+": not complete")
			b.logf("failed: %v", err)
		}
		for _, r := range some {
			r.Pair, r.Group = st.pair, st.group
			if len(r.Failed) > 0 {
				failed = append(failed, fmt.Errorf("%s: %s failed", r.Name, strings.Join(r.Failed, " and ")))
			}
		}
		rows = append(rows, some...)
		if st.summary {
			notes = append(notes, summarize(st.name, some)...)
		}
		if st.notes != nil {
			notes = append(notes, st.notes(some, rounds)...)
		}
		if ctx.Err() != nil {
			break
		}
	}
	for _, r := range rows {
		r.Workload = w.name
	}
	its := means(rows)
	b.report.Rows, b.report.Means = append(b.report.Rows, rows...), append(b.report.Means, its...)
	b.logf("%s took %v", w.name, time.Since(began).Round(time.Second))
	fmt.Fprintf(b.out, "\n`%s`: %s.\n\n%s%s", w.name, w.about, markdown(rows, notes), meansText(its))
	return errors.Join(failed...)
}

// logf prints progress, apart from the tables.
func (b *bench) logf(format string, args ...any) {
	fmt.Fprintf(b.log, "# "+format+"\n", args...)
}
