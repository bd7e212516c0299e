package record

import "sync/atomic"

// HLC is a hybrid logical time (Kulkarni et al., Logical Physical Clocks, 2014). The upper 48 bits
// are Unix milliseconds. The lower 16 are a counter that orders events within a millisecond.
type HLC uint64

const counterBits = 16

// Milli returns the time's Unix milliseconds.
func (t HLC) Milli() int64 { return int64(t >> counterBits) }

// Far reports whether t is far ahead of the clock that issued it: see Clock.
func (t HLC) Far() bool { return t&1 == 1 }

// MaxAhead is how many milliseconds a time may be ahead of the node's time and still advance a
// Clock. Without this limit, one node with a wrong clock would advance the clocks of all others.
const MaxAhead = 500

// Clock is a node's hybrid logical clock, based on the node's time. It never goes back and never
// issues the same time twice, whatever the node's time does. It is safe for concurrent use.
//
// There are two counters. last is the clock itself, and issues even times. far issues odd times.
// They are for records that must be newer than a record from too far in the future, because the
// clock must not advance to such a time. So the two never issue the same time, even if a write with
// an issued time fails.
//
// Expiry depends on the node's time itself, which timestamps do not influence: see Milli.
type Clock struct {
	now        func() int64 // returns the node's time, Unix ms
	last       atomic.Uint64
	far        atomic.Uint64
	expiryTime atomic.Int64 // the latest time that expiry was based on, or unknown
}

// unknown is earlier than every time. It means that the node's time is not known yet.
const unknown = -1

// NewClock returns a Clock. now returns the node's time in Unix milliseconds.
func NewClock(now func() int64) *Clock { return &Clock{now: now} }

// Next returns a new time that is later than all times the clock has returned.
func (c *Clock) Next() HLC { return c.After(0, c.now()) }

// After returns a new time that is later than floor, and than all times the clock has returned.
// milli is the node's time, for callers that know it already. If floor is more than MaxAhead ahead
// of milli, it does not advance the clock.
func (c *Clock) After(floor HLC, milli int64) HLC {
	now := uint64(milli) << counterBits
	for {
		last := c.last.Load()
		next := max(now, last+1)
		if uint64(floor) >= next {
			if tooFarAhead(floor, milli) {
				return c.issueFar(floor)
			}
			next = uint64(floor) + 1
		}
		next += next & 1
		if c.last.CompareAndSwap(last, next) {
			return HLC(next)
		}
	}
}

// issueFar returns a new time later than floor without advancing the clock.
func (c *Clock) issueFar(floor HLC) HLC {
	for {
		far := c.far.Load()
		next := max(far, uint64(floor)) + 1
		next |= 1
		if c.far.CompareAndSwap(far, next) {
			return HLC(next)
		}
	}
}

func tooFarAhead(t HLC, milli int64) bool { return t.Milli() > milli+MaxAhead }

// Observe advances the clock to a time that another node has issued. If t is more than MaxAhead
// ahead of the node's time, the clock does not change and Observe returns true. The caller should
// report this, but must merge the record with t nevertheless.
func (c *Clock) Observe(t HLC) (tooFar bool) {
	last := c.last.Load()
	if uint64(t) <= last { // true for about every second call; reading the time costs more than the rest
		return false
	}
	if tooFarAhead(t, c.now()) {
		return true
	}
	for uint64(t) > last && !c.last.CompareAndSwap(last, uint64(t)) {
		last = c.last.Load()
	}
	return false
}

// Last returns the latest time that the clock has issued or observed.
func (c *Clock) Last() HLC { return HLC(c.last.Load()) }

// Milli returns the time that expiry is based on, Unix ms. It never goes back, so an expired key
// stays expired. Until the node's time is known, it is 0, at which nothing has expired.
func (c *Clock) Milli() int64 { return c.MilliAt(c.now()) }

// MilliAt is like Milli, for callers that know the node's time already.
func (c *Clock) MilliAt(milli int64) int64 {
	for {
		shown := c.expiryTime.Load()
		switch {
		case shown == unknown:
			return 0
		case milli <= shown:
			return shown
		case c.expiryTime.CompareAndSwap(shown, milli): // one swap per millisecond
			return milli
		}
	}
}

// Latest returns the latest time that expiry was based on, after moving it up to the times that the clock has observed.
// So it is not before the time of another node that this one has heard of, unless that is more than MaxAhead ahead.
// Latest does not read the node's time.
func (c *Clock) Latest() int64 {
	shown := c.MilliAt(0)
	if observed := c.Last().Milli(); observed > shown && observed <= shown+MaxAhead {
		return c.MilliAt(observed)
	}
	return shown
}

// Report returns a time for other nodes to observe. It is not before Last, nor before any time that expiry was based on.
func (c *Clock) Report() HLC { return max(c.Last(), HLC(c.MilliAt(0))<<counterBits) }

// SetKnown says whether the node's time is known. Initially it is. It must be known before an
// expiry is set.
func (c *Clock) SetKnown(known bool) {
	if known {
		c.expiryTime.CompareAndSwap(unknown, 0)
	} else {
		c.expiryTime.Store(unknown)
	}
}

// MaxBack is how many ms the node's time may go back before the base of expiry must be corrected.
const MaxBack = 1000

// Correct bases expiry on the node's time again, after a correction of more than MaxBack. Otherwise
// nothing would expire until the node's time has caught up.
func (c *Clock) Correct(milli int64) {
	if shown := c.expiryTime.Load(); shown > milli+MaxBack {
		c.expiryTime.CompareAndSwap(shown, milli)
	}
}
