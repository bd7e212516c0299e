package datatype

import (
	"slices"
	"strings"
)

// Notify publishes an event of the command's i-th key. class is the letter of the event's class in
// notify-keyspace-events.
func (c *Call) Notify(class byte, name string, i int) {
	if c.Events != nil && strings.IndexByte(c.settings().Events, class) >= 0 {
		c.Events.Add(Event{c.Keys[i], name})
	}
}

// notifyExpiry publishes that the i-th key has got an expiry, unless it is 0. A time in the past
// has deleted the key.
func (c *Call) notifyExpiry(expireAt int64, i int) {
	if expireAt != 0 {
		c.Notify('g', "expire", i)
		if expireAt <= c.Now {
			c.Notify('x', "expired", i)
		}
	}
}

// notifyMoved publishes that a command has only changed when the i-th key expires. A time in the past
// has deleted the key.
func (c *Call) notifyMoved(expireAt int64, i int) {
	if expireAt <= c.Now {
		c.Notify('g', "del", i)
		return
	}
	c.Notify('g', "expire", i)
}

// Event is something that has happened to a key.
type Event struct {
	Key  int // index in the transaction
	Name string
}

// Events are the keyspace events of a transaction, in the order in which they are published.
type Events struct {
	List []Event
	Own  int // where those of the running command start
}

// Add adds an event. Collections are created and deleted after their handler, so the events of that
// find their places before and after those of other changes of the key.
func (e *Events) Add(x Event) {
	same := func(y Event) bool { return y.Key == x.Key && y.Name != "keymiss" }
	at, own := len(e.List), e.List[e.Own:]
	switch x.Name {
	case "new":
		if i := slices.IndexFunc(own, same); i >= 0 {
			at = e.Own + i
		}
	case "del":
		for at > e.Own && !same(e.List[at-1]) {
			at--
		}
		if at == e.Own {
			at = len(e.List)
		}
	}
	e.List = slices.Insert(e.List, at, x)
}
