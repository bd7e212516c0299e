package integration

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// exactLoad is eight clients that work on a counter, a queue, a set, a stream and a lock. Each phase has keys of its own,
// alternately in database 0 and 1, which keeps the histories short.
type exactLoad struct {
	anyNodeLoad
	acked   atomic.Int64
	holders [100]atomic.Int32 // of each phase's lock

	mu  sync.Mutex // guards ops
	ops []exactOp
}

// exactOp is a command of a client, and its outcome.
type exactOp struct {
	phase          int
	args           []string
	sent, received time.Duration
	reply          frame // its kind is 0 if there was none
}

func (o *exactOp) ok() bool { return o.reply.kind != 0 && !o.reply.isError() }

// inDoubt reports whether the command may have taken effect, although it has not succeeded.
func (o *exactOp) inDoubt() bool { return o.reply.kind == 0 || o.reply.errorCode() == "NOQUORUM" }

const (
	exactClients = 8
	exactPace    = 2 * time.Millisecond
	unlock       = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"
)

func exactKey(kind string, phase int) string { return fmt.Sprint(kind, ":", phase) }

func startExactLoad(t *testing.T, nodes []*clusterNode) *exactLoad {
	l := &exactLoad{}
	l.begin(t, nodes)
	for i := range exactClients {
		l.clients.Go((&exactClient{l: l, number: i}).run)
	}
	return l
}

// waitAcked waits until so many more commands have succeeded.
func (l *exactLoad) waitAcked(t *testing.T, more int64) {
	t.Helper()
	waitCount(t, "commands succeed", &l.acked, l.acked.Load()+more)
}

type exactClient struct {
	l             *exactLoad
	number, count int
	conn          *conn
	phase         int
}

func (c *exactClient) run() {
	tick := time.NewTicker(exactPace)
	defer tick.Stop()
	for ; !c.l.over.Load(); <-tick.C {
		if phase := int(c.l.phase.Load()); phase != c.phase {
			c.disconnect()
			c.phase = phase
		}
		c.count++
		unique, member := fmt.Sprint(c.number, "-", c.count), strconv.Itoa(rand.IntN(4))
		key := func(kind string) string { return exactKey(kind, c.phase) }
		switch n := rand.IntN(12); {
		case n < 2:
			c.do("INCR", key("counter"))
		case n < 4:
			c.do("LPUSH", key("queue"), unique)
		case n < 7:
			c.do("RPOP", key("queue"))
		case n < 10:
			c.do([]string{"SADD", "SREM", "SISMEMBER"}[n-7], key("set"), member)
		case n < 11:
			c.do("XADD", key("stream"), "*", "v", unique)
		default:
			c.lock(key("lock"), unique)
		}
	}
	c.disconnect()
}

// lock takes a lock, holds it during another command, and releases it.
func (c *exactClient) lock(key, token string) {
	o := c.do("SET", key, token, "NX")
	holds := o.ok() && !o.reply.null
	if holds {
		if c.l.holders[c.phase].Add(1) > 1 {
			c.l.wrong.add("LOST WRITE: %s has two holders", key)
		}
		c.do("INCR", exactKey("counter", c.phase))
		c.l.holders[c.phase].Add(-1)
	}
	for release := holds || o.inDoubt(); release && !c.l.over.Load() && int(c.l.phase.Load()) == c.phase; {
		o := c.do("EVAL", unlock, "1", key, token)
		release = !o.ok()
		if holds && o.ok() && o.reply.str() != "1" {
			c.l.wrong.add("LOST WRITE: %s was taken, and is no longer %s", key, token)
		}
		holds = holds && !o.inDoubt()
	}
}

func (c *exactClient) disconnect() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// do sends a command once. After a failure the client goes to another node.
func (c *exactClient) do(args ...string) *exactOp {
	if c.conn == nil {
		c.conn = c.l.connect(c.phase % 2)
	}
	o := exactOp{phase: c.phase, args: args, sent: time.Since(c.l.began)}
	if c.conn == nil {
		return &o
	}
	if f, err := c.conn.do(args...); err == nil {
		o.reply = f
	}
	o.received = time.Since(c.l.began)
	if o.ok() {
		c.l.acked.Add(1)
	} else {
		c.disconnect()
	}
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.l.ops = append(c.l.ops, o)
	return &o
}

// check checks the histories of all phases against what a node has in the end.
func (l *exactLoad) check(t *testing.T, n *clusterNode) {
	l.wrong.report(t)
	outcomes, checked := map[string]int{}, map[string]int{}
	byKey := map[string][]*exactOp{}
	for i := range l.ops {
		o := &l.ops[i]
		switch code := o.reply.errorCode(); {
		case o.ok():
			outcomes["ok"]++
		case o.reply.kind == 0:
			outcomes["no reply"]++
		case code == "NOQUORUM", code == clusterDown, code == "TRYAGAIN":
			outcomes[code]++
		default:
			t.Errorf("%q: %q", o.args, o.reply.raw)
		}
		if o.ok() || o.inDoubt() {
			byKey[o.args[1]] = append(byKey[o.args[1]], o)
		}
	}
	for phase := range int(l.phase.Load()) + 1 {
		c := mustDial(t, n.addr())
		c.mustDo(t, "SELECT", strconv.Itoa(phase%2))
		of := func(kind string) (string, []*exactOp) { return exactKey(kind, phase), byKey[exactKey(kind, phase)] }
		key, ops := of("counter")
		checkCounter(t, key, ops, c.mustDo(t, "INCRBY", key, "0").str())
		key, ops = of("queue")
		checkElements(t, key, ops, c.mustDo(t, "LRANGE", key, "0", "-1").elems)
		key, ops = of("stream")
		var entries []frame
		for _, e := range c.mustDo(t, "XRANGE", key, "-", "+").elems {
			entries = append(entries, e.elems[1].elems[1])
		}
		checkElements(t, key, ops, entries)
		for _, kind := range []string{"counter", "queue", "set"} {
			switch key, ops := of(kind); porcupine.CheckOperationsTimeout(exactModel, historyOf(ops), 2*time.Second) {
			case porcupine.Ok:
				checked[kind]++
			case porcupine.Illegal:
				lostWrite(t, "the history of %s is not linearizable", key)
			}
		}
	}
	t.Logf("outcomes: %v; linearizable histories of %d: %v; the search gives up after 2 s", outcomes, l.phase.Load()+1, checked)
	if len(checked) < 3 {
		t.Errorf("only these histories could be checked: %v", checked)
	}
	if outcomes["NOQUORUM"]*100 > len(l.ops) {
		t.Errorf("%d of %d commands ended with NOQUORUM, want at most 1 %%", outcomes["NOQUORUM"], len(l.ops))
	}
}

// checkCounter checks that all increments are counted, and none twice.
func checkCounter(t *testing.T, key string, ops []*exactOp, final string) {
	results := map[string]bool{}
	for _, o := range ops {
		if o.ok() && results[o.reply.str()] {
			lostWrite(t, "two increments of %s have returned %s", key, o.reply.str())
		} else if o.ok() {
			results[o.reply.str()] = true
		}
	}
	if n, _ := strconv.Atoi(final); n < len(results) || n > len(ops) {
		lostWrite(t, "%s is %s after %d increments, and %d in doubt", key, final, len(results), len(ops)-len(results))
	}
}

// checkElements checks that each added element was taken once or is left, unless a command in doubt may have taken it.
func checkElements(t *testing.T, key string, ops []*exactOp, left []frame) {
	found, missing, mayMiss := map[string]int{}, 0, 0
	for _, e := range left {
		found[e.str()]++
	}
	for _, o := range ops {
		if o.args[0] == "RPOP" && o.inDoubt() {
			mayMiss++
		} else if o.args[0] == "RPOP" && !o.reply.null {
			found[o.reply.str()]++
		}
	}
	for _, o := range ops {
		if o.args[0] == "RPOP" {
			continue
		}
		element := o.args[len(o.args)-1]
		if found[element] > 1 {
			lostWrite(t, "%s of %s was found %d times", element, key, found[element])
		}
		if o.ok() && found[element] == 0 {
			missing++
		}
		delete(found, element)
	}
	if missing > mayMiss || len(found) > 0 {
		lostWrite(t, "%s: %d elements are missing, of which %d may have been taken; nobody has added %v", key, missing, mayMiss, found)
	}
}

func historyOf(ops []*exactOp) (history []porcupine.Operation) {
	for _, o := range ops {
		x := porcupine.Operation{Input: o, Call: int64(o.sent), Return: int64(o.received)}
		if !o.ok() {
			x.Return = math.MaxInt64
		}
		history = append(history, x)
	}
	return history
}

// exactModel is a counter, a queue or a set. Its state is a number, or the elements with spaces between them.
var exactModel = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		o, want := input.(*exactOp), ""
		elements := strings.Fields(state.(string))
		switch last := o.args[len(o.args)-1]; o.args[0] {
		case "INCR":
			n, _ := strconv.Atoi(state.(string))
			want = strconv.Itoa(n + 1)
			elements = []string{want}
		case "LPUSH":
			elements = append(elements, last)
			want = strconv.Itoa(len(elements))
		case "RPOP":
			if len(elements) > 0 {
				want, elements = elements[0], elements[1:]
			}
		default:
			at, has := slices.BinarySearch(elements, last)
			want = "0"
			if has != (o.args[0] == "SADD") {
				want = "1"
			}
			if o.args[0] == "SADD" && !has {
				elements = slices.Insert(elements, at, last)
			} else if o.args[0] == "SREM" && has {
				elements = slices.Delete(elements, at, at+1)
			}
		}
		return !o.ok() || o.reply.str() == want, strings.Join(elements, " ")
	},
}
