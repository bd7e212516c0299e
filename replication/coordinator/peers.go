package coordinator

import (
	"errors"
	"fmt"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
)

// WriteRequest asks a peer to store records.
type WriteRequest struct {
	Ring uint64 // the decision by which the replica was chosen: Members.Version
	// Since is when the oldest of the records was read from its engine, or made, on the sender's clock of ages. Peers
	// tells the replica how old they are.
	Since time.Duration
	// Conditional: store the records only if each of them covers what the replica holds; otherwise store none.
	Conditional bool
	Records     []Entry
	// Checks are further keys of a conditional write. If the replica holds something under them that was not seen, it
	// stores none of the records.
	Checks []Check
}

// Check is a key, and the vector of what was seen of it. The vector is empty if there was nothing.
type Check struct {
	Key    engine.Key
	Vector record.Vector
}

// Entry is a record under its key.
type Entry struct {
	Key       engine.Key
	Versioned record.Versioned
}

// WriteAnswer is the reply to a WriteRequest. What it reports is as durable as the settings promise.
type WriteAnswer struct {
	Refused bool         // a conditional write did not cover everything; nothing was stored
	Weak    bool         // a conditional write was stored by a replica that has lost other acknowledged data
	Unsure  bool         // the replica may have forgotten records of the keys, or that they are in its log
	Held    []HeldAnswer // parallel to the records
}

// HeldAnswer is what a replica held of a key, after merging.
type HeldAnswer struct {
	Logged bool          // it has the key in its log
	Known  bool          // see quorum.WriteReply; only set if Unseen is not empty
	Unseen []record.Dot  // see record.Versioned.Unseen
	Vector record.Vector // of the replica's record; only set if Unseen is not empty or the write was refused
}

// HashAnswer contains the hashes of the vectors of the keys' records, 0 if there is no record.
type HashAnswer struct {
	Current bool // the replica considers itself current
	Logged  bool // it has one of the keys in its log
	Hashes  []uint64
}

// Peers carries calls to the replicas of other nodes. done is called once, on any goroutine, perhaps before the call
// returns; it must not wait. Every call ends within the node timeout. An error that is ErrNotApplied says that
// certainly nothing was applied. Write and Hash copy what they are given before they return; the keys of a Fetch must
// not change until done was called. ring is the decision by which the node was chosen.
type Peers interface {
	Write(to Node, w *WriteRequest, done func(WriteAnswer, error))
	Hash(to Node, ring uint64, keys []engine.Key, done func(HashAnswer, error))
	Fetch(to Node, ring uint64, keys []engine.Key, done func([]record.Versioned, error))
	Digests(to Node, by Ring, slots []uint16, done func([]uint64, error))
	// Page lists about `most` keys of a slot, also deleted ones, from one hash to another (0: the last).
	Page(to Node, by Ring, slot uint16, from, end uint64, most int,
		done func(page []replica.Listed, next uint64, more bool, err error))
	// State returns what is known about a node at this moment. It is called often.
	State(n Node) State
	// Reached returns when this node last had contact with another one, by the store's clock. It is math.MaxUint64
	// unless State is Down.
	Reached(n Node) record.HLC
}

// Ring is the decision by which the sender of a request has chosen the replica.
type Ring struct {
	Number uint64
	// Reached says that the replica must use this decision already. Otherwise it rejects the request (ErrNewRing), also
	// while it may still store records that were sent to it by an older decision.
	Reached bool
}

// MaxAge is how old records may be when they are stored, since they were read. Deletions are remembered for longer, so
// records on their way cannot undo them. The replica checks the age, because a process can be paused at any moment
// before.
const MaxAge = 30 * time.Second

// Errors of calls.
var (
	// ErrNotApplied says that certainly nothing was applied.
	ErrNotApplied = errors.New("coordinator: certainly not applied")
	// ErrOldRing says that the replica knows a newer decision than that of the request. See OldRing.
	ErrOldRing = fmt.Errorf("%w: the replica uses a newer ring", ErrNotApplied)
	// ErrNewRing says that the replica does not use the decision of the request yet: ask again later.
	ErrNewRing = fmt.Errorf("%w: the replica does not use that ring yet", ErrNotApplied)
	// ErrTooOld says that the records were read too long ago: read them again.
	ErrTooOld = fmt.Errorf("%w: the records were read too long ago", ErrNotApplied)
	// ErrTooMuch says that the records of a Fetch are more than MaxFetched together.
	ErrTooMuch = errors.New("coordinator: the records are too many to be fetched at once")

	errAnswer = errors.New("coordinator: the reply does not fit the request")
)

// OldRing is an ErrOldRing with the decision that the replica uses.
type OldRing struct{ Ring uint64 }

func (e *OldRing) Error() string { return fmt.Sprintf("%v: %d", ErrOldRing, e.Ring) }

// Unwrap returns ErrOldRing.
func (e *OldRing) Unwrap() error { return ErrOldRing }

// outcome returns how a Write of so many records has ended.
func outcome(records int, a *WriteAnswer, err error) quorum.Outcome {
	switch {
	case errors.Is(err, ErrOldRing), errors.Is(err, ErrTooOld):
		return quorum.Moved
	case errors.Is(err, ErrNotApplied):
		return quorum.Failed
	case err != nil:
		return quorum.Unknown
	case a.Refused:
		return quorum.Refused
	case len(a.Held) != records:
		return quorum.Unknown
	case a.Weak:
		return quorum.Weak
	}
	return quorum.OK
}
