package command

import (
	"bytes"
	"slices"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// waker runs the commands of blocked clients again, one after another, after a transaction has added
// elements for which they wait. If a command has to wait for a disk, the waker continues on the
// engine's pool.
//
// Two wakers never run the same command at the same time. The second one notes what the command
// misses, and the first one runs it again.
type waker struct {
	srv  *Server
	then func() // called at the end; may be nil

	todo []visit // places that may have elements, in the order in which they got them

	visit             // the present one
	line    []*waiter // its clients
	tried   int       // the number of them that it has come to
	until   uint64    // the turn of the last client that had joined when it began
	starved bool      // a reader of the stream that is no consumer has found nothing

	x      *waiter // the client whose command is running
	call   call
	txn    replica.Txn
	out    *resp.Writer
	keys   [4]int // memory for the call
	opened [2]datatype.Opened

	request coordinator.Call // in a cluster
	unsure  bool             // the leader may not wake this node when elements arrive
	probing bool             // the call is a probe, and not the client's command

	datatype.Woken
	events events
	won    bool // the command has found something, and its client gets the reply
	late   bool // the command has found something, but its client has gone
}

// visit is a waker's look at a place.
type visit struct {
	at   place
	only *waiting // the one client to try; nil: all that must be tried
	why  reason
}

// reason is the cause of a visit.
type reason uint8

const (
	elementsAdded reason = iota // the other nodes that wait at the place are woken, too
	lookAgain
	pollDue
)

// wake runs the commands that wait for what a transaction has added. Then it calls then.
func (s *Server) wake(t *replica.Txn, then func()) {
	s.wakeAt(s.waits.placesOf(t), then)
}

// wakeAt runs the commands of the clients at some places. Then it calls then, which may be nil.
func (s *Server) wakeAt(places []place, then func()) {
	if len(places) == 0 {
		if then != nil {
			then()
		}
		return
	}
	k := s.newWaker(then)
	k.add(places)
	k.run()
}

// newWaker returns a waker that has nothing to do yet.
func (s *Server) newWaker(then func()) *waker {
	k, _ := s.waits.wakers.Get().(*waker)
	if k == nil {
		k = &waker{srv: s}
	}
	k.then = then
	return k
}

// add plans visits to places that have got elements.
func (k *waker) add(places []place) {
	for _, at := range places {
		k.todo = append(k.todo, visit{at: at})
	}
}

// addMissed plans visits to the places where a client has missed elements while its command was running. At a stream
// the waker that noted this has tried the other clients. If they were tried again, wakers would keep each other busy
// without an end.
func (k *waker) addMissed(x *waiting, places []place) {
	for _, at := range places {
		v := visit{at: at, why: lookAgain}
		if at.kind == record.Stream {
			v.only = x
		}
		k.todo = append(k.todo, v)
	}
}

// placesOf returns the places where clients wait for what a transaction has added or removed.
func (w *waits) placesOf(t *replica.Txn) []place {
	if t.Err() != nil || len(t.Marked()) == 0 {
		return nil
	}
	keys := make([]engine.Key, 0, 4)
	for _, i := range t.Marked() {
		keys = append(keys, t.KeyAt(i))
	}
	return w.placesAt(keys)
}

// placesAt returns the places where clients wait for some keys.
func (w *waits) placesAt(keys []engine.Key) (places []place) {
	if w.awaited.Load() == 0 {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range keys {
		for _, kind := range []record.Type{record.List, record.SortedSet, record.Stream} {
			if q := w.queues[place{keys[i].Space, string(keys[i].Name), kind}]; q != nil {
				places = append(places, q.at)
			}
		}
	}
	return places
}

// placesIn returns all places in some databases.
func (w *waits) placesIn(databases ...uint8) (places []place) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for at := range w.queues {
		if slices.Contains(databases, at.database) {
			places = append(places, at)
		}
	}
	return places
}

// run runs commands until nothing is left to do, or until one has to wait for a disk.
func (k *waker) run() {
	for k.next() {
		k.prepare(true)
		if k.srv.coordinator != nil {
			k.startInCluster()
			return
		}
		if !k.srv.store.Try(&k.txn) {
			k.srv.inFlight.Add(1)
			k.srv.store.Start(&k.txn, k)
			return
		}
		k.ran()
	}
	if k.then != nil {
		k.then()
	}
	k.then, k.x = nil, nil
	k.visit, k.call, k.request = visit{}, call{}, coordinator.Call{}
	clear(k.opened[:])
	k.srv.waits.wakers.Put(k)
}

// next finds the next command to run. It wakes the other nodes that wait at the places that it comes to.
func (k *waker) next() bool {
	w := &k.srv.waits
	var others []queue
	defer func() {
		for i := range others {
			for _, x := range others[i].watchers {
				k.srv.cluster.Wake(x.node, others[i].at.database, []byte(others[i].at.name))
			}
		}
	}()
	w.mu.Lock()
	defer w.mu.Unlock()
	for {
		for k.tried < len(k.line) {
			x := k.line[k.tried]
			k.tried++
			switch {
			case w.of[x.cl.s.ID()] != x.waiting: // its wait has ended
				k.follow(x)
			case k.starved && x.Source == "":
			case x.again.running:
				x.again.miss(k.at)
				k.follow(x)
			default:
				x.again.running, x.again.trying, k.x = true, k.srv.coordinator != nil, x
				return true
			}
		}
		clear(k.line)
		k.line, k.tried = k.line[:0], 0
		if len(k.todo) == 0 {
			return false
		}
		k.begin()
		if q := w.queues[k.at]; q != nil && len(q.watchers) > 0 && k.why == elementsAdded {
			others, q.watchers = append(others, queue{at: q.at, watchers: q.watchers}), nil
			w.release(q)
		}
	}
}

// begin begins the next visit. The caller must hold the lock of waits.
func (k *waker) begin() {
	w := &k.srv.waits
	k.visit, k.until, k.starved = k.todo[0], w.joined, false
	if len(k.todo) == 1 {
		k.todo = k.todo[:0] // keeps the memory
	} else {
		k.todo = k.todo[1:]
	}
	if k.only != nil {
		k.line = append(k.line, &waiter{waiting: k.only})
	} else if q := w.queues[k.at]; q != nil {
		k.line = q.candidates(k.line)
	}
}

// follow makes the consumer behind x in its group the next client to try. Those that have joined during the visit have
// looked for themselves, and without them the visit ends. The caller must hold the lock of waits.
func (k *waker) follow(x *waiter) {
	if x.Source == "" {
		return
	}
	if next := x.q.behind(x); next != nil && next.turn <= k.until {
		k.tried--
		k.line[k.tried] = next
	}
}

// prepare makes the command's call and transaction. mayProbe is false if a probe has just found elements.
func (k *waker) prepare(mayProbe bool) {
	a, c := k.x.again, &k.call
	if k.out == nil || k.out.Proto() != a.proto || cap(k.out.Bytes()) > keepArgs {
		k.out = resp.NewWriter(a.proto, nil)
	}
	*c = a.call
	c.W = k.out
	c.Keys, c.Opened = k.keys[:0], k.opened[:0]
	c.Txn = &k.txn
	c.Woken = &k.Woken
	c.Wall = time.Now()
	c.Now = k.srv.store.Now(c.Wall)
	c.collectEvents(nil)
	if k.srv.Settings().Events != "" {
		c.collectEvents(&k.events)
	}
	k.Woken, k.won, k.late = datatype.Woken{Key: -1, Kind: k.at.kind, Gone: a.Gone}, false, false
	k.unsure = false
	k.txn.Reset(k.srv.store, c.row.mode(c.Args), c.Now, k)
	for i, key := range a.keys {
		c.Keys = append(c.Keys, k.txn.Key(key))
		if k.Key < 0 && string(key.Name) == k.at.name {
			k.Key = i
		}
	}
	k.probing = false
	if k.srv.coordinator != nil {
		c.narrow(k)
		k.probing = mayProbe && !k.txn.InOneSlot()
	}
	if k.probing {
		k.probe()
	}
	c.own(c.touches(c.row))
	if c.tracks {
		c.track(c.row, c.Keys)
	}
}

// Decide implements replica.Step. The client may have gone, or its time may be up, at any moment. So
// the command takes effect only if the client can still be taken for its reply.
func (k *waker) Decide(t *replica.Txn) {
	c := &k.call
	defer c.orderEvents(t)
	c.decideWoken(t)
	if t.Again() && t.Err() == nil {
		return // this run does not count
	}
	if k.srv.coordinator != nil {
		k.decideInCluster(t)
		return
	}
	if k.won && k.Idle { // the run before has taken the client, and could not be stored
		k.Idle = false
		k.x.timedOut(c.W)
	}
	k.won = k.won || !k.Idle && k.srv.waits.take(k.x.waiting)
	k.late = !k.won && !k.Idle
	k.Drained = k.won && !c.Failed && (k.Drained || !c.Exists(k.Key))
	if !k.won {
		t.Abandon()
	}
	if !k.won && !k.Idle {
		c.dropEvents()
	}
}

// decideWoken runs the handler of a command again, if its key has the right type.
func (c *call) decideWoken(t *replica.Txn) {
	k := c.Woken
	c.beginEvents(t)
	c.W.Truncate(0)
	k.Idle, k.Drained, c.Failed = false, false, false
	if c.Exists(k.Key) && t.Type(c.Keys[k.Key]) == k.Kind {
		if err := c.srv.guarded(c.row.full, func() error {
			c.decide(t)
			return nil
		}); err != nil {
			t.Abandon()
			c.FailInstead(0, storeError(err))
		}
	} else {
		k.Idle = k.Gone == ""
		if !k.Idle {
			c.Fail(k.Gone)
		}
	}
}

// Done implements replica.Step.
func (k *waker) Done(*replica.Txn) {
	defer k.srv.inFlight.Done()
	if k.probed() {
		return
	}
	if k.srv.coordinator != nil {
		k.ranInCluster()
	}
	k.ran()
	k.run()
}

// ran ends a command. After a reply, the next client at the same place is served.
func (k *waker) ran() {
	x := k.x.waiting
	k.call.sendEvents(&k.txn)
	drained := k.Idle || k.Drained && k.txn.Err() == nil
	k.starved = k.starved || k.Idle && k.x.Source == ""
	if (k.won || k.late) && !drained && k.at.kind != record.Stream {
		k.todo = slices.Insert(k.todo, 0, visit{at: k.at, why: lookAgain})
	}
	if k.won {
		if err := k.txn.Err(); err != nil {
			k.call.FailInstead(0, k.srv.unmet(err, &k.txn, k.call.s.TLS()))
		}
		k.srv.store.Changed(int64(k.txn.Changes()))
		k.add(k.srv.waits.placesOf(&k.txn))
	}
	k.srv.waits.mu.Lock()
	if !drained {
		k.follow(k.x)
	}
	k.addMissed(x, x.again.rest())
	k.srv.waits.mu.Unlock()
	k.txn.Trim()
	if k.won {
		x.again.upTo = k.txn.Pos()
		if bytes.HasPrefix(k.out.Bytes(), []byte("-")) {
			k.srv.stats.failedLater(k.call.row, errorCodeAt(k.out, 0))
		}
		x.later.Writer().Raw(k.out.Bytes())
		x.later.Done()
	}
}
