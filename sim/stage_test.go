package sim

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/exact"
)

// stage is a simulated cluster with logs, on which a test gives commands and checks their replies.
type stage struct {
	*player
	t *testing.T
}

// layout describes the cluster of a stage. R and W are majorities unless they are set.
type layout struct {
	nodes, n, r, w int
	sloppy         bool
	older          int // see Options.Older
}

// onStage plays a script. Afterwards the faults end, and the cluster must come to rest.
func onStage(t *testing.T, l layout, play func(stage)) {
	t.Helper()
	script := func(p *player) {
		s := stage{p, t}
		s.must(&operation{verb: swap, keys: []string{"first"}, values: []string{"v"}}, s.ownersOf("first")[0])
		s.wait(time.Second) // now all nodes use the logs
		play(s)
	}
	o := OptionsOfASchedule(0, l.n, Schedule{script: script}, l.sloppy, false)
	o.Nodes, o.Older = l.nodes, l.older
	if l.r != 0 {
		o.R, o.W = l.r, l.w
	}
	o.Repeat = fmt.Sprintf("go test ./sim -v -run '%s' -seed 0", t.Name())
	if *oneSeed >= 0 {
		o.Trace = os.Stdout
	}
	if r := Run(o); len(r.Faults) > 0 {
		report(t, &o, &r)
	}
}

func (s stage) wait(d time.Duration) { s.w.run(s.w.now + d) }

// cutOff separates some nodes from all others, and waits until everybody has noticed.
func (s stage) cutOff(nodes ...*node) {
	clear(s.side)
	for _, n := range nodes {
		s.side[n.number] = true
	}
	s.split()
	s.wait(time.Second)
}

// reunite ends the faults of the network, and waits until all copies are equal.
func (s stage) reunite() {
	s.heal()
	s.settle()
}

// strangers returns the nodes that do not own a key.
func (s stage) strangers(key string) []*node {
	owners := s.ownersOf(key)
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return slices.Contains(owners, n) })
}

// holdLogs keeps the writes of the logs from a node, until heal.
func (s stage) holdLogs(n *node) {
	s.net.holds = func(m *message) bool { return exact.HasRequests(m.data) && m.to == n.number }
}

// do carries out an operation. It returns the value that the operation has seen, "nil", "OK" for a SET, the result for an
// object, or the code of the error.
func (s stage) do(o *operation, at *node) string {
	s.await(o, at.process, patience)
	switch {
	case o.end == under:
		return "no reply"
	case o.err != nil:
		code, _, _ := strings.Cut(o.err.Error(), " ")
		return code
	case isObject(o.keys[0]):
		return fmt.Sprint(o.result)
	case o.seen == nil:
		return "OK"
	case len(o.seen[0]) == 0:
		return "nil"
	}
	return strings.Join(o.seen[0], " ")
}

// must carries out an operation that must not fail.
func (s stage) must(o *operation, at *node) {
	s.t.Helper()
	s.do(o, at)
	if o.end != ok {
		s.t.Errorf("%v: %v", o, o.err)
	}
}

// want carries out an operation whose reply must be one of those given.
func (s stage) want(o *operation, at *node, replies ...string) {
	s.t.Helper()
	if got := s.do(o, at); !slices.Contains(replies, got) {
		s.t.Errorf("%v: got %s (%v), want %s", o, got, o.err, strings.Join(replies, " or "))
	}
}

// wantEverywhere checks the value of a key through each of its owners.
func (s stage) wantEverywhere(key, value string) {
	s.t.Helper()
	for _, n := range s.ownersOf(key) {
		s.want(op(get, key), n, value)
	}
}

// op returns an operation on one key.
func op(v verb, key string, value ...string) *operation {
	return &operation{verb: v, keys: []string{key}, values: value}
}

// with sets the quorum of the operation's connection.
func (o *operation) with(r, w int) *operation {
	o.quorum = coordinator.Quorum{R: r, W: w}
	return o
}

// exists returns a read that stands for EXISTS, TYPE or TTL.
func exists(key string) *operation {
	o := op(get, key)
	o.exact = true
	return o
}
