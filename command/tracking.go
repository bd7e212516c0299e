package command

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// Clients that cache values get a message when these change: see CLIENT TRACKING. A key is remembered before it is
// read, and the message is sent after the change is visible. So a client that has read an old value always gets
// a message. The message follows the reply with that value: see resp.Session.KeepOrder.
//
// The store reports all changes of this node's copies. So in a cluster it does not matter which node has carried
// out a write.

// tracking has the keys and prefixes of all clients. As in Redis, it does not distinguish databases.
type tracking struct {
	srv      *Server
	outboxes outboxes
	wanted   atomic.Bool // other members want the changes; it changes only with mu held

	mu       sync.Mutex // guards the fields below; the hub's lock and that of the clients may be taken after it
	clients  map[int64]*client
	keys     map[string][]int64 // the IDs of the clients that have read a key, ascending; some may have gone
	items    int                // number of these IDs
	bytes    int                // of the keys' names
	prefixes map[string]map[*client]struct{}
	lengths  map[int]int // number of prefixes by their length
}

// mostTracked bounds the memory of the table of keys: their names and 8 bytes for each client.
const mostTracked = 512 << 20

// start starts or changes the tracking of a client.
func (x *tracking) start(cl *client, t *tracker) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.clients) == 0 {
		x.clients, x.keys = map[int64]*client{}, map[string][]int64{}
		x.prefixes, x.lengths = map[string]map[*client]struct{}{}, map[int]int{}
		defer x.listen()
	}
	x.clients[cl.s.ID()] = cl
	x.countTopics(cl.tracker.Swap(t), t)
	for _, prefix := range t.prefixes {
		if x.prefixes[prefix] == nil {
			x.prefixes[prefix] = map[*client]struct{}{}
			x.lengths[len(prefix)]++
		}
		x.prefixes[prefix][cl] = struct{}{}
	}
}

// stop ends the tracking of a client. Its keys stay in the table until they change, or until no client tracks.
func (x *tracking) stop(cl *client) {
	t := cl.tracker.Load()
	if t == nil {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	cl.tracker.Store(nil)
	x.countTopics(t, nil)
	for _, prefix := range t.prefixes {
		delete(x.prefixes[prefix], cl)
		if len(x.prefixes[prefix]) > 0 {
			continue
		}
		delete(x.prefixes, prefix)
		x.lengths[len(prefix)]--
		if x.lengths[len(prefix)] == 0 {
			delete(x.lengths, len(prefix))
		}
	}
	delete(x.clients, cl.s.ID())
	if len(x.clients) == 0 {
		x.listen()
		x.keys, x.items, x.bytes = nil, 0, 0
	}
}

// remember notes that a client is about to read a key.
func (x *tracking) remember(cl *client, name []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	id := cl.s.ID()
	ids, known := x.keys[string(name)]
	if _, has := slices.BinarySearch(ids, id); has || x.clients[id] == nil {
		return
	}
	x.items -= len(ids)
	if len(ids) == cap(ids) { // before it grows
		ids = slices.DeleteFunc(ids, func(id int64) bool { return x.clients[id] == nil })
	}
	i, _ := slices.BinarySearch(ids, id)
	x.keys[string(name)], x.items = slices.Insert(ids, i, id), x.items+len(ids)+1
	if !known {
		x.bytes += len(name)
	}
	x.trim(2)
}

// trim drops up to n keys while there are too many, and invalidates them. It reports whether there still are. The
// caller must hold mu.
func (x *tracking) trim(n int) (more bool) {
	limit := x.srv.Settings().TrackedKeys
	tooMany := func() bool { return limit > 0 && len(x.keys) > limit || x.bytes+8*x.items > mostTracked }
	if !tooMany() {
		return false
	}
	for name := range x.keys { // in a random order
		x.invalidate([]byte(name), 0)
		if !tooMany() {
			return false
		}
		n--
		if n <= 0 && x.bytes+8*x.items <= mostTracked {
			break
		}
	}
	return true
}

// followLimit drops some keys above a limit that was lowered, and the rest in the background.
func (x *tracking) followLimit() {
	x.mu.Lock()
	more := x.trim(256)
	x.mu.Unlock()
	if more {
		x.srv.background.start(x.followLimit)
	}
}

// changed implements replica.Changes.
func (x *tracking) changed(changes []replica.Change) {
	x.report(changes)
	x.changedHere(changes)
}

// changedHere tells this node's tracking clients of changes.
func (x *tracking) changedHere(changes []replica.Change) {
	type listener struct {
		cl     *client
		prefix string
	}
	var order []listener
	var names map[listener][][]byte
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, c := range changes {
		x.invalidate(c.Name, c.Origin)
		for n := range x.lengths {
			if n > len(c.Name) {
				continue
			}
			for cl := range x.prefixes[string(c.Name[:n])] {
				if cl.tracker.Load().noLoop && cl.s.ID() == c.Origin {
					continue
				}
				if names == nil {
					names = map[listener][][]byte{}
				}
				to := listener{cl: cl, prefix: string(c.Name[:n])}
				names[to] = append(names[to], c.Name)
				if len(names[to]) == 1 {
					order = append(order, to)
				}
			}
		}
	}
	for _, to := range order {
		x.send(to.cl, names[to])
	}
}

// invalidate tells the clients that have read a key, and forgets them. A client with NOLOOP that has changed
// the key itself is not told. It stays in the table, because a later command of its transaction may have read
// the key. The caller must hold mu.
func (x *tracking) invalidate(name []byte, origin int64) {
	ids, known := x.keys[string(name)]
	if !known {
		return
	}
	x.items -= len(ids)
	ids = slices.DeleteFunc(ids, func(id int64) bool {
		cl := x.clients[id]
		if cl == nil {
			return true
		}
		t := cl.tracker.Load()
		if t.noLoop && id == origin {
			return false
		}
		if !t.broadcast {
			x.send(cl, [][]byte{name})
		}
		return true
	})
	x.items += len(ids)
	if len(ids) > 0 {
		x.keys[string(name)] = ids
		return
	}
	delete(x.keys, string(name))
	x.bytes -= len(name)
}

// expire invalidates a key although it may not have changed.
func (x *tracking) expire(name []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.invalidate(name, 0)
}

// expireAll tells a client to drop all values.
func (x *tracking) expireAll(cl *client) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.send(cl, nil)
}

// InvalidateAll tells the clients that cache values to drop all of them. Any goroutine may call it.
func (s *Server) InvalidateAll() {
	x := &s.tracking
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, cl := range x.clients {
		x.send(cl, nil)
	}
	if len(x.keys) > 0 {
		x.keys, x.items, x.bytes = map[string][]int64{}, 0, 0
	}
}

// invalidations is the channel that RESP2 clients seem to get the messages from.
const invalidations = "__redis__:invalidate"

// send tells a client that keys have changed, or all keys if names is nil. The caller must hold mu.
func (x *tracking) send(cl *client, names [][]byte) {
	t, to := cl.tracker.Load(), cl
	if t.redirect != 0 {
		to = x.srv.clientWith(t.redirect)
	}
	switch {
	case t.remote != nil:
		x.redirect(t.remote, names)
	case to == nil:
		x.broken(cl, t)
	default:
		x.push(to, t.redirect != 0, names)
	}
}

// broken tells a client that the target of its REDIRECT is gone.
func (x *tracking) broken(cl *client, t *tracker) {
	h := &x.srv.hub
	h.mu.RLock()
	defer h.mu.RUnlock()
	cl.mark(markRedirectBroken, true)
	if cl.proto.Load() == 3 {
		w := message3("tracking-redir-broken")
		w.Int(t.redirect)
		cl.s.Push(w.Bytes(), nil)
	}
}

// push sends the message of send to a client of this node.
func (x *tracking) push(to *client, redirected bool, names [][]byte) {
	h := &x.srv.hub // while its lock is held, the protocol and the subscriptions of a client stay the same
	h.mu.RLock()
	defer h.mu.RUnlock()
	var w *resp.Writer
	switch {
	case to.proto.Load() == 3:
		w = message3("invalidate")
	case redirected && to.kind() == typePubSub:
		w = resp.NewWriter(2, nil)
		w.Array(3)
		w.BulkString("message")
		w.BulkString(invalidations)
	default:
		return // it could not tell a message from a reply
	}
	if names == nil {
		w.Null()
	} else {
		w.Array(len(names))
	}
	for _, name := range names {
		w.Bulk(name)
	}
	to.s.Push(w.Bytes(), nil)
}

// message3 begins a message of RESP3 with a word and one more value.
func message3(word string) *resp.Writer {
	w := resp.NewWriter(3, make([]byte, 0, 96))
	w.Push(2)
	w.BulkString(word)
	return w
}

// counts returns the figures of INFO.
func (x *tracking) counts() (clients, keys, items, prefixes int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.clients), len(x.keys), x.items, len(x.prefixes)
}
