package datatype

import (
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// Call is a command as its handler sees it. The caller reuses it, so a handler must keep nothing of it, least of all
// the arguments.
//
// Where a method has a parameter i, that is the number of a key among the command's keys, from 0.
type Call struct {
	// The caller sets these fields.
	W        *resp.Writer
	Args     [][]byte // Args[0] is the name
	Row      *Row     // valid only in handlers of this package
	Env      *Env
	Txn      *replica.Txn // the transaction on the keys
	Keys     []int        // the index in Txn of each key of the command
	Now      int64        // Unix ms, by the clock that decides expiry
	Wall     time.Time
	Mark     int     // where the reply starts
	Woken    *Woken  // nil unless the command runs again after a wait
	Shared   *Shared // nil unless collections stay open for the next commands
	Database uint8   // the one that the connection uses
	InExec   bool    // part of an EXEC or of a script, so it cannot wait
	InScript bool    // called by a script
	InBatch  bool    // shares its open collections with the other commands of a batch
	ReadsAll bool    // the user may read every key; set only for rows with Patterns

	// These are the results, besides the reply and the changes in Txn.
	Failed  bool     // the reply is an error
	stopped bool     // by stop
	Opened  []Opened // the collections that Save must store
	Wait    *WaitFor // nil unless the client must be blocked
	Events  *Events  // collects the keyspace events; nil if none are published

	digits [24]byte // memory for replyFloat; a local array would be allocated for each score
}

// Get returns the string under the command's i-th key. If the key has a value of another type, the
// handler ends with WRONGTYPE.
func (c *Call) Get(i int) (data []byte, ok bool) {
	if c.Txn.Type(c.Keys[i]) != record.String && c.Exists(i) {
		c.stop(ErrWrongType)
	}
	return c.Txn.Get(c.Keys[i])
}

// stop ends the handler. Its reply is only this error, or the one with which it has failed before.
func (c *Call) stop(text string) {
	if !c.Failed {
		c.FailInstead(c.Mark, text)
	}
	c.stopped = true
	panic(text) // see Interrupted
}

// Exists reports whether the i-th key has a value.
func (c *Call) Exists(i int) bool { return c.Txn.Exists(c.Keys[i]) }

// ExpireAt returns the time at which the i-th key expires in Unix ms, or 0 if it does not expire.
func (c *Call) ExpireAt(i int) int64 { return c.Txn.ExpireAt(c.Keys[i]) }

// Set sets the value of the i-th key. replica.Txn.Set says who owns data.
func (c *Call) Set(i int, data []byte, expireAt int64) {
	if !c.Exists(i) {
		c.Notify('n', "new", i)
	}
	c.replaced(i)
	c.Txn.Set(c.Keys[i], data, expireAt)
}

// Del deletes the i-th key.
func (c *Call) Del(i int) {
	c.replaced(i)
	c.Txn.Delete(c.Keys[i])
}

// scratch returns memory that stays valid as long as the transaction needs it for a value.
func (c *Call) scratch(n int) []byte { return c.Txn.Scratch(n) }

// Interrupted ends a handler that has panicked with e on purpose: it has called stop, or a page of a collection cannot
// be had now, or a collection is damaged. In the second case the transaction decides again later. Any other panic
// continues.
func (c *Call) Interrupted(e any) (damaged bool) {
	switch {
	case c.Txn.Again():
		c.W.Truncate(c.Mark)
		c.Failed = true // so that this run does not count
		if c.Shared != nil {
			c.Shared.Reset()
		}
	case c.stopped:
	case e == any(collection.ErrFormat), c.usesCollections() && collection.IsDamage(e):
		c.FailInstead(c.Mark, ErrDamaged)
		c.discard()
		damaged = true
	default:
		panic(e)
	}
	c.stopped = false
	return damaged
}

// usesCollections reports whether the command has opened a collection, or was storing a shared one.
func (c *Call) usesCollections() bool { return len(c.Opened) > 0 || c.Shared != nil && c.Shared.lost }

// separate ends the handler of a command in a batch. The command then runs again by itself.
func (c *Call) separate() {
	if c.InBatch {
		c.stop("")
	}
}
