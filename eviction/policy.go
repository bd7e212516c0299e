package eviction

import (
	"math"
	"math/rand/v2"
	"strings"
)

// Order says which keys are removed first.
type Order uint8

// The orders.
const (
	None          Order = iota // no key is removed
	LeastRecent                // LRU
	LeastFrequent              // LFU
	Random
	Soonest // those that expire first
)

// Policy is the settings of eviction. The zero Policy removes nothing.
type Policy struct {
	Order    Order
	Volatile bool // only keys with an expiry are removed
	Samples  int  // keys that are compared for each one that is removed

	LogFactor    int   // the greater it is, the more accesses a step of the counter takes
	DecayMinutes int64 // without an access, after which the counter loses a step; 0 means never
}

// Named returns the policy with a name of maxmemory-policy, without its numbers.
func Named(name string) Policy {
	keys, order, _ := strings.Cut(name, "-")
	orders := map[string]Order{"lru": LeastRecent, "lfu": LeastFrequent, "random": Random, "ttl": Soonest}
	return Policy{Order: orders[order], Volatile: keys == "volatile"}
}

// Use tells how a key was used. With LeastFrequent it is the counter, and the minute of the last access modulo
// 2^16. Otherwise it is the second of the last access modulo 2^24. It is never zero. All times here are Unix ms.
type Use = uint32

// newCount is the counter of a new key, so that it is not the first one to be removed.
const newCount = 5

func useOf(n uint32) Use { return max(n&(1<<24-1), 1) }

// UsedAt returns the Use of a key whose last access was at a time.
func UsedAt(at int64) Use { return useOf(uint32(at / 1000)) }

// Counted returns the Use of a key with a counter.
func Counted(count uint8, now int64) Use { return useOf(uint32(now/60_000)<<8 | uint32(count)) }

// Fresh returns the Use of a new key.
func (p *Policy) Fresh(now int64) Use {
	if p.Order == LeastFrequent {
		return Counted(newCount, now)
	}
	return UsedAt(now)
}

// Touch returns the Use of a key after an access.
func (p *Policy) Touch(u Use, now int64) Use {
	if p.Order != LeastFrequent {
		return UsedAt(now)
	}
	count := p.Count(u, now)
	steps := float64(max(int(count)-newCount, 0))
	if count < math.MaxUint8 && rand.Float64()*(steps*float64(p.LogFactor)+1) < 1 {
		count++
	}
	return Counted(count, now)
}

// Count returns the counter of a key.
func (p *Policy) Count(u Use, now int64) uint8 {
	if p.DecayMinutes == 0 {
		return uint8(u)
	}
	minutes := uint16(now/60_000) - uint16(u>>8)
	if minutes == math.MaxUint16 { // another goroutine has read the clock a moment later
		minutes = 0
	}
	return uint8(max(int64(uint8(u))-int64(minutes)/p.DecayMinutes, 0))
}

// LongestIdle is about the greatest result of Idle, 193 days. After that, a key seems to be new again.
const LongestIdle = 1<<24 - 1<<16

// Idle returns the seconds since the last access of a key.
func Idle(u Use, now int64) int64 {
	const wrap, ahead = 1 << 24, 60 // as in Count, the access may seem to be in the future
	return max((now/1000-int64(u)+ahead)&(wrap-1)-ahead, 0)
}

// Score returns a number that is the greater the sooner a key should be removed.
func (p *Policy) Score(u Use, expireAt, now int64) uint64 {
	switch p.Order {
	case LeastRecent:
		return uint64(Idle(u, now))
	case LeastFrequent:
		return math.MaxUint8 - uint64(p.Count(u, now))
	case Soonest:
		return uint64(math.MaxInt64 - expireAt)
	}
	return rand.Uint64()
}

// ByUse reports whether scores depend on the use of keys.
func (p *Policy) ByUse() bool { return p.Order == LeastRecent || p.Order == LeastFrequent }
