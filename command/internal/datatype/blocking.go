package datatype

import (
	"iter"
	"math"
	"math/big"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// Some commands wait until a collection has elements: BLPOP, BZPOPMIN, XREAD and others. Their rows
// have the flag Blocking. The handler looks for elements under the keys that awaited returns. If it
// finds none, it calls wait instead of replying:
//
//	func cmdBLPop(c *Call) {
//		timeout := c.secondsArg(len(c.Args) - 1)
//		if c.Failed {
//			return
//		}
//		for i := range c.awaited() {
//			if l := c.list(i); l.Len() > 0 {
//				… // removes an element and replies it
//				return
//			}
//		}
//		c.wait(WaitFor{Kind: record.List, Timeout: timeout})
//	}
//
// The client is blocked then. Commands that add elements call added. After their transaction, the
// handlers of the clients that wait for the key run again, in the order in which the clients came.
// awaited returns only this key then. A handler that finds nothing calls wait again.
//
// In a transaction or a script, wait replies a null array at once.

// WaitFor is what a command waits for.
type WaitFor struct {
	Kind    record.Type   // of the collections; keys with other types are ignored
	Timeout time.Duration // 0: none
	First   int           // the command waits only for so many of its keys, the first ones; 0: for all
	// Args are the words with which the handler runs again, if they differ from the original ones:
	// XREAD replaces $ by an ID. They are copied.
	Args [][]byte
	// Gone is the error that ends the wait when the key is deleted or gets another type. "": the
	// wait goes on.
	Gone string
}

// Woken is what a command must know that runs again after a wait.
type Woken struct {
	Key  int         // the number of the key that has elements
	Kind record.Type // see WaitFor
	Gone string
	Idle bool // the command has found nothing
	// Drained says that the command has taken the last elements for clients with its Wish.
	Drained bool
}

// Wish is what a client wants from a stream. If a client finds nothing, then neither do the others with the same source
// and the same or a greater ID.
type Wish struct {
	Source string // ">" and the name of a group, or "" for the stream itself
	After  collection.StreamID
}

// added must be called after elements were added to the collection under the i-th key, for which
// clients may wait.
func (c *Call) added(i int) {
	if c.Env.Awaited.Load() > 0 || c.Txn.Unlocked() { // without locks, clients may come meanwhile
		c.Txn.Mark(c.Keys[i])
	}
}

// replaced is called before the value of the i-th key is deleted or replaced. Clients that wait for a
// stream may have to know: see WaitFor.Gone.
func (c *Call) replaced(i int) {
	if c.Txn.Type(c.Keys[i]) == record.Stream {
		c.added(i)
	}
}

// awaited returns the numbers of the keys under which a blocking command must look for elements.
func (c *Call) awaited() iter.Seq[int] {
	return func(yield func(int) bool) {
		if c.Woken != nil {
			yield(c.Woken.Key)
			return
		}
		for i := 0; i < len(c.Keys) && yield(i); i++ {
		}
	}
}

// wait asks the caller to block the client until one of the command's keys has elements. The handler must have replied
// nothing, and must return then.
func (c *Call) wait(f WaitFor) {
	switch {
	case c.Woken != nil:
		c.Woken.Idle = true
	case c.InExec:
		c.W.NullArray()
	default:
		asked := f // a copy, so that the other cases allocate nothing
		c.Wait = &asked
	}
}

// maxTimeout is the longest time that a command waits. It is as good as unlimited.
const maxTimeout = 100 * 365 * 24 * time.Hour

// secondsArg returns argument i, a timeout in seconds with a fraction. 0 means no timeout. As in
// Redis, a fraction of a millisecond is rounded up, and the error of a number that is too large is
// the same as that of a negative one.
func (c *Call) secondsArg(i int) time.Duration {
	if n, ok := ParseInt(c.Args[i]); ok && n >= 0 && n <= int64(maxTimeout/time.Second) {
		return time.Duration(n) * time.Second
	}
	f, ok := parseLongDouble(c.Args[i])
	if !ok {
		c.Fail("ERR timeout is not a float or out of range")
		return 0
	}
	f.Mul(f, big.NewFloat(1000))
	ms, rounded := f.Int64()
	switch {
	case ms < 0, ms == math.MaxInt64 && rounded == big.Below:
		c.Fail("ERR timeout is negative")
	case rounded == big.Below:
		ms++
	}
	return time.Duration(min(ms, maxTimeout.Milliseconds())) * time.Millisecond
}
