package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// options holds the command line.
type options struct {
	before    string
	args      []string          // as given
	settings  map[string]string // values of all flags
	workloads []string          // empty means all

	results  string
	rounds   int // 0 means the default of the workload
	rldb     string
	rldbArgs [][]string // one rldb for each
	limits   limits
	repeats  int
	keep     bool

	run                    time.Duration
	size, clients, threads int
	depths                 []int

	keys, members, sizes, connections []int
	tests                             []string
	resident                          []int
	setRate, getRate                  int
	latencyRun                        time.Duration
	durableKeys                       int
	diskDir                           string
	nodes                             []int
	clusterKeys                       int
	forward                           []string
	starts                            int
	olric                             string
	nodeTimeout                       int
	gapPause, gapMost                 time.Duration
	pairs                             []appPair
	groups                            []appGroup
	appsSizes                         []int // empty means those of each group
	appsRun                           time.Duration
}

func parseOptions(args []string, stderr io.Writer) (options, error) {
	o := options{args: args, settings: map[string]string{}}
	fs := flag.NewFlagSet("bench", flag.ContinueOnError)
	fs.SetOutput(stderr)
	quick := fs.Bool("quick", false, "five minutes for every day: strings, and one row for each other data type;"+
		" other flags take precedence")
	small := fs.Bool("small", false,
		"use small numbers everywhere: shows that the benchmark works, but measures little; other flags take precedence")
	generalFlags(fs, &o)
	workloadFlags(fs, &o)
	fs.Usage = func() {
		fmt.Fprint(stderr, "Usage: go run ./bench [flags] [workload ...]\n\nWorkloads (without a name, all run):\n")
		for _, w := range workloads() {
			fmt.Fprintf(stderr, "  %-12s %s (%d rounds)\n", w.name, w.about, w.rounds)
		}
		fmt.Fprintln(stderr, "\nFlags:")
		fs.PrintDefaults()
	}
	if err := fs.Parse(args); err != nil {
		return o, err
	}
	o.workloads = fs.Args()
	if *small {
		preset(fs, smallNumbers)
	}
	if *quick {
		preset(fs, quickNumbers)
		if len(o.workloads) == 0 {
			o.workloads = []string{"strings", "types"}
		}
	}
	fs.VisitAll(func(f *flag.Flag) { o.settings[f.Name] = f.Value.String() })
	if len(o.rldbArgs) == 0 {
		o.rldbArgs = [][]string{nil}
	}
	err := o.check()
	if err != nil {
		fmt.Fprintln(stderr, "bench:", err)
	}
	return o, err
}

func generalFlags(fs *flag.FlagSet, o *options) {
	fs.StringVar(&o.results, "results", "bench/results", "write the JSON files below this `directory`")
	fs.IntVar(&o.rounds, "rounds", 0, "rounds of every workload; 0 means the default of each")
	fs.StringVar(&o.before, "before", "", "measure this `binary` of an earlier version, too")
	fs.StringVar(&o.rldb, "rldb", "", "measure this `binary` instead of building one")
	fs.Var(&value{set: func(s string) error {
		o.rldbArgs = append(o.rldbArgs, strings.Fields(s))
		return nil
	}}, "rldb-args", "more `arguments` for rldb, as in \"--io-threads 2\"; each use of this flag measures one more rldb")
	fs.Float64Var(&o.limits.others, "max-others", 0.10,
		"a run counts as disturbed if other processes use more than this many `cores`")
	fs.Float64Var(&o.limits.steal, "max-steal", 0.04,
		"a run counts as disturbed if more than this many `cores` are stolen")
	fs.IntVar(&o.repeats, "repeats", 2, "repeat a disturbed run at most this often, then leave out the round")
	fs.BoolVar(&o.keep, "keep-disturbed", false, "report disturbed runs with a mark instead of repeating them")
	fs.DurationVar(&o.run, "run", time.Second, "how long each measurement of a rate takes, about")
	fs.IntVar(&o.size, "d", 64, "bytes of a value")
	fs.IntVar(&o.clients, "clients", 50, "connections, where they do not vary")
	fs.IntVar(&o.threads, "threads", 1, "threads of redis-benchmark")
	list(fs, &o.depths, aboveZero, "depths", "1,16,64", "strings, defaults, durable, cluster: pipeline depths (16 elsewhere)")
}

func workloadFlags(fs *flag.FlagSet, o *options) {
	list(fs, &o.keys, aboveZero, "keys", "1,1000,1000000,10000000,50000000", "strings: numbers of keys")
	list(fs, &o.members, aboveZero, "members", "1,1000000", "types, defaults, elements: numbers of members of a collection")
	list(fs, &o.tests, testName, "tests", strings.Join(typeTests, ","),
		"types: tests of redis-benchmark, or whole commands, in which __rand_int__ is replaced by a member's number")
	list(fs, &o.sizes, aboveZero, "sizes", "16,1024,16384", "sizes: bytes of a value")
	list(fs, &o.connections, aboveZero, "connections", "1,100,1000,10000", "connections: numbers of connections")
	list(fs, &o.resident, aboveZero, "resident", "100000,10000000", "latency: numbers of keys")
	fs.IntVar(&o.setRate, "set-rate", 150_000, "latency: SETs per second")
	fs.IntVar(&o.getRate, "get-rate", 10_000, "latency: GETs per second")
	fs.DurationVar(&o.latencyRun, "latency-run", 10*time.Second, "latency: duration of a measurement")
	fs.IntVar(&o.durableKeys, "durable-keys", 10_000_000, "durable: number of keys")
	fs.StringVar(&o.diskDir, "disk", "", "durable, apps: keep the data below this `directory`, on the disk to be"+
		" measured; empty means the system's directory for temporary files")
	list(fs, &o.nodes, aboveZero, "nodes", "3,5,9", "cluster: numbers of nodes, at least 3")
	fs.IntVar(&o.clusterKeys, "cluster-keys", 100_000, "cluster: number of keys")
	fs.StringVar(&o.olric, "olric", "",
		"cluster: also measure this `binary` of olric-server; \"build\" downloads and builds "+olricVersion)
	list(fs, &o.forward, forwardMode, "forward", "no,yes,all", "oneslot: values of the setting forward")
	fs.IntVar(&o.starts, "starts", 6, "oneslot, across: how often the clusters are started; each start has all rounds")
	list(fs, &o.pairs, pairNamed, "pairs", "bitcask", "apps: bitcask or lsm beside an append-only file, memory beside"+
		" no file, cluster (three nodes with bitcask) beside a primary and two replicas with such files")
	list(fs, &o.groups, groupNamed, "groups", strings.Join(groupNames(), ","), "apps: groups of rows")
	list(fs, &o.appsSizes, aboveZero, "apps-sizes", "", "apps: sizes in place of those of each group")
	fs.DurationVar(&o.appsRun, "apps-run", 200*time.Millisecond, "apps: duration of a measurement")
	fs.IntVar(&o.nodeTimeout, "node-timeout", 2000,
		"gap: cluster-node-timeout of the peers, in ms (their default is 15000)")
	fs.DurationVar(&o.gapPause, "gap-pause", 10*time.Second,
		"gap: pause a node for at least this time, and until its keys can be written again")
	fs.DurationVar(&o.gapMost, "gap-most", 90*time.Second, "gap: longest wait until they can")
}

var (
	smallNumbers = map[string]string{
		"rounds": "2", "run": "100ms", "repeats": "1", "keys": "1,10000", "members": "1,1000", "sizes": "16,16384",
		"connections": "1,100", "resident": "10000", "set-rate": "20000", "get-rate": "5000", "latency-run": "1s",
		"durable-keys": "10000", "nodes": "3", "cluster-keys": "10000", "gap-pause": "3s", "gap-most": "30s",
		"starts": "2", "apps-sizes": "100", "apps-run": "20ms",
	}
	quickNumbers = map[string]string{
		"run": "800ms", "keys": "1,1000000,10000000", "depths": "1,16", "members": "100000",
		"tests": "LPUSH,HSET,SADD,ZADD,XADD mystream * field value",
	}
)

// preset sets the flags that were not given.
func preset(fs *flag.FlagSet, values map[string]string) {
	given := map[string]bool{}
	fs.Visit(func(f *flag.Flag) { given[f.Name] = true })
	for name, value := range values {
		if given[name] {
			continue
		}
		if err := fs.Set(name, value); err != nil {
			panic(err) // the table above is wrong
		}
	}
}

// check finds mistakes in the command line.
func (o options) check() error {
	for _, name := range o.workloads {
		if !slices.ContainsFunc(workloads(), func(w workload) bool { return w.name == name }) {
			return fmt.Errorf("no workload is called %q (-h lists them)", name)
		}
	}
	if slices.Contains(o.workloads, "oneslot") && o.before == "" {
		return errors.New("oneslot needs the binary to compare with: -before")
	}
	for name, value := range map[string]int{
		"d": o.size, "clients": o.clients, "threads": o.threads, "run": int(o.run), "set-rate": o.setRate,
		"get-rate": o.getRate, "latency-run": int(o.latencyRun), "durable-keys": o.durableKeys,
		"cluster-keys": o.clusterKeys, "node-timeout": o.nodeTimeout, "gap-pause": int(o.gapPause), "gap-most": int(o.gapMost),
		"apps-run": int(o.appsRun), "starts": o.starts,
	} {
		if value < 1 {
			return fmt.Errorf("-%s takes numbers above 0", name)
		}
	}
	return nil
}

// value is a flag that a function parses.
type value struct {
	text string
	set  func(string) error
}

func (v *value) String() string { return v.text }

func (v *value) Set(text string) error {
	v.text = text
	return v.set(text)
}

// list defines a flag with comma-separated values. If usual is empty, so is the list by default.
func list[T any](fs *flag.FlagSet, all *[]T, parse func(string) (T, error), name, usual, usage string) {
	v := &value{set: func(text string) error {
		*all = nil
		for part := range strings.SplitSeq(text, ",") {
			one, err := parse(part)
			if err != nil {
				return err
			}
			*all = append(*all, one)
		}
		return nil
	}}
	if usual != "" {
		if err := v.Set(usual); err != nil {
			panic(err) // the default is wrong
		}
	}
	fs.Var(v, name, usage)
}

// testName returns the name of a test in capitals, or a whole command as it is.
func testName(s string) (string, error) {
	switch {
	case s == "":
		return "", errors.New("a test has no name")
	case strings.Contains(s, " "):
		return s, nil
	}
	return strings.ToUpper(s), nil
}

func forwardMode(s string) (string, error) {
	if !slices.Contains([]string{"no", "yes", "all"}, s) {
		return "", fmt.Errorf("%q is not no, yes or all", s)
	}
	return s, nil
}

func aboveZero(s string) (int, error) {
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%q is not a number above 0", s)
	}
	return n, nil
}
