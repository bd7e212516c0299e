package command

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rldb/rldb/resp"
	"github.com/rldb/rldb/ring"
)

func pubsubRows() []row {
	const base = pubsub | noscript | loading | stale | anywhere | subscribed
	return []row{
		{name: "subscribe", arity: -2, flags: base, run: func(c *call) { c.subscribe(channelTopic) },
			since: "2.0.0", complexity: "O(N) with N channels.",
			summary: "Subscribes to channels.", syntax: "channel..."},
		{name: "unsubscribe", arity: -1, flags: base, run: func(c *call) { c.unsubscribe(channelTopic) },
			since: "2.0.0", complexity: "O(N) with N channels.",
			summary: "Unsubscribes from channels, or from all if none is named.", syntax: "[channel...]"},
		{name: "psubscribe", arity: -2, flags: base, run: func(c *call) { c.subscribe(patternTopic) },
			since: "2.0.0", complexity: "O(N) with N patterns.",
			summary: "Subscribes to all channels that match the patterns.", syntax: "pattern:pattern..."},
		{name: "punsubscribe", arity: -1, flags: base, run: func(c *call) { c.unsubscribe(patternTopic) },
			since: "2.0.0", complexity: "O(N) with N patterns.",
			summary: "Unsubscribes from patterns, or from all if none is named.", syntax: "[pattern:pattern...]"},
		{name: "publish", arity: 3, flags: pubsub | loading | stale | fast | anywhere | mayReplicate, run: cmdPublish,
			since: "2.0.0", complexity: "O(N+M) with N subscribers and M patterns.",
			summary: "Sends a message to the subscribers of a channel.", syntax: "channel message"},
		{name: "ssubscribe", arity: -2, flags: base, first: 1, last: -1, access: notKey, run: cmdSsubscribe,
			since: "7.0.0", complexity: "O(N) with N shard channels.",
			summary: "Subscribes to shard channels.", syntax: "shardchannel..."},
		{name: "sunsubscribe", arity: -1, flags: base, first: 1, last: -1, access: notKey,
			run:   func(c *call) { c.unsubscribe(shardTopic) },
			since: "7.0.0", complexity: "O(N) with N shard channels.", syntax: "[shardchannel...]",
			summary: "Unsubscribes from shard channels, or from all if none is named."},
		{name: "spublish", arity: 3, flags: pubsub | loading | stale | fast | anywhere | mayReplicate,
			access: notKey, run: cmdSpublish,
			since: "7.0.0", complexity: "O(N) with N subscribers.",
			summary: "Sends a message to the subscribers of a shard channel.", syntax: "shardchannel message"},
		{name: "pubsub", arity: -2, since: "2.8.0", complexity: "Depends on the subcommand.",
			summary: "Shows channels and their subscribers.", sub: pubsubSubcommands()},
	}
}

func pubsubSubcommands() []row {
	const base = pubsub | loading | stale
	return []row{
		{name: "channels", arity: -2, flags: base, run: listTopics(channelTopic),
			since: "2.8.0", complexity: "O(N) with N channels.",
			summary: "Lists the channels with subscribers.", syntax: "[pattern:pattern]"},
		{name: "numsub", arity: -2, flags: base | anywhere, run: countTopics(channelTopic),
			since: "2.8.0", complexity: "O(N) with N channels.", syntax: "[channel...]",
			summary: "Returns the number of subscribers of each channel, without those of patterns."},
		{name: "numpat", arity: 2, flags: base | anywhere,
			run:   func(c *call) { c.W.Int(int64(c.srv.countPatterns())) },
			since: "2.8.0", complexity: "O(1)", summary: "Returns the number of different patterns with subscribers."},
		{name: "shardchannels", arity: -2, flags: base, run: listTopics(shardTopic),
			since: "7.0.0", complexity: "O(N) with N shard channels.",
			summary: "Lists the shard channels with subscribers.", syntax: "[pattern:pattern]"},
		{name: "shardnumsub", arity: -2, flags: base | anywhere, run: countTopics(shardTopic),
			since: "7.0.0", complexity: "O(N) with N shard channels.",
			summary: "Returns the number of subscribers of each shard channel.", syntax: "[shardchannel...]"},
		helpRow("6.2.0", ""),
	}
}

func cmdSsubscribe(c *call) {
	if c.InExec {
		c.Fail("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client")
		return
	}
	c.subscribe(shardTopic)
}

func (c *call) subscribe(kind topicKind) {
	defer c.changeTopics()()
	defer c.cl.topicsChanged()
	if kind == shardTopic {
		defer c.checkShards()
	}
	for _, name := range c.Args[1:] {
		if err := c.srv.hub.subscribe(c.cl, kind, name); err != nil {
			c.Fail(err.Error())
			return
		}
		c.confirm([topicKinds]string{"subscribe", "psubscribe", "ssubscribe"}[kind], kind, name)
	}
}

// unsubscribe ends the named subscriptions, or all of a kind. Pending messages are sent before the
// confirmations.
func (c *call) unsubscribe(kind topicKind) {
	defer c.changeTopics()()
	defer c.cl.topicsChanged()
	word := [topicKinds]string{"unsubscribe", "punsubscribe", "sunsubscribe"}[kind]
	names := c.Args[1:]
	if len(names) == 0 {
		names = c.cl.inOrder(kind)
	}
	if len(names) == 0 {
		c.confirm(word, kind, nil)
		return
	}
	for _, name := range names {
		c.srv.hub.unsubscribe(c.cl, kind, string(name))
		c.s.TakeMessages()
		c.confirm(word, kind, name)
	}
}

// inOrder returns the client's topics in the order of their subscription.
func (cl *client) inOrder(kind topicKind) [][]byte {
	type topic struct {
		name string
		at   uint64
	}
	var all []topic
	for name, at := range cl.topics[kind] {
		all = append(all, topic{name, at})
	}
	slices.SortFunc(all, func(a, b topic) int { return cmp.Compare(a.at, b.at) })
	names := make([][]byte, len(all))
	for i := range all {
		names[i] = []byte(all[i].name)
	}
	return names
}

// confirm reports a change of a subscription to the client, with its number of subscriptions. name
// is nil if there was nothing to unsubscribe from. Like a message, the report ignores CLIENT REPLY.
func (c *call) confirm(word string, kind topicKind, name []byte) {
	w := resp.NewWriter(c.W.Proto(), c.wk.frame[:0])
	c.cl.writeConfirmation(w, word, kind, name)
	c.s.Push(w.Bytes(), c.s)
	if b := w.Bytes(); cap(b) <= maxFrame {
		c.wk.frame = b
	}
}

func (cl *client) writeConfirmation(w *resp.Writer, word string, kind topicKind, name []byte) {
	n := len(cl.topics[shardTopic])
	if kind != shardTopic {
		n = cl.subscriptions() - n
	}
	w.Push(3)
	w.BulkString(word)
	if name != nil {
		w.Bulk(name)
	} else {
		w.Null()
	}
	w.Int(int64(n))
}

// maxFrame is the largest buffer that a worker keeps for confirmations.
const maxFrame = 64 << 10

// topicsChanged must be called after a change of the client's subscriptions.
func (cl *client) topicsChanged() {
	cl.s.SetPubSub(cl.subscriptions() > 0 || cl.monitor)
	cl.weigh()
}

// cmdPublish replies the number of receivers on this node, as Redis does in a cluster, and does not wait for other
// members. With forward all it counts theirs too: see pubsub_members.go.
func cmdPublish(c *call) { c.publish(channelTopic) }

func cmdSpublish(c *call) { c.publish(shardTopic) }

func (c *call) publish(kind topicKind) {
	if refusal := c.srv.publicationRefusal(kind, c.Args[1], c.Args[2]); refusal != "" {
		c.Fail(refusal)
		return
	}
	c.W.Int(int64(c.srv.publish(kind, c.Args[1], c.Args[2], c.s, c)))
}

// Deliver sends a message that was published on another member to this node's subscribers. It may
// be called from any goroutine and does not wait.
func (s *Server) Deliver(channel, message []byte) {
	if s.reservesChannel(channel) { // the other member may have no sentinel-name
		return
	}
	s.hub.publish(channelTopic, channel, message, nil)
}

// listTopics returns the handler of PUBSUB CHANNELS or SHARDCHANNELS.
func listTopics(kind topicKind) handler {
	return upTo(3, func(c *call) {
		c.reply(matching(c.srv.topicNames(kind), c.OptionalArg(2)))
	})
}

// countTopics returns the handler of PUBSUB NUMSUB or SHARDNUMSUB.
func countTopics(kind topicKind) handler {
	return func(c *call) {
		c.W.Array(2 * len(c.Args[2:]))
		for _, name := range c.Args[2:] {
			c.W.Bulk(name)
			c.W.Int(int64(c.srv.listeners(kind, name)))
		}
	}
}

// Only the primary of a shard channel's slot distributes the messages on the channel. So when a
// node stops being the primary of a slot, for whatever reason, it ends the subscriptions to the
// channels of that slot and notifies the clients, as Redis does. The clients should subscribe again
// at the new primary. With forward all, any node serves any shard channel.

// dropShardTopics ends the subscriptions to shard channels whose slots this node no longer serves
// by the new view. It does so in the turn of each client. A client that subscribes meanwhile with
// the previous view checks this itself: see checkShards.
func (s *Server) dropShardTopics(v *Topology) {
	lost := func(topic string) bool { return !v.advertised(ring.Slot([]byte(topic))) }
	for cl := range s.hub.listening(shardTopic, lost) {
		cl.s.InTurn(func() { s.leaveShards(cl) })
	}
}

// checkShards must be called after SSUBSCRIBE. It handles a change of the view since the command
// was routed.
func (c *call) checkShards() {
	if c.view != c.srv.topology.Load() {
		c.s.InTurn(func() { c.srv.leaveShards(c.cl) })
	}
}

// leaveShards ends a client's subscriptions to shard channels whose slots this node does not serve
// by the newest view. It notifies the client in the order of the slots, and of the names within a
// slot, as Redis does.
func (s *Server) leaveShards(cl *client) {
	if s.mirrorsTopics() {
		return
	}
	v := s.topology.Load()
	type channel struct {
		slot uint16
		name string
	}
	var lost []channel
	for name := range cl.topics[shardTopic] {
		if slot := ring.Slot([]byte(name)); !v.advertised(slot) {
			lost = append(lost, channel{slot, name})
		}
	}
	if len(lost) == 0 {
		return
	}
	slices.SortFunc(lost, func(a, b channel) int {
		return cmp.Or(cmp.Compare(a.slot, b.slot), strings.Compare(a.name, b.name))
	})
	w := resp.NewWriter(int(cl.proto.Load()), nil)
	for _, x := range lost {
		s.hub.unsubscribe(cl, shardTopic, x.name)
		cl.writeConfirmation(w, "sunsubscribe", shardTopic, []byte(x.name))
	}
	cl.s.Push(w.Bytes(), nil) // after the messages that wait for the client
	cl.topicsChanged()
}
