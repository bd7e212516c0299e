package command

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/rldb/rldb/ring"
)

// mirrors have the numbers of subscribers at the other members: see pubsub_feed.go.
type mirrors struct {
	mu      sync.RWMutex // guards the fields below; a leaf
	members []ring.ID    // the others in the view, with forward all
	of      map[ring.ID]*mirror
}

// mirror is what a member's feed has sent.
type mirror struct {
	life, number uint64
	version      uint64 // 0: it is not filled yet
	heard        time.Time
	topics       [prefixTopic + 1]map[string]mirrored
	lengths      map[int]int // number of prefixes by their length
}

// mirrored is a topic with subscribers.
type mirrored struct {
	pattern     []byte // the topic, if that is a pattern
	subscribers int
}

// strangerTime is how long the mirror of a node is kept that is silent, and not in the view.
const strangerTime = 2 * time.Second

// take takes a note of a feed. The answer is empty if the note does not follow the previous one.
func (x *mirrors) take(from ring.ID, msg message) (answer []byte, _ error) {
	life, previous, version := msg.number(), msg.number(), msg.number()
	counts := map[topic]int{}
	for range msg.upTo(len(msg.words)) {
		kind, n := topicKind(msg.upTo(int(prefixTopic))), msg.upTo(math.MaxInt32)
		counts[topic{kind, string(msg.word())}] = n
	}
	if err := msg.end(); err != nil {
		return nil, err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	m := x.of[from]
	if previous == 0 {
		m = &mirror{life: life, lengths: map[int]int{}}
		x.of[from] = m
	}
	if m == nil || m.life != life || m.number != previous {
		return nil, nil
	}
	m.number, m.version, m.heard = previous+1, version, time.Now()
	for t, n := range counts {
		m.set(t, n)
	}
	return []byte{1}, nil
}

func (m *mirror) set(t topic, subscribers int) {
	if t.kind == prefixTopic {
		n := len(t.name)
		m.lengths[n] += bit(subscribers > 0) - bit(m.topics[t.kind][t.name].subscribers > 0)
		if m.lengths[n] == 0 {
			delete(m.lengths, n)
		}
	}
	if subscribers == 0 {
		delete(m.topics[t.kind], t.name)
		return
	}
	if m.topics[t.kind] == nil {
		m.topics[t.kind] = map[string]mirrored{}
	}
	now := mirrored{subscribers: subscribers}
	if t.kind == patternTopic {
		now.pattern = []byte(t.name)
	}
	m.topics[t.kind][t.name] = now
}

// receivers is hub.receivers for a mirror.
func (m *mirror) receivers(kind topicKind, channel []byte) int {
	n := m.topics[kind][string(channel)].subscribers
	if kind != channelTopic {
		return n
	}
	for _, t := range m.topics[patternTopic] {
		if matches(t.pattern, channel) {
			n += t.subscribers
		}
	}
	return n
}

// follow sets the other members.
func (x *mirrors) follow(members []ring.ID) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.members = members
}

// prune removes the mirrors of members that were absent in a round, which began at a time, and those of former members.
func (x *mirrors) prune(round map[string]error, began time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for id, m := range x.of {
		err, member := round[id.String()]
		if absent(err) && m.heard.Before(began) || !member && began.Sub(m.heard) > strangerTime {
			delete(x.of, id)
		}
	}
}

// filled reports whether there is a filled mirror of each member that has taken part in a round.
func (x *mirrors) filled(round map[string]error) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return !slices.ContainsFunc(x.members, func(id ring.ID) bool {
		err, asked := round[id.String()]
		return asked && !absent(err) && (x.of[id] == nil || x.of[id].version == 0)
	})
}

// addressee is a member that gets a message, and what its mirror says. The version is 0 if there is no filled one.
type addressee struct {
	member        ring.ID
	life, version uint64
	receivers     int
}

// addressees appends all other members to a list. Those that have just joined may only be known by their mirrors.
func (x *mirrors) addressees(all []addressee, kind topicKind, channel []byte) []addressee {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for id, m := range x.of {
		all = append(all, addressee{id, m.life, m.version, m.receivers(kind, channel)})
	}
	for _, id := range x.members {
		if x.of[id] == nil {
			all = append(all, addressee{member: id})
		}
	}
	return all
}

// sum adds up a number of each mirror.
func (x *mirrors) sum(number func(*mirror) int) (n int) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for _, m := range x.of {
		n += number(m)
	}
	return n
}

// names appends the topics with subscribers to a list. They may repeat.
func (x *mirrors) names(all []string, kind topicKind) []string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for _, m := range x.of {
		for name := range m.topics[kind] {
			all = append(all, name)
		}
	}
	return all
}
