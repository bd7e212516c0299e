package sim

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

var story = flag.Bool("story", false, "print what TestStory checks")

// teller tells a run in few lines, which are the same whatever the seed.
type teller struct {
	c    *cluster
	text strings.Builder
}

func (t *teller) tell(format string, args ...any) { fmt.Fprintf(&t.text, format+"\n", args...) }

// Write keeps what a trace says of the ring, without the time.
func (t *teller) Write(line []byte) (int, error) {
	if _, text, found := strings.Cut(string(line), " RING "); found {
		t.text.WriteString(text)
	}
	return len(line), nil
}

// do has a client do something at a node, and tells how that ended, and who holds the key then.
func (t *teller) do(n *node, o *operation) {
	t.c.client(n, o)
	var holders []string
	for _, n := range t.c.nodes {
		if n.copyOf(o.keys[0]) != nil {
			holders = append(holders, fmt.Sprint("n", n.number))
		}
	}
	values := o.values
	if o.verb == get && o.end == ok {
		values = o.seen[0]
	}
	t.tell("    %s at n%d: %v %v, on %v", o.verb, n.number, o.end, values, holders)
}

// until lets time pass until something is so.
func (t *teller) until(so func() bool) {
	for end := t.c.w.now + settleTime; !so() && t.c.w.now < end; {
		t.c.w.run(t.c.w.now + time.Millisecond)
	}
}

// tellStory has a new node take the place of a dead one, and be killed while it gets its slots.
func tellStory(seed uint64) string {
	t := &teller{}
	o := Options{Seed: seed, Nodes: 3, N: 3, R: 2, W: 2, Fsync: always, Changes: true}
	c := newCluster(&o, &trace{to: t})
	t.c = c
	c.begin()
	n0, n2, n3 := c.nodes[0], c.nodes[2], c.nodes[3]
	set := func(value string) { t.do(n0, &operation{verb: set, keys: []string{"r0"}, values: []string{value}}) }
	set("old")
	t.tell("n2 dies with its disk; n3 is started at its address")
	n2.die()
	h := newHarm(c)
	h.join(h.newcomer(), n2.peer)
	t.until(func() bool { return n3.process.replication.Progress().Got > 0 })
	t.tell("n3 is killed while it gets slots")
	n3.process.end()
	t.until(func() bool { return n0.process.members.Version() > 1 }) // otherwise the SET may wait for this
	set("new")
	t.tell("n3 is started again")
	n3.start()
	c.settle()
	t.tell("n0 is killed")
	n0.process.end()
	t.do(n3, &operation{verb: get, keys: []string{"r0"}})
	c.end()
	return t.text.String()
}

// TestStory: docs/internals/membership.md tells what happens in a change of the ring, whatever the seed.
func TestStory(t *testing.T) {
	if *story {
		fmt.Print(tellStory(1))
		return
	}
	text, err := os.ReadFile("../docs/internals/membership.md")
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(min(3, shortRun/4)) {
		if told := tellStory(seed); !strings.Contains(string(text), "\n"+told+"```") {
			t.Errorf("seed %d: docs/internals/membership.md does not have\n%s", seed, told)
		}
	}
}
