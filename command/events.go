package command

import (
	"strconv"
	"strings"
	"sync"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// Keyspace events tell subscribers what happens to keys: see notify-keyspace-events. A handler
// names its events with Notify. They are published after its transaction has ended. On a standalone
// node the order of all events is that in which the transactions decided, so that it is the order
// of the changes.

// publishes reports whether events of a class are published.
func (s *Server) publishes(class byte) bool {
	return strings.IndexByte(s.Settings().Events, class) >= 0
}

// events are the keyspace events of a transaction. If its step runs again, beginEvents starts the list again.
type events struct {
	datatype.Events
	notice *notice // on a standalone node, from the decision to the end of the transaction
}

// collectEvents makes the command add its events to e. If e is nil, none are published.
func (c *call) collectEvents(e *events) {
	c.events, c.Events = e, nil
	if e != nil {
		c.Events = &e.Events
	}
}

// beginEvents starts the list of events when a transaction decides. The first ones are those of the
// keys that have expired, which a write removes. Clients may wait for these keys.
func (c *call) beginEvents(t *replica.Txn) {
	c.srv.waits.markLapsed(t)
	e := c.events
	if e == nil {
		return
	}
	e.List, e.Own = e.List[:0], 0
	if !t.Replicated() && t.Writes() && c.srv.publishes('x') {
		for i := range t.Len() {
			if t.Lapsed(i) {
				e.Add(datatype.Event{Key: i, Name: "expired"})
			}
		}
	}
}

// dropEvents drops the events of a transaction that has panicked.
func (c *call) dropEvents() {
	if c.events != nil {
		c.events.List = c.events.List[:0]
	}
}

// orderEvents gives the events their place among those of other transactions. The keys must be
// locked.
func (c *call) orderEvents(t *replica.Txn) {
	e := c.events
	if e == nil || c.srv.coordinator != nil || t.Left() || e.notice == nil && len(e.List) == 0 {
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
	if e == nil || e.notice == nil && len(e.List) == 0 {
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
	e.List, e.notice = e.List[:0], nil
}

func (e *events) named(t *replica.Txn) []keyEvent {
	all := make([]keyEvent, len(e.List))
	for i, x := range e.List {
		all[i] = keyEventOf(t.KeyAt(x.Key), x.Name)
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
	database := strconv.Itoa(int(s.numbering().shown(e.database)))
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
		s.publish(channelTopic, channel, message, nil, nil)
		return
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
