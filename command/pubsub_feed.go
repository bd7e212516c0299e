package command

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/ring"
)

// With forward all, each member has a mirror of the numbers of subscribers of each other member. So it can count receivers
// without asking anybody, as a script must. A feed keeps one mirror up to date, with one note at a time. The note has the
// topics that have changed since the previous one. After an error the feed empties the mirror, and fills it again.

// topic is what clients subscribe to.
type topic struct {
	kind topicKind
	name string
}

// prefixTopic is the kind of the prefixes of keys that a node's clients cache. Only feeds and mirrors have it.
const prefixTopic = topicKinds

const (
	longestTopic = 1 << 20 // bytes of a name that mirrors get
	feedPage     = 1 << 20 // bytes from which no further topic is added to a note
)

// feeds tell the other members about this node's subscribers.
type feeds struct {
	messenger Messenger // nil without a cluster; then nothing is counted
	life      uint64
	filled    func() // runs after a mirror has been refilled

	subscribed atomic.Int64 // the time of the last subscription, in Unix ns

	mu      sync.Mutex // guards the fields below and those of each feed; a leaf
	counts  map[topic]int
	tooLong int    // subscriptions that counts lacks
	version uint64 // grows with each change; at least 1
	to      map[ring.ID]*feed
}

// feed is the state of the mirror at one member.
type feed struct {
	member  ring.ID
	number  uint64             // of the last note that the mirror has taken; 0: it must be emptied
	changed map[topic]struct{} // what the mirror lacks, unless number is 0
	version uint64             // the mirror has all changes up to this one; 0: it is not filled yet
	missed  uint64             // changes up to this one may have been confirmed to clients without the mirror
	busy    bool               // a note is under way
	waiting []awaitedVersion   // ascending
}

// awaitedVersion is a reply that waits until a mirror has a version.
type awaitedVersion struct {
	version uint64
	reply   *receipts
}

// count notes a change of a topic's number of subscribers. send makes it known.
func (x *feeds) count(kind topicKind, name string, delta int) {
	if x.messenger == nil {
		return
	}
	if delta > 0 {
		x.subscribed.Store(time.Now().UnixNano())
	}
	t := topic{kind, name}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.version++
	if len(t.name) > longestTopic {
		x.tooLong += delta
		return
	}
	x.counts[t] += delta
	if x.counts[t] == 0 {
		delete(x.counts, t)
	}
	for _, f := range x.to {
		if f.number > 0 {
			f.changed[t] = struct{}{}
		}
	}
}

// follow sets the members that get feeds.
func (x *feeds) follow(members []ring.ID) {
	x.mu.Lock()
	defer x.mu.Unlock()
	maps.DeleteFunc(x.to, func(id ring.ID, _ *feed) bool { return !slices.Contains(members, id) })
	for _, id := range members {
		if x.to[id] == nil {
			x.to[id] = &feed{member: id, missed: x.version}
		}
	}
}

// send sends the changes so far, also if there are none, so that a member which has lost its mirror can say so. reply
// waits for each member until it has them, or has failed. It may be nil.
func (x *feeds) send(reply *receipts) {
	var idle []*feed
	x.mu.Lock()
	for _, f := range x.to {
		if reply != nil {
			reply.add()
			f.waiting = append(f.waiting, awaitedVersion{x.version, reply})
		}
		if !f.busy {
			f.busy, idle = true, append(idle, f)
		}
	}
	x.mu.Unlock()
	for _, f := range idle {
		x.sendTo(f)
	}
}

// sendTo sends the next note of a busy feed, and goes on while the mirror lacks something.
func (x *feeds) sendTo(f *feed) {
	note, version, fills := x.nextNote(f)
	x.messenger.Note(f.member, note, func(answer []byte, err error) {
		if fills && len(answer) > 0 {
			x.filled()
		}
		served, more := x.answered(f, version, len(answer) > 0, err)
		for _, w := range served {
			w.reply.done()
		}
		if more {
			x.sendTo(f)
		}
	})
}

// nextNote returns a feed's next note, the version that the mirror has with it, and whether that is its first one.
func (x *feeds) nextNote(f *feed) (note []byte, version uint64, fills bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	var page []topic
	size := 0
	for t := range f.changed {
		page, size = append(page, t), size+len(t.name)+8
		delete(f.changed, t)
		if size >= feedPage {
			break
		}
	}
	version = f.version
	if f.number > 0 && len(f.changed) == 0 {
		version = x.version
	}
	msg := newMessage()
	msg.putNumber(x.life)
	msg.putNumber(f.number)
	msg.putNumber(version)
	msg.put(len(page))
	for _, t := range page {
		msg.put(int(t.kind), x.counts[t])
		msg.putWord([]byte(t.name))
	}
	return msg.flatten([]byte{noteTopics}), version, f.version == 0 && version > 0
}

// answered notes the end of a note. It returns the replies that need not wait any more, and whether another note is due.
func (x *feeds) answered(f *feed, version uint64, taken bool, err error) (served []awaitedVersion, more bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case err != nil || !taken && f.number == 0 || x.to[f.member] != f:
		served = f.waiting
		*f = feed{member: f.member, missed: x.version}
		return served, false
	case !taken:
		f.number, f.version, f.changed = 0, 0, nil
		return nil, true
	case f.number == 0:
		f.changed = map[topic]struct{}{}
		for t := range x.counts {
			f.changed[t] = struct{}{}
		}
	}
	f.number++
	f.version, f.busy = version, version < x.version
	n := 0
	for n < len(f.waiting) && f.waiting[n].version <= version {
		n++
	}
	served, f.waiting = f.waiting[:n:n], f.waiting[n:]
	return served, f.busy
}

// knewAll reports whether a version of a member's mirror had all subscriptions that were confirmed when it was in use.
func (x *feeds) knewAll(member ring.ID, life, version uint64) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	f := x.to[member]
	return f != nil && life == x.life && version >= f.missed && x.tooLong == 0
}

// allFilled reports whether all members have a filled mirror, as far as this node knows.
func (x *feeds) allFilled() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, f := range x.to {
		if f.version == 0 {
			return false
		}
	}
	return true
}
