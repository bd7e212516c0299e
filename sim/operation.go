package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// verb is the command of an operation.
type verb string

const (
	get    verb = "GET"
	set    verb = "SET"    // of one key, or of several: MSET
	setex  verb = "SETEX"  // with an expiry
	del    verb = "DEL"    // writes only if the key exists
	swap   verb = "SWAP"   // reads a value and replaces it, like INCR, APPEND and EXEC
	show   verb = "RSHOW"  // RLDB.GET
	put    verb = "RPUT"   // RLDB.PUT without a context, which adds a sibling
	putTo  verb = "RPUTTO" // RLDB.PUT with the context of a show
	remove verb = "RDEL"   // RLDB.DEL with the context of a show
)

// outcome is what a client knows of the end of its operation.
type outcome string

const (
	under outcome = "under way"
	ok    outcome = "ok"
	no    outcome = "no"    // nothing was written
	maybe outcome = "maybe" // something may have been written, or may still be
)

// operation is one command of a client.
type operation struct {
	number  int
	verb    verb
	keys    []string
	values  []string // the value that it writes to each key
	ttl     time.Duration
	quorum  coordinator.Quorum
	exact   bool // a get stands for TYPE, EXISTS or TTL
	at      *process
	began   time.Duration
	ended   time.Duration // forever, unless the outcome is ok or no
	end     outcome
	err     error
	seen    [][]string // the values that it has read of each key
	now     int64      // the time by which it has judged expiry, in Unix ms
	settled bool       // now is the cluster's time: a node that starts cut off from all others uses its own
	expire  int64
	of      *operation // the show whose context it has
	vector  record.Vector
	then    func() // is called at the end, if not nil
	wrote   bool   // it has decided to write

	item, result int // of an operation on an object

	// These are set in the copy that another node runs.
	batch  *coordinator.Batch
	served func(*replica.Txn)
}

const forever = time.Duration(1<<63 - 1)

var (
	errGone = errors.New("sim: the node went away")
	errLate = errors.New("sim: the client has waited long enough")
)

// patience is how long a client waits for a reply.
const patience = 1500 * time.Millisecond

func (o *operation) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "#%d %s %s", o.number, o.verb, strings.Join(o.keys, " "))
	if o.values != nil {
		fmt.Fprintf(&b, " = %s", strings.Join(o.values, " "))
	}
	if o.item != 0 {
		fmt.Fprint(&b, " ", o.item)
	}
	if o.of != nil {
		fmt.Fprintf(&b, " over what #%d saw", o.of.number)
	}
	fmt.Fprintf(&b, " at n%d (%.4f", o.at.node.number, o.began.Seconds())
	if o.ended != forever {
		fmt.Fprintf(&b, " to %.4f", o.ended.Seconds())
	}
	fmt.Fprintf(&b, ") %s", o.end)
	if o.seen != nil {
		fmt.Fprintf(&b, ", saw %q", o.seen)
	}
	if isObject(o.keys[0]) && o.end == ok {
		fmt.Fprint(&b, ": ", o.result)
	}
	return b.String()
}

// startAt begins the operation at a process.
func (o *operation) startAt(p *process, h *history) {
	o.at = p
	o.start(h)
}

// record notes that the operation has begun.
func (o *operation) record(h *history) {
	p, w := o.at, o.at.node.w
	o.began, o.ended, o.end = w.now, forever, under
	h.add(o)
	p.ops = append(p.ops, o)
	w.tell("client: %v", o)
	w.after(patience, func() { o.over(errLate) })
}

// start begins the operation.
func (o *operation) start(h *history) {
	o.record(h)
	key, by := replica.KeyOf([]byte(o.keys[0])), o.at.replication.Coordinator()
	switch o.verb {
	case show:
		by.Get(key, coordinator.Quorum{}, func(g coordinator.Got) {
			if g.Err == nil {
				o.saw(g.Record)
			}
			o.over(g.Err)
		})
	case put, putTo:
		by.Put(key, o.vector, o.verb == putTo, []byte(o.values[0]), 0, coordinator.Quorum{}, nil,
			func(_ record.Vector, err error) { o.over(err) })
	case remove:
		by.Delete(key, o.vector, coordinator.Quorum{}, nil, func(_ int, err error) { o.over(err) })
	default:
		o.transact()
	}
}

// saw handles the reply to a show.
func (o *operation) saw(r record.Versioned) {
	if o.end != under {
		return
	}
	o.seen = [][]string{nil}
	for i := range r.Values {
		o.seen[0] = append(o.seen[0], string(r.Values[i].Value))
	}
	o.vector = slices.Clone(r.Vector)
}

// transact begins an operation that is a transaction.
func (o *operation) transact() { o.at.replication.Coordinator().Start(o.call()) }

// call returns the call of an operation that is a transaction.
func (o *operation) call() *coordinator.Call {
	p := o.at
	mode := engine.Write
	if o.verb == get || o.verb == size {
		mode = engine.Read
	}
	o.now, o.settled = p.node.o.Bugs.now(p), p.time.last.Settled
	if o.ttl > 0 && o.expire == 0 {
		o.expire = o.now + o.ttl.Milliseconds()
	}
	t := new(replica.Txn)
	t.Reset(p.store, mode, o.now, nil)
	for _, k := range o.keys {
		t.Key(keyOf(k))
	}
	collections := isObject(o.keys[0]) || o.verb == grow
	blocks := o.verb != size || o.number%3 == 0 // the other reads begin as plain ones, like HGET
	return &coordinator.Call{
		Txn: t, Step: o, Overwrite: o.verb == set || o.verb == setex, Command: o, Batch: o.batch, Quorum: o.quorum,
		Collections: collections, Looks: collections && blocks, Exact: o.exact, Separate: len(o.keys) == 1,
		Anywhere: p.node.o.Logs && o.number%2 == 0, Recoverable: true,
	}
}

// Decide implements replica.Step.
func (o *operation) Decide(t *replica.Txn) {
	if isObject(o.keys[0]) {
		o.decideObject(t)
		return
	}
	o.decideFrom(t, 0)
}

// decideFrom decides on strings, whose keys are those of the transaction from first on.
func (o *operation) decideFrom(t *replica.Txn, first int) {
	if o.verb != set && o.verb != setex && o.end == under {
		o.now = t.Now()
		o.seen = make([][]string, len(o.keys))
		for i := range o.keys {
			if v, ok := shown(t, first+i); ok {
				o.seen[i] = []string{v}
			}
		}
	}
	o.wrote = false
	for i := range o.keys {
		switch o.verb {
		case set, setex, swap:
			t.Set(first+i, []byte(o.values[i]), o.expire)
			o.wrote = true
		case grow:
			o.wrote = o.grow(t)
		case del:
			if t.Exists(first + i) {
				t.Delete(first + i)
				o.wrote = true
			}
		}
	}
}

// Done implements replica.Step.
func (o *operation) Done(t *replica.Txn) {
	if o.served != nil {
		o.served(t)
		return
	}
	if t.Err() != nil || t.Pos() == 0 {
		o.over(t.Err())
		return
	}
	o.at.engine.Await(t.Pos(), o.over)
}

// over ends the operation, unless it has ended already.
func (o *operation) over(err error) {
	if o.end != under {
		return
	}
	p := o.at
	p.ops = slices.DeleteFunc(p.ops, func(x *operation) bool { return x == o })
	o.err, o.end = err, outcomeOf(o.verb, err)
	if o.end == ok || o.end == no {
		o.ended = p.node.w.now
	}
	if err != nil {
		p.node.w.tell("client: #%d ends: %v, %v", o.number, o.end, err)
	} else {
		p.node.w.tell("client: #%d ends: %v, saw %q", o.number, o.end, o.seen)
	}
	if o.then != nil {
		o.then()
	}
}

func outcomeOf(v verb, err error) outcome {
	switch {
	case err == nil:
		return ok
	case v == get || v == show || v == size:
		return no
	case errors.Is(err, coordinator.ErrMoved):
		return maybe // it may have reached some nodes before the slot moved
	}
	for _, text := range []string{
		"CLUSTERDOWN", "TRYAGAIN", "STALE", "CROSSSLOT", "NOQUORUM other nodes wrote the key each time",
	} {
		if strings.HasPrefix(err.Error(), text) {
			return no
		}
	}
	return maybe
}

// writes reports whether the operation writes something if it is executed.
func (o *operation) writes() bool {
	return o.verb != get && o.verb != show && (o.end != ok || o.wrote || o.verb != del && o.verb != swap)
}

// history records what clients did, and what was written to the disks.
type history struct {
	w      *world
	ops    []*operation
	byKey  map[string][]*operation // in the order in which they began
	writer map[string]*operation   // by key and value
	minted map[keyDot]mint
	actors map[uint64]uint64 // the process that uses each name in dots
}

type keyDot struct {
	key string
	dot record.Dot
}

// mint is a value when it was first stored with its dot.
type mint struct {
	value  string
	expire int64
	node   int
	at     time.Duration
}

func newHistory(w *world) *history {
	return &history{
		w: w, byKey: map[string][]*operation{}, writer: map[string]*operation{},
		minted: map[keyDot]mint{}, actors: map[uint64]uint64{},
	}
}

func (h *history) add(o *operation) {
	o.number = len(h.ops)
	h.ops = append(h.ops, o)
	for i, k := range o.keys {
		h.byKey[k] = append(h.byKey[k], o)
		if o.values != nil {
			h.writer[k+" "+o.values[i]] = o
		}
	}
}

// stored returns a function that checks each entry which a node's engine writes: two values must not
// have the same dot.
func (h *history) stored(n *node) func(k *engine.Key, data []byte) {
	return func(k *engine.Key, data []byte) {
		var r record.Versioned
		if err := r.Decode(data); err != nil {
			h.w.fault("n%d stores under %q what is no record: %v", n.number, k.Name, err)
			return
		}
		for i := range r.Values {
			v := &r.Values[i]
			h.checkActor(n, v.Dot.Actor)
			at := keyDot{string(k.Name), v.Dot}
			m, known := h.minted[at]
			switch {
			case !known:
				h.minted[at] = mint{string(v.Value), v.ExpireAt, n.number, h.w.now}
			case !v.Cut && (m.value != string(v.Value) || m.expire != v.ExpireAt):
				h.w.fault("a dot is minted twice: %v of %q is %q (n%d at %.4f) and %q (n%d)",
					v.Dot, k.Name, m.value, m.node, m.at.Seconds(), v.Value, n.number)
			}
		}
	}
}

// checkActor checks that no two processes use the same name in dots. It sees the name when a process
// stores a dot of its own.
func (h *history) checkActor(n *node, actor uint64) {
	p := n.process
	if p == nil || p.store == nil || p.store.Actor() != actor {
		return
	}
	if other, known := h.actors[actor]; known && other != p.number {
		h.w.fault("an actor is used again: %x by the processes %d and %d of n%d", actor, other, p.number, n.number)
	}
	h.actors[actor] = p.number
}
