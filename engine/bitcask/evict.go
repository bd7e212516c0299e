package bitcask

import (
	"time"

	"github.com/rldb/rldb/engine"
)

// evict is the goroutine that removes values from memory that were not used lately. No call waits for it: while the
// cache is full, values do not become resident.
func (e *Engine) evict() {
	v := &evictor{}
	v.init(e, v)
	for {
		var retry <-chan time.Time
		if v.round() != nil { // the engine's health has the error
			retry = time.After(lookEvery)
		}
		select {
		case <-e.hot.wake:
		case <-retry:
		case <-e.quit:
			return
		}
	}
}

// evictor goes through the queue of resident values.
type evictor struct {
	writeBack
	ticket uint32
	full   bool // values must go
	stays  bool // the value is still resident
}

// round evicts values until the cache has room, and removes stale keys from the queue if there are many.
func (v *evictor) round() error {
	h := &v.e.hot
	stale := int64(0)
	if h.stale() {
		stale = h.queue.len.Load()
	}
	v.full = h.bytes() > h.high()
	for ; (v.full || stale > 0) && !v.e.closed.Load(); stale-- {
		k, ticket, size := h.queue.first()
		if size == 0 {
			return nil
		}
		v.ticket, v.stays, v.wrote = ticket, false, false
		if err := v.run(k); err != nil {
			return err
		}
		if v.stays {
			h.queued.Add(h.queue.push(&k, ticket))
		}
		h.queue.drop(size)
		h.queued.Add(-int64(size))
		if v.wrote {
			if err := v.e.waitForRoom(); err != nil {
				return err
			}
		}
		v.full = v.full && h.bytes() > h.low()
	}
	return nil
}

// Decide implements engine.Step.
func (v *evictor) Decide(t *engine.Txn) {
	loc, r := splitLocation(t.Old[0].Value)
	switch {
	case !r.is() || r.ticket() != v.ticket:
	case !v.full:
		v.stays = true
	case r.has(used):
		r[0] &^= used
		v.stays = true
	case r.has(dirty):
		v.refused = v.e.health.Refusal()
		if v.refused == nil {
			v.write(t, false)
		}
	default:
		v.e.hot.leave(&v.key[0], r)
		t.New[0] = v.put(t.Old[0].Meta, loc)
	}
}
