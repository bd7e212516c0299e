package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

// TestExpiryWithWrongClocks gives three nodes wrong clocks: one is a minute behind, one a minute ahead, and one
// jumps. A time to live means the same through each of them.
func TestExpiryWithWrongClocks(t *testing.T) {
	o := clusterOptions{ownClocks: true, longTimeout: true, noNudge: true}
	o.prepare = func(c *testCluster) {
		c.nodes[0].clock.set(-time.Minute)
		c.nodes[1].clock.set(time.Minute)
		t.Cleanup(c.nodes[2].clock.setAgainAndAgain(300*time.Millisecond, func(i int) time.Duration {
			return time.Duration(1-i%2*2) * time.Minute
		}))
	}
	c := startCluster(t, 3, o)
	var short, long []*expiringKey
	for _, n := range c.nodes {
		short = append(short, n.setExpiring("short:"+n.name, 2*time.Second))
		long = append(long, n.setExpiring("long:"+n.name, 30*time.Second))
	}
	for _, k := range long {
		k.checkThrough(t, c.nodes)
	}
	for _, k := range short {
		k.waitExpired(t, c.nodes)
	}
}

// TestExpiryAfterAMemberRestarts kills a member, deletes the file with its last time, and starts it with a wall clock
// that is two hours ahead. It takes over the cluster's time before it executes its first command.
func TestExpiryAfterAMemberRestarts(t *testing.T) {
	c := startCluster(t, 3, clusterOptions{ownClocks: true, longTimeout: true, noNudge: true})
	n := c.nodes[0]
	before := c.nodes[1].setExpiring("before", time.Minute)
	n.kill()
	must(t, os.RemoveAll(filepath.Join(n.dir, "node.clock")))
	n.clock.set(2 * time.Hour)
	n.start()
	eventually(t, agreeTimeout, "the node reaches enough owners", func() error {
		sent := time.Now()
		f, err := n.connectTo(0).do("PTTL", before.key)
		if err != nil || f.isError() {
			return fmt.Errorf("%q, %v", f.raw, err)
		}
		must(t, before.check(f, sent, time.Now()))
		return nil
	})
	before.checkThrough(t, c.nodes)
	n.setExpiring("after", time.Minute).checkThrough(t, c.nodes)
}

// TestExpiryAfterARestart stops a node, sets the machine's clock back, and starts the node again. Its keys expire
// when they should.
func TestExpiryAfterARestart(t *testing.T) {
	n := newClusterNode(t, "rldb", clusterOptions{ownClocks: true, engine: "bitcask"})
	n.alone = true
	n.start()
	k := n.setExpiring("k", 30*time.Second)
	n.clock.set(-2 * time.Hour)
	n.stop()
	n.start()
	k.checkThrough(t, []*clusterNode{n})
}

// TestLockWhenTheClockIsSetBack sets the machine's clock back by two hours while a lock is held for one second. The
// lock is free again after that second.
func TestLockWhenTheClockIsSetBack(t *testing.T) {
	clock := newWallClock(t)
	c := mustDial(t, startNode(t, nodeOptions{clock: clock}).addr)
	lock := func() error {
		if f := c.mustDo(t, "SET", "lock", "v", "NX", "EX", "1"); f.null {
			return fmt.Errorf("it is held, and PTTL is %s", c.mustDo(t, "PTTL", "lock").str())
		}
		return nil
	}
	must(t, lock())
	began := time.Now()
	clock.set(-2 * time.Hour)
	eventually(t, 10*time.Second, "the lock is free", lock)
	if held := time.Since(began); held < time.Second-10*time.Millisecond || held > time.Second+expiryTolerance {
		t.Errorf("the lock was held for %v, want 1s", held)
	}
}

// TestUnixTimesFollowTheClock starts a node, and sets the machine's clock an hour ahead. TIME and commands with a
// Unix time follow it, and times to live stay as they are.
func TestUnixTimesFollowTheClock(t *testing.T) {
	clock := newWallClock(t)
	c := mustDial(t, startNode(t, nodeOptions{clock: clock}).addr)
	c.mustDo(t, "SET", "before", "v", "EX", "100")
	clock.set(time.Hour)
	now := func() int64 { return time.Now().Add(time.Hour).Unix() }
	eventually(t, 10*time.Second, "EXAT follows the new time", func() error {
		c.mustDo(t, "SET", "k", "v", "EXAT", fmt.Sprint(now()+100))
		if left := c.mustDo(t, "TTL", "k").str(); left != "99" && left != "100" && left != "101" {
			return fmt.Errorf("a key that expires in 100 s has the TTL %s", left)
		}
		return nil
	})
	at := fmt.Sprint(now() + 1000)
	c.mustDo(t, "EXPIREAT", "k", at)
	if got := c.mustDo(t, "EXPIRETIME", "k").str(); got != at {
		t.Errorf("EXPIRETIME is %s after EXPIREAT %s", got, at)
	}
	got, err := strconv.ParseInt(c.mustDo(t, "TIME").elems[0].str(), 10, 64)
	if want := now(); err != nil || max(got-want, want-got) > 1 {
		t.Errorf("TIME is %d, want %d; error %v", got, want, err)
	}
	if left, err := strconv.Atoi(c.mustDo(t, "TTL", "before").str()); err != nil || left < 80 || left > 100 {
		t.Errorf("the TTL of a key that was set with EX 100 is %d, want 80 to 100; error %v", left, err)
	}
}
