package integration

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"
)

// expiryTolerance is how much too early or too late a key may expire.
const expiryTolerance = time.Second

// expiringKey is a key that a client has set with a time to live.
type expiringKey struct {
	key              string
	through          string // the name of the node that executed the command
	ttl              time.Duration
	earliest, latest time.Time // the time to live began between these
}

// setExpiring sets a key with a time to live through this node.
func (n *clusterNode) setExpiring(key string, ttl time.Duration) *expiringKey {
	n.t.Helper()
	k := &expiringKey{key: key, through: n.name, ttl: ttl, earliest: time.Now()}
	n.mustDoRouted("SET", key, "v", "PX", fmt.Sprint(ttl.Milliseconds()))
	k.latest = time.Now()
	return k
}

// check returns an error if a reply to PTTL is wrong. The command was sent at sent, and the reply came at received.
func (k *expiringKey) check(f frame, sent, received time.Time) error {
	most, least := k.ttl-sent.Sub(k.latest), k.ttl-received.Sub(k.earliest) // that can be left
	ms, err := strconv.ParseInt(f.str(), 10, 64)
	left := time.Duration(ms) * time.Millisecond
	rounded := func(d time.Duration) time.Duration { return d.Round(time.Millisecond) }
	switch {
	case err != nil || ms == -1:
		return fmt.Errorf("the reply to PTTL %s is %.200q, want %v", k.key, f.raw, rounded(least))
	case ms == -2 && least > expiryTolerance:
		return fmt.Errorf("%s, set through %s, has expired %v too early", k.key, k.through, rounded(least))
	case ms == -2:
		return nil
	case left > max(most, 0)+expiryTolerance, most < -expiryTolerance:
		return fmt.Errorf("%s, set through %s, expires in %v, which is %v too late", k.key, k.through, left,
			rounded(left-most))
	case left < least-expiryTolerance:
		return fmt.Errorf("%s, set through %s, expires in %v, which is %v too early", k.key, k.through, left,
			rounded(least-left))
	}
	return nil
}

// checkThrough fails the test if PTTL is wrong through one of the nodes.
func (k *expiringKey) checkThrough(t *testing.T, nodes []*clusterNode) {
	t.Helper()
	for _, n := range nodes {
		sent := time.Now()
		if err := k.check(n.mustDoRouted("PTTL", k.key), sent, time.Now()); err != nil {
			t.Errorf("through %s: %v", n.name, err)
		}
	}
}

// waitExpired waits until the key has expired for all nodes, and fails the test if that is too early or too late.
func (k *expiringKey) waitExpired(t *testing.T, nodes []*clusterNode) {
	t.Helper()
	left := slices.Clone(nodes)
	eventually(t, k.ttl+4*expiryTolerance, k.key+" expires", func() error {
		left = slices.DeleteFunc(left, func(n *clusterNode) bool {
			sent := time.Now()
			f := n.mustDoRouted("PTTL", k.key)
			err := k.check(f, sent, time.Now())
			if err != nil {
				t.Errorf("through %s: %v", n.name, err)
			}
			return err != nil || f.str() == "-2"
		})
		if len(left) > 0 {
			return fmt.Errorf("it exists for %d nodes", len(left))
		}
		return nil
	})
}

// expiryLoad sets keys with a time to live while nodes fail, and checks through all nodes that they expire in time.
type expiryLoad struct {
	nodes       []*clusterNode
	rng         *rand.Rand
	stop, ended chan struct{}
	wrong       errorList

	mu      sync.Mutex // guards what follows
	keys    []*expiringKey
	set     int
	checked int
	missing int // replies of nodes that did not know a key yet, while another node had failed
}

func startExpiryLoad(c *testCluster) *expiryLoad {
	l := &expiryLoad{nodes: c.nodes, rng: rand.New(rand.NewPCG(1, 4)), stop: make(chan struct{}),
		ended: make(chan struct{})}
	go l.run()
	return l
}

func (l *expiryLoad) run() {
	defer close(l.ended)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-l.stop:
			return
		case <-tick.C:
		}
		if n := l.nodes[l.rng.IntN(len(l.nodes))]; l.rng.IntN(2) == 0 {
			l.setKey(n)
		} else if k := l.randomKey(); k != nil {
			l.checkKey(n, k, false)
		}
	}
}

// setKey sets a key through a node. It forgets the key if the outcome is unknown.
func (l *expiryLoad) setKey(n *clusterNode) {
	ttl := time.Duration(2000+l.rng.IntN(60_000)) * time.Millisecond
	k := &expiringKey{key: fmt.Sprint("expiring:", l.set), through: n.name, ttl: ttl, earliest: time.Now()}
	l.set++
	if f, err := doRoutedOnce(n.addr(), "SET", k.key, "v", "PX", fmt.Sprint(ttl.Milliseconds())); err != nil ||
		f.isError() {
		return
	}
	k.latest = time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keys = append(l.keys, k)
	l.keys = slices.DeleteFunc(l.keys, func(k *expiringKey) bool { return time.Since(k.latest) > k.ttl+time.Minute })
}

func (l *expiryLoad) randomKey() *expiringKey {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.keys) == 0 {
		return nil
	}
	return l.keys[l.rng.IntN(len(l.keys))]
}

// checkKey checks the PTTL of a key through a node. If the cluster is healthy the node must know the key, though on a
// busy machine that may take some attempts. Otherwise it may not answer, or not know the key yet.
func (l *expiryLoad) checkKey(n *clusterNode, k *expiringKey, healthy bool) {
	var f frame
	var wrong error
	timeout := time.Duration(0)
	if healthy {
		timeout = agreeTimeout
	}
	err := waitUntil(timeout, func() (err error) {
		wrong = nil
		sent := time.Now()
		f, err = doRoutedOnce(n.addr(), "PTTL", k.key)
		if err != nil || f.isError() {
			return fmt.Errorf("the reply to PTTL %s is %q, error %v", k.key, f.raw, err)
		}
		wrong = k.check(f, sent, time.Now())
		if f.str() == "-2" {
			return wrong
		}
		return nil
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.checked++
	switch {
	case wrong != nil && (healthy || f.str() != "-2"):
		l.wrong.add("through %s: %v", n.name, wrong)
	case wrong != nil:
		l.missing++
	case err != nil && healthy:
		l.wrong.add("through %s: %v", n.name, err)
	}
}

// checkAll checks the last keys through every node, in a healthy cluster.
func (l *expiryLoad) checkAll() {
	l.mu.Lock()
	keys := slices.Clone(l.keys)
	l.mu.Unlock()
	forEachNode(l.nodes, func(_ int, n *clusterNode) {
		for _, k := range keys[max(0, len(keys)-200):] {
			l.checkKey(n, k, true)
		}
	})
}

// end stops the load, and fails the test if a key has expired too early or too late.
func (l *expiryLoad) end(t *testing.T) {
	t.Helper()
	close(l.stop)
	<-l.ended
	l.checkAll()
	l.wrong.report(t)
	t.Logf("%d keys with a time to live, checked %d times; %d times a node did not know a key while another had failed",
		l.set, l.checked, l.missing)
	if l.checked == 0 {
		t.Error("no key was checked")
	}
}
