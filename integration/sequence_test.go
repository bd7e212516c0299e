package integration

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// client is the two connections that a sequence uses at one server.
type client [2]*conn

// step is one command, which both servers get.
type step struct {
	on     int      // the connection: 0 or 1
	args   []string // the command
	raw    []byte   // sent instead of args, for inline commands
	how    compare  // nil: what differences_test.go says
	check  check    // runs instead of sending args, which only name it
	blocks []string // the command that check sends, if it may block
}

// check compares the servers in another way than with one command and its reply. It returns the difference, or "".
type check func(ref, sub client) string

// unit is steps that belong together: shrink leaves out all or none of them.
type unit []step

func (s step) String() string {
	text := fmt.Sprintf("%.800s", fmt.Sprintf("%.300q", s.args))
	switch {
	case s.raw != nil:
		text = fmt.Sprintf("raw %.300q", s.raw)
	case s.check != nil:
		text = "check " + strings.Join(s.args, " ")
	}
	return fmt.Sprintf("conn %d: %s", s.on, text)
}

// bytes appends what is sent.
func (s step) bytes(b []byte) []byte {
	if s.raw != nil {
		return append(b, s.raw...)
	}
	return appendCommand(b, s.args...)
}

// cmd makes a step of a command on the first connection.
func cmd(args ...string) step { return step{args: args} }

// one makes a unit of one command.
func one(args ...string) unit { return unit{cmd(args...)} }

// gen generates sequences from random numbers that depend on the seed.
type gen struct {
	*rand.Rand
	serial  int  // for names and times that must be used once only
	proto   int  // 2 or 3
	mixed   bool // the same keys hold values of all types
	lasts   bool // no value expires at once
	pages   bool // most keys and elements are those of large collections
	cluster bool // the commands go to a cluster: see forCluster
}

func newGen(seed, sequence uint64) *gen {
	return &gen{Rand: rand.New(rand.NewPCG(seed, sequence)), proto: 2 + int(sequence%2)}
}

// oneIn returns true once in n times.
func (g *gen) oneIn(n int) bool { return g.IntN(n) == 0 }

func pick[T any](g *gen, from ...T) T { return from[g.IntN(len(from))] }

// choice makes a unit. The weight says how often it is chosen, compared with others.
type choice struct {
	weight int
	make   func(*gen) unit
}

func choose(g *gen, from []choice) unit {
	sum := 0
	for _, c := range from {
		sum += c.weight
	}
	n := g.IntN(sum)
	for _, c := range from {
		n -= c.weight
		if n < 0 {
			return c.make(g)
		}
	}
	panic("unreachable")
}

// family makes commands of one kind.
type family struct {
	name    string
	share   int // of all commands, compared with other families
	choices []choice
	length  int  // commands in a sequence; 0: 250
	mixed   bool // see gen
	lasts   bool // see gen
	pages   bool // see gen
	exact   bool // it sets no expiry relative to now, so that EXPIRETIME must be equal
	evicts  bool // it needs an engine that can evict keys
	roams   bool // now and then it goes on with the other connection
	cluster bool // see gen
	setup   []unit
	after   []unit
}

// sequence generates units with at least so many commands.
func (f family) sequence(g *gen, commands int) []unit {
	g.mixed, g.lasts, g.pages = f.mixed, f.lasts, f.pages
	g.cluster = f.cluster
	if g.pages {
		g.serial = 600 // after the entries of pageSetup
	}
	units := append([]unit(nil), f.setup...)
	for n, on := 0, 0; n < commands; {
		u := choose(g, f.choices)
		if len(u) == 1 && u[0].check == nil && u[0].raw == nil && g.oneIn(40) {
			u = unit{mangle(g, u[0])}
		}
		if g.cluster {
			u = forCluster(u)
		}
		if f.roams && g.oneIn(10) {
			on = 1 - on
		}
		for i := 0; on == 1 && i < len(u); i++ {
			u[i].on = 1 - u[i].on
		}
		units = append(units, u)
		n += len(u)
	}
	return append(units, f.after...)
}

// mangle changes the case of words, removes the last argument or adds one.
func mangle(g *gen, s step) step {
	args := append([]string(nil), s.args...)
	switch g.IntN(4) {
	case 0:
		args[0] = randomCase(g, args[0])
	case 1:
		if len(args) > 1 {
			args = args[:len(args)-1]
		}
	case 2:
		if longer()[strings.ToLower(args[0])] == "" {
			args = append(args, pick(g, "", "x", "1", "NX", "GET", "LEN", "BIT", "\x00"))
		}
	case 3:
		i := g.IntN(len(args))
		if isWord(args[i]) {
			args[i] = randomCase(g, args[i])
		}
	}
	s.args = args
	return s
}

func isWord(s string) bool {
	return s != "" && strings.Trim(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

func randomCase(g *gen, s string) string {
	b := []byte(s)
	for i := range b {
		if g.oneIn(2) && b[i] >= 'A' && b[i] <= 'Z' {
			b[i] += 'a' - 'A'
		}
	}
	return string(b)
}
