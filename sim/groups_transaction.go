package sim

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// transaction is what a client sends in a run with groups. Its program may run many times, at several nodes. Each run writes
// values of its own, so a value tells which run has taken effect.
type transaction struct {
	name    string
	keys    []string // that it declares
	program func(*run)
	reads   bool         // it changes nothing
	plain   bool         // it is a GET or a SET
	huge    bool         // it must fail
	follows *transaction // the WATCH of an EXEC

	// send takes the place of a call with the program, if it is not nil.
	send func(p *process, done func(error))
	// blind is what it does whichever of its runs counts, or without any. After a success it is certain if sure is set.
	blind []use
	sure  bool

	number       int
	at           *process
	began, ended time.Duration // ended is forever, unless the outcome is ok or no
	end          outcome
	err          error
	runs         []*run
	result       *run // whose result the client has got
	then         func()
}

func (x *transaction) String() string {
	text := fmt.Sprintf("#%d %s %v at n%d (%.4f", x.number, x.name, x.keys, x.at.node.number, x.began.Seconds())
	if x.ended != forever {
		text += fmt.Sprintf(" to %.4f", x.ended.Seconds())
	}
	return text + ") " + string(x.end)
}

// begin begins a transaction at a random node. then, which may be nil, is called at its end, or when the client has
// waited long enough.
func (g *groups) begin(x *transaction, then func()) {
	var all []*process
	for _, n := range g.nodes {
		if p := n.process; n.running() && p.time.ready() && (!x.plain || p.owns(keyOf(x.keys[0]).Slot)) {
			all = append(all, p)
		}
	}
	x.then = then
	if len(all) == 0 {
		g.w.after(groupPatience, x.goOn)
		return
	}
	g.beginAt(x, all[g.w.chance.IntN(len(all))])
}

// groupPatience is how long a client waits before it sends another transaction. A later reply still counts.
const groupPatience = 400 * time.Millisecond

func (g *groups) beginAt(x *transaction, p *process) {
	x.number, x.at = len(g.transactions), p
	x.began, x.ended, x.end = g.w.now, forever, under
	g.transactions = append(g.transactions, x)
	g.w.tell("client: %v", x)
	g.w.after(groupPatience, x.goOn)
	if x.send != nil {
		x.send(p, x.over)
		return
	}
	(&attempt{g: g, x: x, at: p}).start(nil)
}

// goOn lets the client go on, unless it has.
func (x *transaction) goOn() {
	if then := x.then; then != nil {
		x.then = nil
		then()
	}
}

// over ends the transaction.
func (x *transaction) over(err error) {
	w := x.at.node.w
	if x.end != under {
		w.fault("%v ends a second time: %v", x, err)
	}
	x.err, x.end = err, outcomeOf(swap, err)
	if err != nil && (x.reads || strings.HasSuffix(err.Error(), "nothing was applied")) {
		x.end = no
	}
	if x.end == no && x.name == flush { // it may have deleted some keys
		x.end = maybe
	}
	if x.end != maybe {
		x.ended = w.now
	}
	if x.huge && err == nil || !x.huge && !x.plain && err != nil && strings.HasPrefix(err.Error(), "ERR") {
		w.fault("%v has the wrong reply: %v", x, err)
	}
	w.tell("client: #%d ends: %v, %v, %v", x.number, x.end, err, x.result)
	x.goOn()
}

// attempt is a transaction at one node: the client's, or one that it was forwarded to.
type attempt struct {
	g      *groups
	x      *transaction
	at     *process
	last   *run // whose result it has
	here   bool // that run was at this node
	served func(result [][]byte, pos engine.Position, err error)
}

// server returns the function by which a process runs the transactions of other nodes.
func (g *groups) server(p *process) func(*coordinator.Batch, [][]byte, func([][]byte, engine.Position, error)) {
	return func(b *coordinator.Batch, words [][]byte, done func([][]byte, engine.Position, error)) {
		number, _ := strconv.Atoi(string(words[0]))
		(&attempt{g: g, x: g.transactions[number], at: p, served: done}).start(b)
	}
}

func (a *attempt) start(b *coordinator.Batch) {
	x, mode := a.x, engine.Write
	if x.reads {
		mode = engine.Read
	}
	t := new(replica.Txn)
	t.Reset(a.at.store, mode, a.at.clock.Milli(), nil)
	for _, k := range x.keys {
		t.Key(keyOf(k))
	}
	a.g.setting = x.plain && !x.reads
	defer func() { a.g.setting = false }()
	a.at.replication.Coordinator().Start(&coordinator.Call{
		Txn: t, Step: a, Command: a, Batch: b, Overwrite: a.g.setting, Collections: !x.plain, Looks: !x.plain,
		Separate: len(x.keys) == 1 && x.name != watch, Anywhere: true, AnySlots: true, Recoverable: true,
	})
}

// Words implements coordinator.Command.
func (a *attempt) Words() [][]byte { return [][]byte{strconv.AppendInt(nil, int64(a.x.number), 10)} }

// Ran implements coordinator.Command.
func (a *attempt) Ran(result [][]byte) error {
	number, err := strconv.Atoi(string(result[0]))
	a.last, a.here = a.g.runs[number], false
	a.last.recovered = len(result) > 1
	a.g.reachIf(a.last.recovered && a.last.inGroup, groupRecovered)
	a.g.reachIf(a.last.recovered && !a.last.inGroup, slotRecovered)
	return err
}

// Foresee implements exact.EarlyResult.
func (a *attempt) Foresee() [][]byte {
	if a.x.plain { // it may come to the log late
		return nil
	}
	return a.results()
}

// Result implements exact.Receipted. A further word tells Ran where the result comes from.
func (a *attempt) Result() [][]byte {
	if a.last == nil {
		return nil
	}
	return append(a.results(), []byte("receipt"))
}

// Publishes implements exact.Receipted. Half of the transactions have a message.
func (a *attempt) Publishes() bool { return a.x.publishes() }

func (x *transaction) publishes() bool { return x.number%2 == 0 }

// results returns what Ran reads.
func (a *attempt) results() [][]byte {
	if a.last == nil {
		return nil
	}
	return [][]byte{strconv.AppendInt(nil, int64(a.last.number), 10)}
}

// errHalt ends a program whose run does not count.
var errHalt = errors.New("sim: the step must return")

// Decide implements replica.Step.
func (a *attempt) Decide(t *replica.Txn) {
	g := a.g
	r := &run{x: a.x, number: len(g.runs), t: t, at: a.at, began: g.w.now, now: t.Now(), inGroup: t.InDraft()}
	if r.inGroup {
		r.group = a.at.group
	}
	g.runs, a.last, a.here = append(g.runs, r), r, true
	defer func() {
		switch e := recover(); {
		case e == errHalt, t.Again():
		case e == nil:
			a.x.runs = append(a.x.runs, r)
			g.w.tell("n%d runs #%d: %v", a.at.node.number, a.x.number, r)
		case !a.at.alive: // its tasks are abandoned
			panic(e)
		default:
			g.w.fault("%v panics at n%d: %v", a.x, a.at.node.number, e)
			t.Abandon()
		}
	}()
	a.x.program(r)
}

// Done implements replica.Step. As in package command, the node that has run a transaction publishes its messages.
func (a *attempt) Done(t *replica.Txn) {
	if t.Err() == nil && a.here && a.x.publishes() {
		a.last.published++
	}
	if a.served != nil {
		a.served(a.results(), t.Pos(), t.Err())
		return
	}
	if t.Err() != nil {
		a.x.over(t.Err())
		return
	}
	a.x.result = a.last
	a.at.engine.Await(t.Pos(), a.x.over)
}

// run is one run of a transaction's program.
type run struct {
	x       *transaction
	number  int
	t       *replica.Txn
	at      *process
	began   time.Duration
	now     int64 // the time that decides expiry
	inGroup bool
	group   slotlog.Group // if inGroup is set

	uses      []use
	versions  []uint64 // of the keys of a WATCH
	refused   bool     // it is an EXEC, and a version has changed
	wrong     string   // what it has seen that must not be, if the run counts
	published int
	recovered bool // the client has got its result from a receipt
}

func (r *run) String() string { return fmt.Sprint("run ", r.number, " ", r.uses) }

// use is what a run does with one key. The empty value stands for none.
type use struct {
	key           string
	reads, writes bool
	saw, value    string
	expireAt      int64  // of the new value
	watches       uint64 // a bit for a WATCH that begins
	watched       uint64 // a bit for a WATCH that the key has not changed since
}

func (u use) String() string {
	if u.writes {
		return fmt.Sprintf("%s:%s>%s", u.key, u.saw, u.value)
	}
	return u.key + ":" + u.saw
}

// open returns the index of a key, and notes the value that the run finds there. It adds an undeclared key as a script does.
func (r *run) open(key string) (int, *use) {
	t, k := r.t, keyOf(key)
	i := slices.Index(r.x.keys, key)
	if i < 0 {
		if k.Slot != t.KeyAt(0).Slot && !t.Span() {
			panic(errHalt)
		}
		var found bool
		i, found = t.More(k)
		if !found {
			panic(errHalt)
		}
	}
	at := slices.IndexFunc(r.uses, func(u use) bool { return u.key == key })
	if at < 0 {
		at, r.uses = len(r.uses), append(r.uses, use{key: key, reads: true, saw: r.valueAt(i)})
	}
	return i, &r.uses[at]
}

func (r *run) valueAt(i int) string {
	if r.t.Exists(i) && r.t.Type(i) == record.List {
		return summary(r.listAt(i))
	}
	data, _ := r.t.Get(i)
	return string(data)
}

func (r *run) listAt(i int) *collection.List {
	return openObject(r.t, i, record.List).(*collection.List)
}

// summary stands for the value of a list. No list has the same one twice, because each new element names its run.
func summary(l *collection.List) string {
	if l.Len() == 0 {
		return ""
	}
	return fmt.Sprint(l.Len(), "(", labelOf(l.At(0)), "..", labelOf(l.At(l.Len()-1)), ")")
}

// get returns the value of a key, or the summary of a list.
func (r *run) get(key string) string {
	_, u := r.open(key)
	if u.writes {
		return u.value
	}
	return u.saw
}

// set stores a string that names the run, after a prefix. A ttl of 0 is none.
func (r *run) set(key, prefix string, ttl time.Duration) {
	i, u := r.open(key)
	u.writes, u.value, u.expireAt = true, fmt.Sprint(prefix, "r", r.number), 0
	if ttl > 0 {
		u.expireAt = r.now + ttl.Milliseconds()
	}
	r.t.Set(i, []byte(u.value), u.expireAt)
}

func (r *run) del(key string) {
	if i, u := r.open(key); r.t.Exists(i) {
		r.t.Delete(i)
		u.writes, u.value, u.expireAt = true, "", 0
	}
}

// edit lets f read or change a list.
func (r *run) edit(key string, f func(*collection.List)) {
	i, u := r.open(key)
	l := r.listAt(i)
	f(l)
	if l.Changed() {
		u.writes, u.value = true, summary(l)
		storeObject(r.t, i, record.List, l)
	}
}

// rename gives another key to a value.
func (r *run) rename(from, to string) {
	value := r.get(from)
	j, u := r.open(to)
	u.writes, u.value = true, value
	i, u := r.open(from)
	u.writes, u.value = true, ""
	r.t.Move(i, j)
}

// abandon takes back the changes, as a killed script does.
func (r *run) abandon() {
	r.t.Abandon()
	for i := range r.uses {
		r.uses[i].writes = false
	}
}
