package command

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/rldb/rldb/resp"
	"github.com/rldb/rldb/ring"
)

// With forward all, a message goes to all members, so its delivery does not depend on mirrors. The reply to PUBLISH waits
// for them. A script does not wait, so its message may arrive after a client has seen the reply and has subscribed. A member
// therefore drops such a message if the sender has rightly found no receiver, and if its last subscription is later than the
// message. Wall clocks decide that. Their error can only affect a subscription that is made while the message is under way.
//
// A publication is notePublication, the kind of the topic, whether it must be delivered, the life and the version of the
// mirror and the time in Unix ns in 8 bytes each, the length of the channel in 4 bytes, the channel, and the text.
const publicationHeader = 3 + 8 + 8 + 8 + 4

const (
	// maxPublication is the most bytes of a channel and a text, with forward all. They fit into any cluster's frames.
	maxPublication  = 16 << 20
	errMessageLarge = "ERR with forward all a channel and a message may have 16 MB together"
	// mirrorTime is how long a node that has started waits for the feeds of the members that answer.
	mirrorTime = 2 * time.Second
)

func (s *Server) initTopics() {
	x := &s.hub.feeds
	x.messenger, _ = s.cluster.(Messenger)
	x.life, x.version = s.life, 1
	x.filled = s.InvalidateAll // the member has not reported changes meanwhile
	s.tracking.outboxes.of = map[ring.ID]*outbox{}
	x.counts, x.to = map[topic]int{}, map[ring.ID]*feed{}
	s.mirrors.of = map[ring.ID]*mirror{}
}

// mirrorsTopics reports whether channels and their counts cover the cluster.
func (s *Server) mirrorsTopics() bool { return s.hub.feeds.messenger != nil && s.Settings().ForwardAll }

// followTopics must be called after each change of the settings or the view.
func (s *Server) followTopics() {
	if s.hub.feeds.messenger == nil {
		return
	}
	var others []ring.ID
	view := s.topology.Load()
	for i := range view.Members {
		if id, err := ring.ParseID(view.Members[i].ID); err == nil && i != view.me && s.mirrorsTopics() {
			others = append(others, id)
		}
	}
	s.hub.feeds.follow(others)
	s.mirrors.follow(others)
}

// awaitMirrors waits until the members of a round have filled their mirrors. That also shows that their messages arrive.
func (s *Server) awaitMirrors(round map[string]error) {
	end := time.Now().Add(mirrorTime)
	for tick := time.Tick(5 * time.Millisecond); !s.mirrors.filled(round) && time.Now().Before(end) && s.one.ctx.Err() == nil; {
		s.hub.feeds.send(nil) // they may be waiting too
		<-tick
	}
}

// publicationRefusal returns the reason why a client must not publish a message, or "".
func (s *Server) publicationRefusal(kind topicKind, channel, text []byte) string {
	switch {
	case kind == channelTopic && s.reservesChannel(channel):
		return errSentinelChannel
	case len(channel)+len(text) > maxPublication && s.mirrorsTopics():
		return errMessageLarge
	}
	return ""
}

// publish sends a message to its subscribers, and returns the number of those that this node knows of. from is the session
// in whose turn that happens, or nil. If c is not nil, the reply that it writes next waits for the other members.
func (s *Server) publish(kind topicKind, channel, text []byte, from *resp.Session, c *call) (receivers int) {
	switch {
	case s.mirrorsTopics():
		receivers = s.publishElsewhere(kind, channel, text, c)
	case s.cluster != nil && kind == channelTopic:
		s.cluster.Publish(channel, text)
	}
	return receivers + s.hub.publish(kind, channel, text, from)
}

// publishElsewhere is publish for the other members, with forward all.
func (s *Server) publishElsewhere(kind topicKind, channel, text []byte, c *call) (receivers int) {
	var room [8]addressee
	var reply *receipts
	note := append(make([]byte, publicationHeader, publicationHeader+len(channel)+len(text)), channel...)
	note = append(note, text...)
	note[0], note[1] = notePublication, byte(kind)
	binary.BigEndian.PutUint64(note[19:], uint64(time.Now().UnixNano()))
	binary.BigEndian.PutUint32(note[27:], uint32(len(channel)))
	for _, to := range s.mirrors.addressees(room[:0], kind, channel) {
		if to.life == 0 && kind == channelTopic { // it may be of an older version
			s.hub.feeds.messenger.PublishTo(to.member, channel, text)
			continue
		}
		note[2] = byte(bit(c != nil || to.receivers > 0 || to.version == 0))
		binary.BigEndian.PutUint64(note[3:], to.life)
		binary.BigEndian.PutUint64(note[11:], to.version)
		receivers += to.receivers
		done := func([]byte, error) {}
		if c != nil {
			if reply == nil {
				reply = c.delayReply(len(note) > maxArgBytes) // a pipeline of large ones could fill the queue to a member
			}
			r := reply
			r.add()
			done = func([]byte, error) { r.done() }
		}
		s.hub.feeds.messenger.Note(to.member, note, done)
	}
	if reply != nil {
		reply.done()
	}
	return receivers
}

// takePublication delivers a message of another member.
func (s *Server) takePublication(from ring.ID, note []byte) error {
	if len(note) < publicationHeader {
		return errMessage
	}
	kind, rest, length := topicKind(note[1]), note[publicationHeader:], binary.BigEndian.Uint32(note[27:])
	if kind != channelTopic && kind != shardTopic || uint64(length) > uint64(len(rest)) {
		return errMessage
	}
	life, version := binary.BigEndian.Uint64(note[3:]), binary.BigEndian.Uint64(note[11:])
	sent := int64(binary.BigEndian.Uint64(note[19:]))
	switch {
	case note[2] == 0 && !s.subscribedBefore(sent, kind, rest[:length]) && s.hub.feeds.knewAll(from, life, version):
	case kind == channelTopic:
		s.Deliver(rest[:length], rest[length:])
	default:
		s.hub.publish(kind, rest[:length], rest[length:], nil)
	}
	return nil
}

// subscribedBefore reports whether a channel has receivers at this node, and nobody has subscribed after a time in Unix ns.
func (s *Server) subscribedBefore(at int64, kind topicKind, channel []byte) bool {
	return s.ownReceivers(kind, channel) > 0 && s.hub.feeds.subscribed.Load() <= at
}

// changeTopics makes the replies that the command writes next wait until the members know the client's subscriptions. The
// result must be called when the subscriptions have changed.
func (c *call) changeTopics() (changed func()) {
	if !c.srv.mirrorsTopics() {
		return func() {}
	}
	var reply *receipts
	if c.exec != nil {
		reply = c.delayReply(true)
	} else {
		reply = c.cl.unconfirmed.add(c.s)
	}
	return func() {
		c.srv.hub.feeds.send(reply)
		reply.done()
	}
}

// unconfirmed counts a client's changes of subscriptions that the members do not know yet. Its other commands wait for these.
// Further changes do not, because many programs subscribe to several channels and publish without reading a confirmation.
// Only the session's turn uses it.
type unconfirmed struct {
	changes int32
	stalled bool // a command waits
}

// add counts a change, and returns the receipts that its replies wait for. The caller must call done for one.
func (u *unconfirmed) add(s *resp.Session) *receipts {
	u.changes++
	later := s.Later(false) // an empty reply before the real ones
	later.Then(func() bool {
		u.changes--
		if u.changes == 0 && u.stalled {
			u.stalled = false
			s.Resume()
		}
		return true
	})
	r := &receipts{then: later.Done}
	r.add()
	return r
}

// suspends reports whether a command must wait. Then the session is resumed. r is nil for an unknown command.
func (u *unconfirmed) suspends(r *row) bool {
	if u.changes == 0 || r != nil && r.has(pubsub|subscribed) {
		return false
	}
	u.stalled = true
	return true
}

// inMirrors adds up a number of each mirror, with forward all.
func (s *Server) inMirrors(number func(*mirror) int) int {
	if !s.mirrorsTopics() {
		return 0
	}
	return s.mirrors.sum(number)
}

// receivers returns what publish would return now.
func (s *Server) receivers(kind topicKind, channel []byte) int {
	return s.ownReceivers(kind, channel) + s.inMirrors(func(m *mirror) int { return m.receivers(kind, channel) })
}

// ownReceivers is receivers for this node's clients.
func (s *Server) ownReceivers(kind topicKind, channel []byte) int {
	if kind == channelTopic {
		return s.hub.receivers(channel)
	}
	return s.hub.listeners(kind, channel)
}

// listeners returns the number of subscribers of a topic, for PUBSUB.
func (s *Server) listeners(kind topicKind, name []byte) int {
	return s.hub.listeners(kind, name) + s.inMirrors(func(m *mirror) int { return m.topics[kind][string(name)].subscribers })
}

// topicNames returns the topics with subscribers, for PUBSUB.
func (s *Server) topicNames(kind topicKind) []string {
	names := s.hub.names(kind)
	if !s.mirrorsTopics() {
		return names
	}
	names = s.mirrors.names(names, kind)
	slices.Sort(names)
	return slices.Compact(names)
}

// countPatterns returns the number of different patterns with subscribers, for PUBSUB.
func (s *Server) countPatterns() int {
	if !s.mirrorsTopics() {
		return s.hub.count(patternTopic)
	}
	return len(s.topicNames(patternTopic))
}
