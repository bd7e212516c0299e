package integration

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// subscriber is a connection that has subscribed to a channel by its name and by a pattern.
type subscriber struct {
	*conn
	node *clusterNode
}

func newSubscriber(t *testing.T, n *clusterNode) subscriber {
	t.Helper()
	x := mustDial(t, n.addr())
	x.mustDo(t, "SUBSCRIBE", "news")
	x.mustDo(t, "PSUBSCRIBE", "n?ws")
	return subscriber{x, n}
}

// receive returns the messages up to the second copy of last: one for the name, and one for the pattern.
func (s subscriber) receive(last string) ([]string, error) {
	s.timeout = 5 * time.Second
	defer func() { s.timeout = replyTimeout }()
	var all []string
	for copies := 0; copies < 2; {
		f, err := s.read()
		if err != nil {
			return all, fmt.Errorf("the subscriber at %s has received %.200q, and not %s twice: %w", s.node.name, all,
				last, err)
		}
		if n := len(f.elems); n > 0 && strings.HasSuffix(f.elems[0].str(), "message") {
			message := f.elems[n-1].str()
			all = append(all, message)
			if message == last {
				copies++
			}
		}
	}
	return all, nil
}

// TestReplicationPublish: what is published at any node reaches the subscribers at every node, also after a node was
// down.
func TestReplicationPublish(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, clusterOptions{longTimeout: true})
	var subscribers []subscriber
	for _, n := range c.nodes {
		subscribers = append(subscribers, newSubscriber(t, n))
	}
	// PUBLISH promises nothing while nodes connect to each other, at first and after a node's return: so it is
	// repeated.
	publish := func(from *clusterNode) {
		t.Helper()
		tries := 0
		var sent []string
		eventually(t, agreeTimeout, "a message reaches all subscribers", func() error {
			tries++
			message := fmt.Sprintf("%s/%d", from.name, tries)
			sent = append(sent, message)
			from.mustDo("PUBLISH", "news", message)
			for _, s := range subscribers {
				got, err := s.receive(message)
				for _, m := range got {
					if !slices.Contains(sent, m) {
						t.Errorf("the subscriber at %s has received %q, want only messages of %q", s.node.name, m, sent)
					}
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		if tries > 5 {
			t.Errorf("a message from %s reached all subscribers at try %d, want at most 5", from.name, tries)
		}
	}
	for _, n := range c.nodes {
		publish(n)
	}
	away := c.nodes[2]
	away.kill()
	c.waitAgreed(c.without(away)...)
	subscribers = slices.Delete(subscribers, 2, 3)
	publish(c.nodes[0])
	away.start()
	c.waitHealthy(c.nodes...)
	subscribers = append(subscribers, newSubscriber(t, away))
	publish(c.nodes[4])
	publish(away)
}

// TestReplicationShardPublish: subscribers and publishers of a shard channel are sent to the primary of the channel's
// slot.
func TestReplicationShardPublish(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, clusterOptions{longTimeout: true, noNudge: true})
	for i := range 10 {
		channel := fmt.Sprintf("shard:%d", i)
		primary := c.nodes[0].primaryAddr(channel)
		var subscriber *conn
		for _, n := range c.nodes {
			x := mustDial(t, n.addr())
			f, err := x.do("SSUBSCRIBE", channel)
			must(t, err)
			switch {
			case n.addr() == primary && !f.isError():
				subscriber = x
			case n.addr() == primary || f.movedTo() != primary:
				t.Errorf("%s: the primary of %s is %s, and the reply to SSUBSCRIBE is %q", n.name, channel, primary,
					f.raw)
			}
		}
		if subscriber == nil {
			t.Fatalf("no node accepts a subscriber of %s", channel)
		}
		for _, n := range c.nodes {
			if f := n.mustDoRouted("SPUBLISH", channel, "from "+n.name); f.str() != "1" {
				t.Errorf("through %s, SPUBLISH reached %s subscribers, want 1", n.name, f.str())
			}
			f, err := subscriber.read()
			if err != nil || len(f.elems) != 3 || f.elems[2].str() != "from "+n.name {
				t.Errorf("the subscriber of %s received %q, error %v; want the message from %s", channel, f.raw, err,
					n.name)
			}
		}
	}
}

// TestReplicationWait: WAIT returns the number of other nodes that have the connection's last write.
func TestReplicationWait(t *testing.T) {
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", noNudge: true})
	checkWait := func(when string, x *conn, n int, timeout time.Duration, want string) {
		t.Helper()
		began := time.Now()
		got := x.mustDo(t, "WAIT", strconv.Itoa(n), strconv.FormatInt(timeout.Milliseconds(), 10)).str()
		if got != want {
			t.Errorf("%s, WAIT %d returns %s, want %s", when, n, got, want)
		}
		if took := time.Since(began); want == strconv.Itoa(n) && took > 2*timeout/3 {
			t.Errorf("%s, WAIT %d took %v", when, n, took)
		}
	}
	for _, n := range c.nodes {
		x := mustDial(t, n.addr())
		checkWait("before the first write", x, 1, 100*time.Millisecond, "0")
		x.mustDo(t, "SET", "wait", n.name)
		checkWait("after a write", x, 2, replyTimeout/2, "2")
		must(t, eachOwnCopy(c.nodes, func(m *clusterNode, own *conn) error {
			if f, err := own.do("GET", "wait"); err != nil || f.str() != n.name {
				t.Errorf("after WAIT 2, the copy on %s is %q, error %v; want %s", m.name, f.raw, err, n.name)
			}
			return nil
		}))
	}
	away := c.nodes[2]
	away.pause()
	for _, n := range c.without(away) {
		x := mustDial(t, n.addr())
		eventually(t, agreeTimeout, n.name+" accepts a write while another node is paused", func() error {
			return x.try("SET", "wait", "two")
		})
		checkWait("with one node paused", x, 2, 200*time.Millisecond, "1")
		checkWait("with one node paused", x, 1, replyTimeout/2, "1")
	}
	away.resume()
	c.waitHealthy(c.nodes...)
}

// TestReplicationFlush: FLUSHALL at each primary leaves no key on any node, also after an owner was down and comes
// back with all it had.
func TestReplicationFlush(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, clusterOptions{engine: "bitcask", longTimeout: true, flags: []string{"--fsync", "no"}})
	var keys []string
	for i := range 300 {
		keys = append(keys, fmt.Sprintf("flush:%d", i))
	}
	fill := func(t *testing.T) {
		t.Helper()
		rdb := c.client(nil)
		for _, key := range keys {
			must(t, rdb.Set(t.Context(), key, "v", 0).Err())
		}
		c.waitSameCopies(keys...)
	}
	checkEmpty := func(t *testing.T) {
		t.Helper()
		for _, n := range c.nodes {
			if f := n.mustDo("DBSIZE"); f.str() != "0" {
				t.Errorf("%s: DBSIZE is %s after FLUSHALL, want 0", n.name, f.str())
			}
			if f := n.mustDo("SCAN", "0", "COUNT", "1000"); len(f.elems) != 2 || len(f.elems[1].elems) != 0 {
				t.Errorf("%s: the reply to SCAN after FLUSHALL is %.200q, want no keys", n.name, f.raw)
			}
		}
		checkNoCopies(t, c.nodes, keys)
	}

	t.Run("all nodes run", func(t *testing.T) {
		fill(t)
		for _, n := range c.nodes {
			n.mustDo("FLUSHALL")
		}
		c.waitSameCopies(keys...)
		checkEmpty(t)
	})
	t.Run("one node is down", func(t *testing.T) {
		fill(t)
		away := c.nodes[1]
		away.kill()
		c.waitAgreed(c.without(away)...)
		for _, n := range c.without(away) {
			n.doUntilOK("FLUSHALL")
		}
		away.launch()
		checkDeletedOrMoved(t, away, keys)
		away.waitReady()
		c.waitHealthy(c.nodes...)
		c.waitSameCopies(keys...)
		checkEmpty(t)
	})
}

// checkDeletedOrMoved reads deleted keys through a node that is starting. It may refuse to answer, or redirect; no
// key exists.
func checkDeletedOrMoved(t *testing.T, n *clusterNode, keys []string) {
	t.Helper()
	for _, key := range keys {
		var f frame
		err := waitUntil(agreeTimeout, func() (err error) {
			f, err = n.do("GET", key)
			if err == nil && (f.errorCode() == clusterDown || f.errorCode() == noQuorum) {
				err = fmt.Errorf("the reply is %q", f.raw)
			}
			return err
		})
		if err != nil || !f.null && f.movedTo() == "" {
			t.Errorf("%s is back, and its first answer to GET %s is %q, error %v; want no value", n.name, key, f.raw,
				err)
		}
	}
}

// TestReplicationExpiry: a key expires for all nodes, also for one that was down at that time, and leaves no
// difference between copies.
func TestReplicationExpiry(t *testing.T) {
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", flags: []string{"--fsync", "no"}})
	const ttl = 4 * time.Second
	var keys []string
	for i := range 20 {
		key, ms := fmt.Sprintf("expiry:%d", i), strconv.FormatInt(ttl.Milliseconds(), 10)
		keys = append(keys, key)
		if n := c.nodes[i%3]; i%2 == 0 {
			n.mustDo("SET", key, "v", "PX", ms)
		} else {
			n.mustDo("SET", key, "v")
			n.mustDo("PEXPIRE", key, ms)
		}
	}
	set := time.Now()
	want := c.nodes[0].mustDo("PEXPIRETIME", keys[0]).str()
	for _, n := range c.nodes {
		if got := n.mustDo("PEXPIRETIME", keys[0]).str(); got != want {
			t.Errorf("%s: %s expires at %s, and according to node1 at %s", n.name, keys[0], got, want)
		}
		for _, key := range keys {
			if f := n.mustDo("GET", key); f.null && time.Since(set) < ttl-time.Second {
				t.Errorf("%s: %s has expired after %v, want %v", n.name, key, time.Since(set), ttl)
			}
		}
	}
	away := c.nodes[1]
	away.kill()
	eventually(t, agreeTimeout, "all keys have expired", func() error {
		for _, key := range keys {
			if f, _, err := c.nodes[0].firstAnswer("GET", key); err != nil || !f.null {
				return fmt.Errorf("%s is %q, error %w", key, f.raw, err)
			}
		}
		return nil
	})
	if took := time.Since(set); took < ttl-100*time.Millisecond {
		t.Errorf("all keys have expired after %v, want %v", took, ttl)
	}
	away.launch()
	checkFirstReads(t, []*clusterNode{away}, keys, deletedValue)
	away.waitReady()
	c.waitHealthy(c.nodes...)
	c.waitSameCopies(keys...)
	checkFirstReads(t, c.nodes, keys, deletedValue)
	for _, n := range c.nodes {
		// An expired key counts until the sweep has removed it.
		eventually(t, agreeTimeout, "DBSIZE of "+n.name+" is 0", func() error {
			if f := n.mustDo("DBSIZE"); f.str() != "0" {
				return fmt.Errorf("it is %s", f.str())
			}
			return nil
		})
	}
	c.nodes[0].mustDo("SET", keys[0], "new")
	c.checkLost(t, keys[0], "new") // without a time to live
}
