package engine

import (
	"bytes"
	"errors"

	"github.com/spaolacci/murmur3"
)

// Slots is the number of slots of a space, as in Redis Cluster.
const Slots = 16384

// SpaceCount is the number of spaces. Each has keys of its own. Space 0 is the only one that 0.1.0 knows.
const SpaceCount = 56

// Spaces is the number of spaces that version 0.2.0 knows.
//
// Deprecated: Use SpaceCount.
const Spaces = 50

// MaxKey and MaxValue bound an entry, in bytes. A value is the encoded record: a client's value of
// up to 512 MiB and the data around it.
const (
	MaxKey   = 512 << 20
	MaxValue = 1 << 30
)

// Large is the size in bytes of names and values from which a transaction must not run on a
// connection loop, because copying it would delay other clients. Callers that know the size pass
// such a transaction to Start without calling Try.
const Large = 4 << 20

// Errors that all engines use. Test for them with errors.Is.
var (
	// ErrClosed means that the engine was closed before the call ran.
	ErrClosed = errors.New("engine: closed")
	// ErrTooLarge means that a key or value exceeds MaxKey or MaxValue. Nothing has changed.
	ErrTooLarge = errors.New("engine: key or value too large")
	// ErrFull means that the engine has no address space left. Nothing has changed.
	ErrFull = errors.New("engine: no room left")
	// ErrBroken means that the engine refuses writes until it is opened again: see Health.
	ErrBroken = errors.New("engine: broken, writes are refused")
	// ErrDiskFull means that the engine refuses writes until the disk accepts them again.
	ErrDiskFull = errors.New("engine: disk full, writes are refused")
	// ErrCorrupt means that data on disk differs from what was written.
	ErrCorrupt = errors.New("engine: corrupt")
)

// Key identifies an entry by its space, its slot, its hash and its name. The entries of a slot in a
// space are sorted by (Hash, Name).
type Key struct {
	Slot  uint16
	Space uint8
	Hash  uint64 // Hash(Name)
	Name  []byte
}

// Is reports whether k and o are equal.
func (k *Key) Is(o *Key) bool {
	return k.Hash == o.Hash && k.Slot == o.Slot && k.Space == o.Space && bytes.Equal(k.Name, o.Name)
}

// Hash returns the hash that orders the entries of a slot: murmur3-64 of the key.
func Hash(name []byte) uint64 { return murmur3.Sum64(name) }

// Meta is a small opaque block that the replica stores with each entry, so that counts, expiry and
// digests do not need the value.
type Meta [16]byte

// Use is 24 opaque bits that a Cache keeps with each entry, in memory only. They are zero until they are set.
type Use = uint32

// Toucher returns the Use of an entry after an access. It is called under the rules of Decide.
type Toucher interface{ Touch(Use) Use }

// Entry is what an engine stores under a key. Value is the engine's own memory. It is valid until
// the call that received the Entry returns, and must not be changed.
type Entry struct {
	Found bool
	Meta  Meta
	Use   Use    // before the transaction has touched it
	Ref   uint32 // says where the entry is, if it is not 0: see Txn.Add
	Room  int    // the length up to which Edit can make Value longer; 0 if Edit is not possible
	Value []byte
}

// Action is what a step wants to do with a key.
type Action uint8

// The actions of a step.
const (
	Keep   Action = iota // leave the entry as it is, or missing
	Put                  // store Head followed by Body under the key
	Delete               // remove the entry, if it exists
	// Edit writes Head to the start of the old value, and Body to it from At on. Zeros fill what lies
	// between its old end and At. It must not become longer than Room.
	Edit
)

// Change is a step's decision on one key. Body may share memory with the engine only if that is the
// old Value of the same key. The engine copies what it stores.
type Change struct {
	Action Action
	Varies bool // the value will grow and shrink in small steps, so an engine may keep room for it
	Cached bool // only for Put: the entry is a copy of data on disk, so the memory engine counts it apart
	Meta   Meta
	Use    Use // only for Put; zero keeps that of the old entry
	Head   []byte
	Body   []byte
	At     int // only for Edit
	// Diff is nil, or the edit of package delta that turns the old Value into the new one. An engine may log it
	// unchecked. It is only for Put, and not for MetaOnly.
	Diff []byte
}

// Visitor receives the entries of a scan in order.
type Visitor interface {
	// Visit is called with the slot locked, under the rules of Decide. It returns false to end the
	// scan.
	Visit(k Key, e Entry) bool
}

// Scan reads the entries of a slot in a space, in order, from the first one whose hash is at least
// From. The Visitor decides where it ends.
type Scan struct {
	Slot   uint16
	Space  uint8
	From   uint64
	Values bool // pass values to the Visitor, not only keys and metas
	Visit  Visitor
	Done   func(*Scan) // called at the end of a started scan
	Err    error
}

// Stats are the statistics of an engine. They count every entry, whatever it means to the replica.
type Stats struct {
	Keys      int64 // entries
	LiveBytes int64 // bytes of keys, metas and values
	UsedBytes int64 // memory of the entries, including free room and the index
	DiskBytes int64 // bytes on disk; 0 for the memory engine
	Extra     []Figure
}

// Figure is a line of INFO that only one engine has.
type Figure struct {
	Name  string
	Value int64
}

// Flag returns a figure that is 0 or 1.
func Flag(name string, set bool) Figure {
	if set {
		return Figure{name, 1}
	}
	return Figure{name, 0}
}

// Engine stores entries. All methods are safe for concurrent use.
//
// Try and TryScan never wait for a disk or copy Large entries. If they return false, nothing has
// happened. Then the caller copies what it wants to keep and calls Start or StartScan. Those return
// at once, run on the engine's bounded pool, and call Done at the end. Start may also be called
// without Try.
type Engine interface {
	Try(t *Txn) bool
	Start(t *Txn)
	TryScan(s *Scan) bool
	StartScan(s *Scan)

	// Prefetch announces keys that will probably be used next, and the mode of these transactions. An
	// engine may load data into caches. It changes nothing and never waits for a disk.
	Prefetch(keys []Key, mode Mode)

	// Flush passes everything written so far to the operating system, on the caller's goroutine.
	// After that the data survives the end of this process. A connection loop calls it once before
	// it sends a round of replies. It may wait for the system, so the caller must not hold a lock.
	// It may leave large transactions that are being written, and all later ones, to other
	// goroutines. Await reports their end and their errors.
	Flush() error
	// Await calls done when everything up to pos is as durable as the engine's settings promise. It
	// does so at once, or later from another goroutine.
	Await(pos Position, done func(error))

	// Len returns the number of entries of a slot in a space. It does not wait for a lock.
	Len(slot uint16, space uint8) int64
	// Drop removes all entries of a slot in a space.
	Drop(slot uint16, space uint8) error
	Stats() Stats
	// UsedBytes returns Stats().UsedBytes, but is cheap enough to be called before every write.
	UsedBytes() int64
	// Sync makes everything durable, whatever the settings are.
	Sync() error
	// Close syncs and releases everything. Later calls fail with ErrClosed. No other call may be
	// running.
	Close() error
}

// Ordered is an optional interface of engines.
type Ordered interface {
	// InOrder reports whether started writes take effect and become visible in the order of their start,
	// and Try never executes a write before them.
	InOrder() bool
}

// Cache is an optional interface of engines that free memory when an entry is removed. They keep a Use.
type Cache interface {
	// Use returns the Use of an entry, and then touches it unless touch is nil. It never waits for a disk.
	Use(k Key, touch Toucher) (u Use, found bool)
	// HeldBytes is UsedBytes without the room that new entries can use, and without what is held only for a moment.
	HeldBytes() int64
}

// Noter is an optional interface of engines that keep a note of their caller from a clean stop to
// the next start.
type Noter interface {
	// Note returns the note from before the last stop. It is nil if there was none, or if the stop
	// was not clean, because the entries may have changed since the note was written.
	Note() []byte
	// SetNote sets the note. It must be called before Close, after the last change.
	SetNote(note []byte)
}

// Upgrader is an optional interface of engines: see [Txn.Upgrade].
type Upgrader interface {
	// Upgraded reports whether the engine may contain more than strings of space 0.
	Upgraded() bool
}

// Advancer is an optional interface of engines with a data directory.
type Advancer interface {
	// Advance allows FormatEdits: the directory gets it with the next upgrade. See [Txn.Upgrade].
	Advance()
	// Advanced reports whether the directory has FormatEdits.
	Advanced() bool
}

// Refuser is an optional interface of engines that refuse writes when their disk fails: see Health.
type Refuser interface {
	// Refusal returns the reason why the engine refuses writes now, or nil if it accepts them. The
	// reason wraps ErrDiskFull or ErrBroken. Refusal never waits.
	Refusal() error
}
