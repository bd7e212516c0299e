package node

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func testSharedChannels(t *testing.T, x *oneServer) {
	var subscribers []*plainClient
	for i, n := range x.nodes {
		s := dialPlain(t, n)
		subscribers = append(subscribers, s)
		s.wantText("[subscribe news 1]", "SUBSCRIBE", "news")
		x.at[(i+1)%4].wantText(fmt.Sprintf("[news %d other 0]", i+1), "PUBSUB", "NUMSUB", "news", "other")
		s.send("SSUBSCRIBE", "a", "b")
		s.wantNext("[ssubscribe a 1]", "[ssubscribe b 2]")
	}
	subscribers[0].wantText("[psubscribe n* 2]", "PSUBSCRIBE", "n*")
	subscribers[1].wantText("[psubscribe n* 2]", "PSUBSCRIBE", "n*")
	arrives := func(text string) {
		t.Helper()
		for i, s := range subscribers {
			s.wantNext("[message news " + text + "]")
			if i < 2 {
				s.wantNext("[pmessage n* news " + text + "]")
			}
		}
	}
	for _, c := range x.at {
		c.want(1, "PUBSUB", "NUMPAT")
		c.wantText("[news]", "PUBSUB", "CHANNELS")
		c.wantText("[a b]", "PUBSUB", "SHARDCHANNELS")
		const lists = "return {redis.call('pubsub', 'channels'), redis.call('pubsub', 'shardchannels')}"
		c.wantText("[[news] [a b]]", "EVAL", lists, "0")
		c.wantText("[[news] [a b]]", "EVAL_RO", lists, "1", "key")
		c.wantText("[a 4]", "PUBSUB", "SHARDNUMSUB", "a")
		c.want(6, "PUBLISH", "news", "alone")
		arrives("alone")
		c.want(6, "EVAL", "redis.call('set', KEYS[1], 1) return redis.call('publish', 'news', 'script')", "1", "key")
		arrives("script")
		c.sendAll([][]string{{"MULTI"}, {"PUBLISH", "news", "first"}, {"DEL", "key"}, {"PUBLISH", "news", "second"}, {"EXEC"},
			{"CLIENT", "REPLY", "SKIP"}, {"PUBLISH", "news", "silent"}, {"MULTI"}, {"SPUBLISH", "b", "shard"}, {"EXEC"}})
		c.wantNext("OK", "QUEUED", "QUEUED", "QUEUED", "[6 1 6]", "OK", "QUEUED", "[4]")
		arrives("first")
		arrives("second")
		arrives("silent")
		for _, s := range subscribers {
			s.wantNext("[smessage b shard]")
		}
	}
	x.at[0].want(errorReply("ERR with forward all a channel and a message may have 16 MB together"),
		"PUBLISH", "news", strings.Repeat("x", 16<<20))
	for _, s := range subscribers {
		s.Close()
	}
	x.at[0].await("closed connections do not count", func() bool { return x.at[0].do("PUBLISH", "news", "x") == 0 })
}

// testOrderOfMessages checks that a subscriber gets exactly the messages between its two confirmations, in their order.
func testOrderOfMessages(t *testing.T, x *oneServer) {
	for i := range 40 {
		s := dialPlain(t, x.nodes[i%4])
		x.at[(i+1)%4].want(0, "PUBLISH", "order", "early")
		s.wantText("[subscribe order 1]", "SUBSCRIBE", "order")
		var want []string
		for k, c := range x.at {
			c.sendAll([][]string{{"PUBLISH", "order", strconv.Itoa(k)}, {"PUBLISH", "order", "next"}})
			c.wantNext("1", "1")
			want = append(want, fmt.Sprintf("[message order %d]", k), "[message order next]")
		}
		s.send("UNSUBSCRIBE")
		s.wantNext(append(want, "[unsubscribe order 0]")...)
		x.at[(i+2)%4].want(0, "PUBLISH", "order", "late")
		s.want("PONG", "PING")
	}
}

func testEventsOnce(t *testing.T, x *oneServer) {
	x.at[0].want("OK", "CONFIG", "SET", "notify-keyspace-events", "KA")
	var subscribers []*plainClient
	for _, n := range x.nodes {
		s := dialPlain(t, n)
		s.do("PSUBSCRIBE", "__keyspace@0__:e*")
		subscribers = append(subscribers, s)
	}
	var want []string
	for i := range 8 {
		c := x.at[i%4]
		plain, list, other := "ep"+strconv.Itoa(i), "el"+strconv.Itoa(i), "eo"+strconv.Itoa(i)
		c.want("OK", "SET", plain, "v", "PX", "1000")
		c.want(2, "RPUSH", list, "v", "w")
		c.want("v", "LMOVE", list, other, "LEFT", "LEFT")
		c.want(1, "PEXPIRE", list, "1000")
		want = append(want, plain+" set", plain+" expire", plain+" expired",
			list+" rpush", list+" lpop", list+" expire", list+" expired", other+" lpush")
	}
	slices.Sort(want)
	for _, s := range subscribers {
		var got []string
		for range want {
			m := s.read().([]any)
			got = append(got, strings.TrimPrefix(m[2].(string), "__keyspace@0__:")+" "+m[3].(string))
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("the events are %q, want %q", got, want)
		}
		s.wantText("[pong ]", "PING")
	}
	x.at[1].want("OK", "CONFIG", "SET", "notify-keyspace-events", "")
}

func testSubscribersReturn(t *testing.T, x *oneServer) {
	stays, goes := dialPlain(t, x.nodes[0]), dialPlain(t, x.nodes[3])
	stays.do("SUBSCRIBE", "back")
	goes.do("SUBSCRIBE", "back", "gone")
	c := x.restart(t, func() {
		x.at[1].await("the subscribers of a stopped node do not count", func() bool { return x.at[1].do("PUBLISH", "gone", "x") == 0 })
	})
	c.want(1, "PUBLISH", "back", "first")
	c.wantText("[subscribe back 1]", "SUBSCRIBE", "back")
	x.at[1].want(2, "PUBLISH", "back", "second")
	stays.wantNext("[message back first]", "[message back second]")
	c.wantNext("[message back second]")
}
