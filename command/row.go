package command

import (
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
)

// flag is a property of a command.
type flag = datatype.Flag

// The flags that commands on values have too. Package datatype explains them.
const (
	write        = datatype.Write
	readonly     = datatype.ReadOnly
	denyoom      = datatype.DenyOOM
	admin        = datatype.Admin
	noscript     = datatype.NoScript
	blocking     = datatype.Blocking
	fast         = datatype.Fast
	movable      = datatype.Movable
	metaOnly     = datatype.MetaOnly
	mayReplicate = datatype.MayReplicate
	extension    = datatype.Extension
	typed        = datatype.Typed
	batchable    = datatype.Batchable
	partial      = datatype.Partial
	noTouch      = datatype.NoTouch
)

// The other flags that COMMAND shows, followed by internal ones.
const (
	pubsub = datatype.NextFlag << iota
	loading
	stale
	skipMonitor
	skipSlowlog
	noAuth
	noMandatoryKeys
	noAsyncLoading
	noMulti
	allowBusy

	// anywhere: the command has no keys, and uses neither the store nor anything that waits. So it
	// may run while the keys of a transaction are locked.
	anywhere
	// queueless: runs at once inside MULTI (EXEC, DISCARD, …).
	queueless
	// subscribed: allowed for a RESP2 client with subscriptions.
	subscribed
	// unpaused: runs even while CLIENT PAUSE holds all commands.
	unpaused
	// endsMulti: allowed for a client in MULTI even if there is no memory left.
	endsMulti
	// anyType: reads keys of any type, so that it must not miss those in the log of their slot.
	anyType
	// watches: reads versions that a later command compares.
	watches
	// wholeRecord: works on the whole record of its key, not on values in a transaction.
	wholeRecord
	// inSeries: may be in a series, if its words allow that.
	inSeries
	// usesShared: needs what the members share with forward all.
	usesShared
)

// flagNames are the flags in COMMAND INFO, in its order.
var flagNames = []struct {
	bit  flag
	name string
}{
	{write, "write"}, {readonly, "readonly"}, {denyoom, "denyoom"}, {admin, "admin"},
	{pubsub, "pubsub"}, {noscript, "noscript"}, {blocking, "blocking"}, {loading, "loading"},
	{stale, "stale"}, {skipMonitor, "skip_monitor"},
	// Redis excludes scripts from MONITOR because they report their commands themselves. This
	// server shows them like all other commands.
	{noMandatoryKeys, "skip_monitor"}, {skipSlowlog, "skip_slowlog"}, {fast, "fast"},
	{noAuth, "no_auth"}, {noMandatoryKeys, "no_mandatory_keys"}, {noAsyncLoading, "no_async_loading"},
	{noMulti, "no_multi"}, {movable, "movablekeys"}, {allowBusy, "allow_busy"},
}

// handler runs a command.
type handler func(c *call)

// row describes a command.
type row struct {
	name  string // lower case; of a subcommand only its own word
	arity int    // number of words, including the name; -n: at least n
	flags flag
	// The positions of the keys among the words: the first, the last (negative: from the end) and
	// the distance between them. By default a command with an access has one key, after its name.
	// keys replaces them if the positions depend on the words.
	first, last, step int
	keys              datatype.KeysFunc
	target            targetFunc // nil if all keys are in the connection's database
	access            string     // what the command does to its keys: "RO access", "RW access update", …
	// member is the position of a word that names a member or field of the key (negative: from the end), or 0.
	member int
	// reads reports whether a metaOnly command with these words reads old values after all. nil:
	// never.
	reads func(args [][]byte) bool
	// overwrites reports whether a write with these words is an overwrite: it does not depend on
	// the old data, not even on whether the key exists. nil: never.
	overwrites func(args [][]byte) bool
	// grows returns the minimum length of the value that a command with these words makes, if that
	// can be much longer than the words. nil: it never is.
	grows func(args [][]byte) int64
	// anchors returns keys that the transaction gets although the words name none, so that a cluster knows its slots. It
	// may be nil. A command that has it finds its keys while it runs.
	anchors func(args [][]byte, n numbering) []engine.Key
	spec    *datatype.Row // of a command on values, or nil
	run     handler
	// after runs in the session's turn after run, which ran while the keys were locked and must not
	// touch the client.
	after handler
	sub   []row

	// Documentation. COMMAND DOCS parses syntax; docs.go explains its grammar.
	group      string
	since      string
	complexity string
	summary    string
	syntax     string
	cats       string // ACL categories in addition to those that follow from the flags

	// Set by newTable.
	full     string // "config|get"
	index    int
	accesses [][]string // the words of each part of access
	parent   *row
	table    *table // the subcommands
	withAll  *row   // replaces the row with forward all; may be nil
}

// has reports whether the row has all of the given flags.
func (r *row) has(f flag) bool { return r.flags&f == f }

// isMetaOnly reports whether the command with these words needs no old values.
func (r *row) isMetaOnly(args [][]byte) bool {
	return r.has(metaOnly) && (r.reads == nil || !r.reads(args))
}

// isOverwrite reports whether the command with these words is an overwrite.
func (r *row) isOverwrite(args [][]byte) bool { return r.overwrites != nil && r.overwrites(args) }

// onValues reports whether the command is a transaction on the values of its keys.
func (r *row) onValues() bool { return r.keyed() && !r.has(wholeRecord) }

// any reports whether the row has one of the given flags.
func (r *row) any(f flag) bool { return r.flags&f != 0 }

// notKey is the access of words that are routed like keys but are none: channels.
const notKey = "not_key"

// keyed reports whether the command's words can name keys.
func (r *row) keyed() bool { return (r.first != 0 || r.keys != nil) && r.access != notKey }

// arityOK reports whether a command may have n words.
func (r *row) arityOK(n int) bool {
	if r.arity < 0 {
		return n >= -r.arity
	}
	return n == r.arity
}

// keyPositions appends the positions of the keys among args to pos. args must have the number of
// words that the arity requires.
func (r *row) keyPositions(args [][]byte, pos []int) ([]int, bool) {
	if r.keys != nil {
		return r.keys(args, pos)
	}
	if r.first == 0 {
		return pos, true
	}
	last := r.last
	if last < 0 {
		last += len(args)
	}
	for i := r.first; i <= last && i < len(args); i += r.step {
		pos = append(pos, i)
	}
	return pos, true
}
