package slotlog

import (
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/prefetch"
)

// A receipt has the result of a job that another node has sent, and travels to the followers with a write. So the sender
// can ask a successor if the leader dies before it answers. Receipts are kept in memory only.
//
// Request.Receipts is a list of items. Each begins with the name of a sender, in 8 bytes. Then follow the number of its batch
// as a uvarint, and a byte string with encoded receipts. An empty string says that the receipts of the batch were dropped.
// The name 0 is followed by a version instead. It says that only the items after it are known of the writes so far, and
// that they are complete for the writes after that version.

// Receipt is the result of one job of a batch.
type Receipt struct {
	Index     int      // of the job in its batch
	Tentative bool     // the result counts only if the job's keys have no plain records
	Result    [][]byte // empty: it was too large, or unknown
}

// Append appends the encoding of x: the index as a uvarint, the flag, and the words of the result.
func (x *Receipt) Append(b []byte) []byte {
	return AppendWords(appendFlags(binary.AppendUvarint(b, uint64(x.Index)), x.Tentative), x.Result)
}

// Receipt reads a receipt for a batch with some jobs.
func (r *Reader) Receipt(jobs int) (x Receipt) {
	x.Index = r.Below(jobs)
	r.flags(&x.Tentative)
	x.Result = r.Words()
	return x
}

// BatchID identifies a batch. A sender's numbers grow, and its name changes when it restarts. No name is 0.
type BatchID struct{ Sender, Number uint64 }

// SenderName returns a name for BatchID.Sender. life is a random number, which changes when the node restarts.
func SenderName(node, life uint32) uint64 { return uint64(node)<<32 | uint64(life|1) }

// AppendItem appends an item for Request.Receipts, with encoded receipts of a batch.
func (id BatchID) AppendItem(b, receipts []byte) []byte {
	return AppendBytes(binary.AppendUvarint(binary.LittleEndian.AppendUint64(b, id.Sender), id.Number), receipts)
}

// AppendRestart appends the item that discards all receipts. Those of the writes after a version must follow.
func AppendRestart(b []byte, since Version) []byte {
	return since.Append(binary.LittleEndian.AppendUint64(b, 0))
}

const (
	// maxSenders bounds the senders of a slot whose receipts are kept.
	maxSenders = 64
	// smallReceipts is the memory that the receipts of a sender keep until its next batch, in bytes.
	smallReceipts = 128
)

// Receipts has the receipts of each sender's last batch in a slot. A sender has one batch under way at most.
type Receipts struct {
	since, upTo Version // it has seen the writes between these
	senders     []kept
	large       int // bytes of the senders that exceed smallReceipts
}

// kept is what Receipts has of a sender.
type kept struct {
	id       BatchID
	last     Version  // no later write has receipts of the sender
	at       int64    // the time of that write
	receipts []byte   // empty: they were dropped
	room     [64]byte // memory for few receipts
}

// Large returns the bytes that Drop can free.
func (k *Receipts) Large() int { return k.large }

// Prefetch announces a call of Add with receipts.
func (k *Receipts) Prefetch() {
	var lines [4]prefetch.Lines
	n := min(len(k.senders), len(lines))
	for i := range n {
		lines[i] = prefetch.Of(&k.senders[i])
	}
	prefetch.ForWriting(lines[:n])
}

// Add takes the receipts of an accepted request of the kind Append or Finish. now is a time for Drop.
func (k *Receipts) Add(r *Request, now int64) {
	switch {
	case r.Kind == Finish: // it replaces the log, and may bring the leader's receipts
		*k = Receipts{since: r.Version}
	case r.Before != k.upTo:
		*k = Receipts{since: r.Before}
	}
	k.upTo = r.Version
	items := NewReader(r.Receipts)
	for items.More() {
		sender := items.Fixed()
		if sender == 0 {
			*k = Receipts{since: items.Version(), upTo: r.Version}
			continue
		}
		k.add(BatchID{sender, items.Number()}, items.Bytes(), now)
	}
	if items.Err() != nil {
		*k = Receipts{since: r.Version, upTo: r.Version}
	}
}

func (k *Receipts) add(id BatchID, receipts []byte, now int64) {
	x := k.find(id.Sender)
	if x == nil {
		x = k.admit(id.Sender)
	}
	k.count(x, -1)
	switch {
	case id.Number > x.id.Number:
		if cap(x.receipts) <= len(x.room) {
			x.receipts = x.room[:0]
		}
		x.id, x.receipts = id, append(x.receipts[:0], receipts...)
	case id.Number == x.id.Number && len(x.receipts) > 0:
		x.receipts = append(x.receipts, receipts...)
	}
	k.count(x, 1)
	x.last, x.at = k.upTo, now
}

func (k *Receipts) find(sender uint64) *kept {
	for i := range k.senders {
		if k.senders[i].id.Sender == sender {
			return &k.senders[i]
		}
	}
	return nil
}

// admit adds a sender. It replaces an earlier life of the same node, or if necessary the sender that has been silent for the longest time.
func (k *Receipts) admit(sender uint64) *kept {
	var x *kept
	switch i := slices.IndexFunc(k.senders, func(x kept) bool { return x.id.Sender>>32 == sender>>32 }); {
	case i >= 0:
		x = &k.senders[i]
	case len(k.senders) < maxSenders:
		k.senders = append(k.senders, kept{})
		x = &k.senders[len(k.senders)-1]
	default:
		oldest := slices.MinFunc(k.senders, func(a, b kept) int { return a.last.Compare(b.last) })
		x = k.find(oldest.id.Sender)
	}
	if x.last.Compare(k.since) > 0 {
		k.since = x.last
	}
	k.count(x, -1)
	*x = kept{id: BatchID{Sender: sender}}
	return x
}

// count adds the memory of a sender to large (1), or subtracts it (-1).
func (k *Receipts) count(x *kept, sign int) {
	if cap(x.receipts) > smallReceipts {
		k.large += sign * cap(x.receipts)
	}
}

// Drop drops the large receipts that have not grown after a time.
func (k *Receipts) Drop(upTo int64) {
	for i := range k.senders {
		if x := &k.senders[i]; x.at <= upTo && cap(x.receipts) > smallReceipts {
			k.count(x, -1)
			x.receipts = nil
		}
	}
}

// Find returns the encoded receipts of a batch that can only have written after a version. If known is true, the batch's
// other jobs have no writes in the log up to the version at.
func (k *Receipts) Find(id BatchID, after, at Version) (receipts []byte, known bool) {
	x := k.find(id.Sender)
	switch {
	case k.upTo != at || k.since.Compare(after) > 0:
		return nil, false
	case x == nil || x.id.Number < id.Number:
		return nil, true
	case x.id.Number > id.Number || len(x.receipts) == 0:
		return nil, false
	}
	return x.receipts, true
}

// AppendAll appends the items that give all receipts to a follower which gets the version at.
func (k *Receipts) AppendAll(b []byte, at Version) []byte {
	if k.upTo != at {
		return b
	}
	b = AppendRestart(b, k.since)
	for i := range k.senders {
		b = k.senders[i].id.AppendItem(b, k.senders[i].receipts)
	}
	return b
}
