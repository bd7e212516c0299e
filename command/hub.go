package command

import (
	"errors"
	"maps"
	"sync"

	"github.com/rldb/rldb/glob"
	"github.com/rldb/rldb/resp"
)

// topicKind is a kind of topic that clients can subscribe to: channels, patterns of channels, or
// shard channels, which have a name space of their own.
type topicKind uint8

const (
	channelTopic topicKind = iota
	patternTopic
	shardTopic
	topicKinds
)

// Bounds for subscriptions. They bound the time that one command, or the end of one client, may
// take. In addition, the memory of the names counts against maxmemory-clients.
const (
	maxTopics       = 1_000_000 // of all clients
	maxClientTopics = 100_000
	// topicCost is the approximate memory of a subscription besides its name.
	topicCost = 200
)

var (
	errTopics       = errors.New("ERR the server has the most subscriptions that it allows, 1000000")
	errClientTopics = errors.New("ERR a client may have 100000 subscriptions at most")
)

// hub stores all subscriptions and distributes messages. A client's subscription is both here and
// in client.topics. They change together, in the client's turn.
//
// The lock is held while a message is pushed to all subscribers. This is quick, because
// Session.Push only appends to a bounded buffer. And it makes unsubscribing reliable: after a
// client has unsubscribed with the lock held, no further message can reach it.
//
// The lock may be taken while the keys of a transaction are locked (PUBLISH in EXEC), so its holder
// must not call the store. The holder may only take the locks of sessions.
type hub struct {
	feeds feeds // get each change

	mu     sync.RWMutex // guards the fields below
	topics [topicKinds]map[string]*audience
	total  int // number of subscriptions
}

// audience is the set of subscribers of a topic.
type audience struct {
	pattern []byte // the topic, if that is a pattern
	clients map[*client]struct{}
}

// subscribe subscribes a client to a topic.
func (h *hub) subscribe(cl *client, kind topicKind, name []byte) error {
	if _, ok := cl.topics[kind][string(name)]; ok {
		return nil
	}
	if cl.subscriptions() >= maxClientTopics {
		return errClientTopics
	}
	topic := string(name)
	if !h.addSubscription(cl, kind, topic) {
		return errTopics
	}
	if cl.topics[kind] == nil {
		cl.topics[kind] = map[string]uint64{}
	}
	cl.nextTopic++
	cl.topics[kind][topic] = cl.nextTopic
	cl.topicMem += int64(len(topic)) + topicCost
	cl.subs[kind].Add(1)
	h.feeds.count(kind, topic, 1)
	return nil
}

func (h *hub) addSubscription(cl *client, kind topicKind, topic string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.total >= maxTopics {
		return false
	}
	h.total++
	if h.topics[kind] == nil {
		h.topics[kind] = map[string]*audience{}
	}
	subscribers := h.topics[kind][topic]
	if subscribers == nil {
		subscribers = &audience{clients: map[*client]struct{}{}}
		if kind == patternTopic {
			subscribers.pattern = []byte(topic)
		}
		h.topics[kind][topic] = subscribers
	}
	subscribers.clients[cl] = struct{}{}
	return true
}

// unsubscribe ends a subscription, if it exists.
func (h *hub) unsubscribe(cl *client, kind topicKind, topic string) {
	if _, ok := cl.topics[kind][topic]; !ok {
		return
	}
	delete(cl.topics[kind], topic)
	cl.topicMem -= int64(len(topic)) + topicCost
	cl.subs[kind].Add(-1)
	h.feeds.count(kind, topic, -1)

	h.mu.Lock()
	defer h.mu.Unlock()
	who := h.topics[kind][topic]
	delete(who.clients, cl)
	if len(who.clients) == 0 {
		delete(h.topics[kind], topic)
	}
	h.total--
}

// unsubscribeAll ends all subscriptions of a client.
func (h *hub) unsubscribeAll(cl *client) {
	if cl.subscriptions() > 0 {
		defer h.feeds.send(nil)
	}
	for kind := range topicKinds {
		for topic := range cl.topics[kind] {
			h.unsubscribe(cl, kind, topic)
		}
		cl.topics[kind] = nil
	}
}

// setProto changes the protocol of messages to a client. Earlier messages are encoded in the old
// protocol, and are already in the client's buffer.
func (h *hub) setProto(cl *client, proto int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	cl.proto.Store(int32(proto))
}

// publish sends a message to all subscribers of a channel and of patterns that match it. It returns
// how often it was sent. from is the session of the publisher.
func (h *hub) publish(kind topicKind, channel, message []byte, from *resp.Session) int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	sent := 0
	if subscribers := h.topics[kind][string(channel)]; subscribers != nil {
		m := broadcast{kind: kind, channel: channel, message: message}
		sent += m.to(subscribers, from)
	}
	if kind != channelTopic {
		return sent
	}
	for _, subscribers := range h.topics[patternTopic] {
		if matches(subscribers.pattern, channel) {
			m := broadcast{kind: patternTopic, pattern: subscribers.pattern, channel: channel, message: message}
			sent += m.to(subscribers, from)
		}
	}
	return sent
}

// publishByTLS is publish for a message that names a port, and so differs for clients with TLS.
func (h *hub) publishByTLS(channel []byte, message func(tls bool) []byte) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	send := func(who *audience, kind topicKind) {
		for cl := range who.clients {
			m := broadcast{kind: kind, pattern: who.pattern, channel: channel, message: message(cl.s.TLS())}
			cl.s.Push(m.frame(int(cl.proto.Load())), nil)
		}
	}
	if who := h.topics[channelTopic][string(channel)]; who != nil {
		send(who, channelTopic)
	}
	for _, who := range h.topics[patternTopic] {
		if matches(who.pattern, channel) {
			send(who, patternTopic)
		}
	}
}

// names returns the topics with subscribers.
func (h *hub) names(kind topicKind) []string {
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := make([]string, 0, len(h.topics[kind]))
	for topic := range h.topics[kind] {
		all = append(all, topic)
	}
	return all
}

// listening returns the clients with a subscription to one of the chosen topics.
func (h *hub) listening(kind topicKind, chosen func(topic string) bool) map[*client]struct{} {
	h.mu.RLock()
	defer h.mu.RUnlock()
	all := map[*client]struct{}{}
	for topic, who := range h.topics[kind] {
		if chosen(topic) {
			maps.Copy(all, who.clients)
		}
	}
	return all
}

// listeners returns the number of subscribers of a topic.
func (h *hub) listeners(kind topicKind, topic []byte) int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	if who := h.topics[kind][string(topic)]; who != nil {
		return len(who.clients)
	}
	return 0
}

// receivers returns how many clients would receive a message to a channel now. A client counts for each
// of its subscriptions that match.
func (h *hub) receivers(channel []byte) int {
	n := h.listeners(channelTopic, channel)
	h.mu.RLock()
	defer h.mu.RUnlock()
	for _, who := range h.topics[patternTopic] {
		if matches(who.pattern, channel) {
			n += len(who.clients)
		}
	}
	return n
}

// count returns the number of different topics with subscribers.
func (h *hub) count(kind topicKind) int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return len(h.topics[kind])
}

// messageWords are the first words of messages.
var messageWords = [topicKinds]string{"message", "pmessage", "smessage"}

// broadcast is a message. It is encoded at most once for each protocol.
type broadcast struct {
	kind                      topicKind
	pattern, channel, message []byte    // pattern is nil for a message to a channel's own subscribers
	frames                    [2][]byte // RESP2, RESP3
}

// to sends the message to all subscribers and returns their number.
func (m *broadcast) to(who *audience, from *resp.Session) int {
	for cl := range who.clients {
		cl.s.Push(m.frame(int(cl.proto.Load())), from)
	}
	return len(who.clients)
}

func (m *broadcast) frame(proto int) []byte {
	at := &m.frames[proto-2]
	if *at != nil {
		return *at
	}
	w := resp.NewWriter(proto, make([]byte, 0, 64+len(m.pattern)+len(m.channel)+len(m.message)))
	w.Push(3 + bit(m.pattern != nil))
	w.BulkString(messageWords[m.kind])
	if m.pattern != nil {
		w.Bulk(m.pattern)
	}
	w.Bulk(m.channel)
	w.Bulk(m.message)
	*at = w.Bytes()
	return *at
}

// counts returns the numbers of channels and patterns with subscribers.
func (h *hub) counts() (channels, patterns int) {
	return h.count(channelTopic), h.count(patternTopic)
}

// matches reports whether a pattern matches a channel. As in Redis, only the empty pattern matches
// the channel with the empty name; "*" does not.
func matches(pattern, channel []byte) bool {
	if len(channel) == 0 {
		return len(pattern) == 0
	}
	return glob.Match(pattern, channel)
}

// matching returns the names that match a pattern, or all names if it is nil.
func matching(names []string, pattern []byte) []string {
	if pattern == nil {
		return names
	}
	kept := names[:0]
	for _, name := range names {
		if matches(pattern, []byte(name)) {
			kept = append(kept, name)
		}
	}
	return kept
}
