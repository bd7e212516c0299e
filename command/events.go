package command

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// Keyspace events tell subscribers what happens to keys: see notify-keyspace-events. A handler
// names its events with notify. They are published after its transaction has ended. On a standalone
// node the order of all events is that in which the transactions decided, so that it is the order
// of the changes.

// notify publishes an event of the command's i-th key. class is the letter of the event's class in
// notify-keyspace-events.
func (c *call) notify(class byte, name string, i int) {
	if c.events != nil && c.srv.publishes(class) {
		c.events.add(event{c.keys[i], name})
	}
}

// notifyExpiry publishes that the i-th key has got an expiry, unless it is 0. A time in the past
// has deleted the key.
func (c *call) notifyExpiry(expireAt int64, i int) {
	if expireAt != 0 {
		c.notify('g', "expire", i)
		if expireAt <= c.now {
			c.notify('x', "expired", i)
		}
	}
}

// notifyMoved publishes that a command has only changed when the i-th key expires. A time in the past
// has deleted the key.
func (c *call) notifyMoved(expireAt int64, i int) {
	if expireAt <= c.now {
		c.notify('g', "del", i)
		return
	}
	c.notify('g', "expire", i)
}

// publishes reports whether events of a class are published.
func (s *Server) publishes(class byte) bool {
	return strings.IndexByte(s.Settings().Events, class) >= 0
}

// event is something that has happened to a key.
type event struct {
	key  int // index in the transaction
	name string
}

// events are the keyspace events of a transaction. If its step runs again, it starts again with
// begin.
type events struct {
	list   []event
	own    int     // where those of the running command start
	notice *notice // on a standalone node, from the decision to the end of the transaction
}

// add adds an event. Collections are created and deleted after their handler, so the events of that
// find their places before and after those of other changes of the key.
func (e *events) add(x event) {
	same := func(y event) bool { return y.key == x.key && y.name != "keymiss" }
	at, own := len(e.list), e.list[e.own:]
	switch x.name {
	case "new":
		if i := slices.IndexFunc(own, same); i >= 0 {
			at = e.own + i
		}
	case "del":
		for at > e.own && !same(e.list[at-1]) {
			at--
		}
		if at == e.own {
			at = len(e.list)
		}
	}
	e.list = slices.Insert(e.list, at, x)
}

// beginEvents starts the list of events when a transaction decides. The first ones are those of the
// keys that have expired, which a write removes. Clients may wait for these keys.
func (c *call) beginEvents(t *replica.Txn) {
	c.srv.waits.markLapsed(t)
	e := c.events
	if e == nil {
		return
	}
	e.list, e.own = e.list[:0], 0
	if !t.Replicated() && t.Writes() && c.srv.publishes('x') {
		for i := range t.Len() {
			if t.Lapsed(i) {
				e.add(event{i, "expired"})
			}
		}
	}
}

// dropEvents drops the events of a transaction that has panicked.
func (c *call) dropEvents() {
	if c.events != nil {
		c.events.list = c.events.list[:0]
	}
}

// orderEvents gives the events their place among those of other transactions. The keys must be
// locked.
func (c *call) orderEvents(t *replica.Txn) {
	e := c.events
	if e == nil || c.srv.coordinator != nil || t.Left() || e.notice == nil && len(e.list) == 0 {
		return
	}
	if e.notice == nil {
		e.notice = new(notice)
		c.srv.notices.add(e.notice)
	}
	e.notice.events = e.named(t)
}

// sendEvents publishes the events after the end of the transaction.
func (c *call) sendEvents(t *replica.Txn) {
	e := c.events
	if e == nil || e.notice == nil && len(e.list) == 0 {
		return
	}
	if e.notice == nil {
		e.notice = new(notice)
		c.srv.notices.add(e.notice)
	}
	e.notice.events = nil
	if t.Err() == nil {
		e.notice.events = e.named(t) // of the last run
	}
	c.srv.notices.end(e.notice, c.srv.publishEvent)
	e.list, e.notice = e.list[:0], nil
}

func (e *events) named(t *replica.Txn) []keyEvent {
	all := make([]keyEvent, len(e.list))
	for i, x := range e.list {
		all[i] = keyEventOf(t.KeyAt(x.key), x.name)
	}
	return all
}

// keyEvent is an event for subscribers.
type keyEvent struct {
	database  uint8
	key, name string
}

func keyEventOf(k engine.Key, name string) keyEvent { return keyEvent{k.Space, string(k.Name), name} }

// publishEvent sends an event to the subscribers of its key, and to those of its name.
func (s *Server) publishEvent(e keyEvent) {
	database := strconv.Itoa(int(e.database))
	if s.publishes('K') {
		s.announce([]byte("__keyspace@"+database+"__:"+e.key), []byte(e.name))
	}
	if s.publishes('E') {
		s.announce([]byte("__keyevent@"+database+"__:"+e.name), []byte(e.key))
	}
}

// announce publishes the message of an event. Without forward it stays on this node, because clients of a cluster
// subscribe at each member.
func (s *Server) announce(channel, message []byte) {
	if s.actsAsOne() {
		s.cluster.Publish(channel, message)
	}
	s.hub.publish(channelTopic, channel, message, nil)
}

// notice has the events of a transaction.
type notice struct {
	events []keyEvent
	ended  bool
}

// notices puts the events of transactions into the order of their decisions.
type notices struct {
	mu sync.Mutex // guards the fields below
	// queue has the transactions that have decided but not ended, and those after them.
	queue []*notice
}

// add adds a transaction that is just deciding.
func (x *notices) add(n *notice) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.queue = append(x.queue, n)
}

// end records the end of a transaction. It publishes the events of all transactions that no earlier
// one holds up.
func (x *notices) end(n *notice, publish func(keyEvent)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	n.ended = true
	for len(x.queue) > 0 && x.queue[0].ended {
		for _, e := range x.queue[0].events {
			publish(e)
		}
		x.queue[0] = nil
		x.queue = x.queue[1:]
	}
}

// expired implements replica.Expired: it publishes the expiry of keys, and wakes the clients that wait
// for them. In a cluster only the primary of a key publishes it.
func (s *Server) expired(keys []engine.Key) (removed func()) {
	publishes, places := s.publishes('x'), s.waits.placesAt(keys)
	if !publishes && len(places) == 0 {
		return nil
	}
	view, n := s.topology.Load(), new(notice)
	for _, k := range keys {
		if publishes && (view == nil || view.advertised(k.Slot)) {
			n.events = append(n.events, keyEventOf(k, "expired"))
		}
	}
	s.notices.add(n)
	return func() {
		s.notices.end(n, s.publishEvent)
		s.wakeAt(places, nil)
	}
}
