package command

import (
	"context"
	"errors"
	"maps"
	"math"
	"runtime"
	"slices"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/holdings"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// share is a holdings.Share at its source. Each question about one begins with it.
type share struct {
	life, decision uint64 // of the report that it was chosen by
	slots          []uint16
	pulls          map[ring.ID][]uint16
}

// shareMessage begins a question about a share.
func shareMessage(x *holdings.Share) *message {
	msg := newMessage()
	msg.putNumber(x.Life)
	msg.putNumber(x.Decision)
	msg.putSlots(x.Slots)
	msg.put(len(x.Pulls))
	for _, id := range slices.SortedFunc(maps.Keys(x.Pulls), ring.ID.Compare) {
		msg.putWord(id[:])
		msg.putSlots(x.Pulls[id])
	}
	return msg
}

// share reads what shareMessage has written.
func (msg *message) share() *share {
	x := &share{life: msg.number(), decision: msg.number(), slots: msg.slots(), pulls: map[ring.ID][]uint16{}}
	for range msg.upTo(len(msg.words)) {
		var id ring.ID
		msg.bad = copy(id[:], msg.word()) != len(id) || msg.bad
		x.pulls[id] = msg.slots()
	}
	return x
}

// putSlots adds ascending slots, each as the gap before it.
func (msg *message) putSlots(slots []uint16) {
	msg.put(len(slots))
	next := 0
	for _, slot := range slots {
		msg.put(int(slot) - next)
		next = int(slot) + 1
	}
}

func (msg *message) slots() (slots []uint16) {
	next := 0
	for range msg.upTo(min(len(msg.numbers), ring.Slots)) {
		next += msg.upTo(ring.Slots) + 1
		if next > ring.Slots {
			msg.bad = true
			return nil
		}
		slots = append(slots, uint16(next-1))
	}
	return slots
}

var errStaleShare = errors.New("it has started again, or the ring has changed")

// onShare completes this node's copies of a share, and then calls use. in is the question, which must have been read.
// onShare fails if the copies may have been dropped before use has ended.
func (s *Server) onShare(ctx context.Context, x *share, in *message, use func() error) error {
	if in.end() != nil || s.holder == nil {
		return errMessage
	}
	if !s.holds(x) {
		return errStaleShare
	}
	for id, slots := range x.pulls {
		if err := s.holder.Pull(ctx, id, slots); err != nil {
			return err
		}
	}
	if err := use(); err != nil {
		return err
	}
	if !s.holds(x) {
		return errStaleShare
	}
	return nil
}

func (s *Server) holds(x *share) bool {
	return x.life == s.life && x.decision == s.holder.Ring().Decision
}

// answerCounts answers askCounts with the keyCounts of each database, in the form that this node has.
func (s *Server) answerCounts(ctx context.Context, in, out *message) error {
	x := in.share()
	return s.onShare(ctx, x, in, func() error {
		for d := range uint8(replica.Databases) {
			if s.store.HasSpreadKeys(d) {
				d = replica.Spread(d)
			}
			c := s.countKeys(replica.Within(d, x.slots))
			out.putNumber(uint64(c.keys))
			out.putNumber(uint64(c.expiring))
			out.putNumber(uint64(c.sum))
		}
		return nil
	})
}

// answerRandom answers askRandom with a list of one name, or of none.
func (s *Server) answerRandom(ctx context.Context, in, out *message) error {
	x, database := in.share(), in.database()
	return s.onShare(ctx, x, in, func() error {
		name, ok, err := s.store.Random(replica.Within(database, x.slots), s.store.Now(time.Now()), true)
		out.putWords([][]byte{name}[:bit(ok)])
		return err
	})
}

// keyFilter selects the keys of a scan.
type keyFilter struct {
	database uint8
	pattern  []byte // nil: every key
	kind     int    // the type of the values; anyKind for all
}

func (f *keyFilter) put(msg *message) {
	msg.put(int(f.database), f.kind-anyKind, bit(f.pattern != nil))
	msg.putWord(f.pattern)
}

func (msg *message) keyFilter() (f keyFilter) {
	f.database, f.kind = msg.database(), msg.upTo(math.MaxUint8)+anyKind
	if has, pattern := msg.flag(), msg.word(); has {
		f.pattern = append([]byte{}, pattern...)
	}
	return f
}

// The bounds of a page of names, which is one answer.
const (
	pageKeys  = 1 << 16
	pageBytes = 4 << 20
)

// answerNames answers askNames with the next cursor, the number of keys that it has looked at, and the names.
func (s *Server) answerNames(ctx context.Context, in, out *message) error {
	x, f := in.share(), in.keyFilter()
	next, count := replica.Cursor(in.number()), in.upTo(pageKeys+1)
	return s.onShare(ctx, x, in, func() (err error) {
		slots, now := replica.Within(f.database, x.slots), s.store.Now(time.Now())
		var names [][]byte
		seen, size := 0, 0
		for step, more := 1, true; more; more = next != 0 && seen < count && size < pageBytes {
			var batch [][]byte // matched afterwards, because the slot is locked
			before := size
			next, err = s.store.Scan(slots, next, min(count-seen, step), now, true, func(name []byte, kind record.Type) {
				seen++
				if f.kind == anyKind || f.kind == int(kind) {
					batch = append(batch, append([]byte{}, name...))
				}
			})
			if err != nil || ctx.Err() != nil {
				return errors.Join(err, ctx.Err())
			}
			for _, name := range batch {
				if datatype.MatchesName(f.pattern, name) {
					names, size = append(names, name), size+len(name)
				}
			}
			if size-before < pageBytes/16 { // steps stay small while the names are long
				step = min(2*step, scanPage)
			}
			runtime.Gosched() // a long scan must not starve the connection loops
		}
		out.putNumber(uint64(next))
		out.put(seen)
		out.putWords(names)
		return nil
	})
}
