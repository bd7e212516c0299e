package integration

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	perSequence = 250
	mostReports = 6 // of mismatches in one family
)

// TestDifferential sends the same commands to redis-server and rldb, and compares the replies byte for byte, with the
// exceptions in differences_test.go. Each family of commands has a subtest for each engine.
func TestDifferential(t *testing.T) { forEachEngine(t, allEngines, testDifferential) }

func testDifferential(t *testing.T, engine string) {
	p := startPair(t, nodeOptions{engine: engine})
	families := p.families(t)
	total := commandsWanted(t, engine)
	for _, f := range families {
		if !f.evicts || engine != "lsm" {
			t.Run(f.name, func(t *testing.T) { p.play(t, f, commandsOf(f, families, total)) })
		}
	}
	t.Run("regressions", func(t *testing.T) { p.playUnits(t, regressions()) })
	t.Run("arity", p.testArity)
	t.Run("unknown", p.testUnknown)
	t.Run("commandtable", p.testCommandTable)
	t.Run("protocol", p.testProtocol)
}

// commandsOf returns the share of one of some families in a number of commands, rounded up, and at least one sequence.
func commandsOf(f family, families []family, total int) int {
	shares := 0
	for _, f := range families {
		shares += f.share
	}
	return max(perSequence, total*f.share/shares+1)
}

// TestDifferentialAuth compares two servers with a password.
func TestDifferentialAuth(t *testing.T) {
	const password = "pass word\x01"
	p := startPair(t, nodeOptions{requirepass: password})
	p.auth = password
	p.testAuth(t)
}

// startPair starts redis-server and rldb with the same options.
func startPair(t *testing.T, o nodeOptions) *pair {
	t.Helper()
	return startPairWith(t, "redis-server", o)
}

// startPairWith starts a program that takes the flags of redis-server, and rldb.
func startPairWith(t *testing.T, program string, o nodeOptions) *pair {
	t.Helper()
	sub := startNode(t, o)
	o.binary = program
	ref := startRedis(t, o)
	timeout := 15 * time.Second
	if soak() { // the machine may be busy, or suspended for a while
		timeout = 5 * time.Minute
	}
	return &pair{redisAddr: ref.addr, rldbAddr: sub.addr, node: sub, how: newComparisons(), timeout: timeout}
}

// commandsWanted returns the number of commands for all families together.
func commandsWanted(t *testing.T, engine string) int {
	byDefault := 30_000
	switch {
	case soak():
		byDefault = 300_000
	case engine != "memory": // the commands are the same: only what they store could differ
		byDefault = 4000
	}
	return int(envNumber(t, "RLDB_COMMANDS", uint64(byDefault)))
}

func envNumber(t *testing.T, name string, byDefault uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return byDefault
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s=%s: want a number", name, text)
	}
	return n
}

// play runs sequences of one family until enough commands are sent. It reports each kind of mismatch once.
func (p *pair) play(t *testing.T, f family, commands int) {
	seed := envNumber(t, "RLDB_SEED", 1)
	first := uint64(0)
	if os.Getenv("RLDB_SEQUENCE") != "" {
		first, commands = envNumber(t, "RLDB_SEQUENCE", 0), 1
	}
	length := f.length
	if length == 0 {
		length = perSequence
	}
	seen := map[string]bool{}
	sent := 0
	for sequence := first; sent < commands && len(seen) < mostReports; sequence++ {
		if p.members != nil {
			p.chooseMembers(f, sequence)
		}
		g := newGen(seed, sequence)
		units := f.sequence(g, length)
		sent += len(flatten(units))
		m, err := p.run(f, flatten(units), g.proto, seed)
		if err != nil {
			t.Fatalf("sequence %d: %v", sequence, err)
		}
		if m != nil && !seen[m.signature()] {
			seen[m.signature()] = true
			p.report(t, f, units, m, g.proto, seed, sequence)
		}
		if p.node != nil && p.node.exited() {
			t.Fatal("rldb has exited")
		}
	}
	t.Logf("%d commands", sent)
}

// playUnits runs units that were not generated from a seed. It reports the first mismatch of each command, and goes
// on after the unit with a mismatch.
func (p *pair) playUnits(t *testing.T, units []unit) {
	t.Helper()
	seen := map[string]bool{}
	for len(units) > 0 && len(seen) < mostReports {
		m, err := p.run(family{}, flatten(units), 2, 1)
		if err != nil {
			t.Fatal(err)
		}
		if m == nil {
			return
		}
		failing := cutAfter(units, m.at)
		if !seen[m.signature()] {
			seen[m.signature()] = true
			p.report(t, family{}, failing[len(failing)-1:], m, 2, 1, 0)
		}
		units = units[len(failing):]
	}
}

// report finds the few commands that cause a mismatch, and prints them.
func (p *pair) report(t *testing.T, f family, units []unit, m *mismatch, proto int, seed, sequence uint64) {
	t.Helper()
	short, best := p.shrink(f, units, m, proto, seed)
	var b strings.Builder
	fmt.Fprintf(&b, "RESP%d, seed %d, sequence %d, step %d\n", proto, seed, sequence, m.at)
	if p.members != nil {
		fmt.Fprintf(&b, "conn 0 is at %s, conn 1 at %s\n", p.rldbAddr, p.secondAddr)
	}
	fmt.Fprintf(&b, "to repeat it: RLDB_SEED=%d RLDB_SEQUENCE=%d go test ./integration -run '%s'\n", seed, sequence,
		t.Name())
	steps := flatten(short)
	if skip := len(steps) - 40; skip > 0 {
		fmt.Fprintf(&b, "  … %d steps before\n", skip)
		steps = steps[skip:]
	}
	for _, s := range steps {
		fmt.Fprintf(&b, "  %v\n", s)
	}
	fmt.Fprintf(&b, "%s\n  redis: %.1500q\n  rldb:  %.1500q", best.why, best.want.raw, best.got.raw)
	t.Error(b.String())
}
