package peer

import (
	"sync"
	"time"
)

// calls are the calls of a link without an answer, in the order in which they began.
//
// A call's frame is added to the outbox while mu is held and the call waits, and fail empties the outbox while it
// holds mu. So the frame of a failed call is never sent afterwards.
type calls struct {
	most int
	out  *outbox

	mu     sync.Mutex // guards the fields below; not held while a done function runs
	slots  []pending
	free   int32 // first of the free slots, which are linked by next
	oldest int32 // of the calls that wait
	newest int32
	count  int
	closed error // not nil: no call can begin
}

// pending is a slot for a call. The ID of the call contains the index of the slot, and the number of its use.
type pending struct {
	id         uint64
	began      time.Time
	done       func([]byte, error) // nil: the slot is free
	prev, next int32
}

const none = -1

// slotBits is the number of bits of an ID for the index of the slot.
const slotBits = 24

func newCalls(most int, out *outbox) *calls {
	return &calls{most: min(most, 1<<slotBits-1), out: out, free: none, oldest: none, newest: none}
}

// begin adds a call and returns its ID.
func (c *calls) begin(now time.Time, done func([]byte, error)) (uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed != nil:
		return 0, c.closed
	case c.count >= c.most:
		return 0, ErrFull
	}
	i := c.free
	if i == none {
		i = int32(len(c.slots))
		c.slots = append(c.slots, pending{id: uint64(i)})
	} else {
		c.free = c.slots[i].next
	}
	p := &c.slots[i]
	p.id += 1 << slotBits
	p.began, p.done = now, done
	p.prev, p.next = c.newest, none
	if c.newest == none {
		c.oldest = i
	} else {
		c.slots[c.newest].next = i
	}
	c.newest = i
	c.count++
	return p.id, nil
}

// send adds a call's frame to the outbox, unless the call has ended. It returns false if there is no room.
func (c *calls) send(id uint64, p *parcel) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.find(id) == none || c.out.put(p)
}

// find returns the slot of a call that waits, or none.
func (c *calls) find(id uint64) int32 {
	i := id & (1<<slotBits - 1)
	if i >= uint64(len(c.slots)) || c.slots[i].id != id || c.slots[i].done == nil {
		return none
	}
	return int32(i)
}

// remove frees a slot and returns its done function.
func (c *calls) remove(i int32) func([]byte, error) {
	p := &c.slots[i]
	if p.prev == none {
		c.oldest = p.next
	} else {
		c.slots[p.prev].next = p.next
	}
	if p.next == none {
		c.newest = p.prev
	} else {
		c.slots[p.next].prev = p.prev
	}
	done := p.done
	p.done, p.next = nil, c.free
	c.free = i
	c.count--
	return done
}

// end ends a call, unless it has ended before.
func (c *calls) end(id uint64, answer []byte, err error) {
	c.mu.Lock()
	i := c.find(id)
	if i == none {
		c.mu.Unlock()
		return
	}
	done := c.remove(i)
	c.mu.Unlock()
	done(answer, err)
}

// expire ends the calls that began at a time or earlier, and returns their number.
func (c *calls) expire(until time.Time) (n int) {
	for ; ; n++ {
		c.mu.Lock()
		if c.oldest == none || until.Before(c.slots[c.oldest].began) {
			c.mu.Unlock()
			return n
		}
		done := c.remove(c.oldest)
		c.mu.Unlock()
		done(nil, ErrTimeout)
	}
}

// fail ends all calls, and drops the frames that were not sent.
func (c *calls) fail(err error) {
	c.mu.Lock()
	var all []func([]byte, error)
	for c.oldest != none {
		all = append(all, c.remove(c.oldest))
	}
	c.out.drop()
	c.mu.Unlock()
	for _, done := range all {
		done(nil, err)
	}
}

// shut makes begin fail with err, or succeed again if err is nil.
func (c *calls) shut(err error) {
	c.mu.Lock()
	c.closed = err
	c.mu.Unlock()
}

func (c *calls) waiting() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.count
}
