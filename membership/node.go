package membership

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/ring"
	"github.com/rldb/rldb/system"
)

// Node is this process's part in the cluster. It connects core to gossip and to the disk.
//
// Its goroutines: loop owns the core, and alone calls its steps. keeper saves the member map.
// addresser follows this node's own address. Each function given to OnChange has a goroutine. All
// that waits for the network runs in background. Close ends all goroutines, and waits for them.
type Node struct {
	o      Options
	core   *core // owned by loop
	gossip *gossip
	inputs chan func(now time.Time) // from gossip and heartbeats; dropped if it is full
	calls  chan call                // from callers that wait until the call is carried out

	view    atomic.Pointer[View]
	encoded atomic.Pointer[[]byte] // the whole state as a message, for gossip
	rev     uint64                 // core.rev of encoded; owned by loop

	keep       keeper
	background background

	ctx    context.Context // ends with the node
	cancel context.CancelFunc
	wg     sync.WaitGroup
	close  sync.Once
}

// maxInputs is how many inputs may wait for the loop. Lost heartbeats are repeated, and beacons make
// up for lost gossip.
const maxInputs = 4096

// Open starts a node. It reads the member map from Dir, or begins a new one, and joins the cluster
// of the join list in the background.
func Open(o Options) (*Node, error) {
	if err := o.complete(); err != nil {
		return nil, err
	}
	var saved snapshot
	var file system.File
	if o.Dir != "" {
		if err := os.MkdirAll(o.Dir, 0o755); err != nil {
			return nil, err
		}
		file = system.File(filepath.Join(o.Dir, fileName))
		var err error
		saved, err = load(file)
		if err != nil {
			return nil, err
		}
		if !saved.self.IsZero() && saved.name != o.Name {
			return nil, fmt.Errorf("%s belongs to a node of the cluster named %q, not %q", o.Dir, saved.name, o.Name)
		}
	}
	n := &Node{
		o: o, inputs: make(chan func(time.Time), maxInputs), calls: make(chan call),
		keep:       keeper{file: file, log: o.Log, wake: make(chan struct{}, 1)},
		background: background{running: map[string]bool{}},
	}
	var err error
	n.gossip, err = newGossip(n)
	if err != nil {
		return nil, err
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.o.Self.Gossip = n.gossip.advertise(n.ctx, o.Self.Gossip, o.Self.Peer)
	n.core = newCore(n.o, saved, time.Now())
	n.carryOut()
	n.wg.Go(n.loop)
	n.wg.Go(func() { n.keep.work(n.ctx) })
	n.wg.Go(n.addresser)
	return n, nil
}

// View returns the current view, which is never nil.
func (n *Node) View() *View { return n.view.Load() }

// OnChange calls fn with the current view, and then with each new one, in order, from a goroutine of
// its own. It may leave out views that are replaced at once, but never the newest one. fn must not
// call Close.
func (n *Node) OnChange(fn func(*View)) {
	n.wg.Go(func() {
		for n.ctx.Err() == nil {
			v := n.View()
			fn(v)
			select {
			case <-v.replaced:
			case <-n.ctx.Done():
			}
		}
	})
}

// await waits until ok is true for a view, ctx ends, or the time is over.
func (n *Node) await(ctx context.Context, limit time.Duration, ok func(*View) bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for v := n.View(); !ok(v) && ctx.Err() == nil; v = n.View() {
		select {
		case <-v.replaced:
		case <-ctx.Done():
		}
	}
}

// GossipAddr returns the address at which members find this node's gossip.
func (n *Node) GossipAddr() string { return n.o.Self.Gossip }

func (n *Node) loop() {
	ticker := time.NewTicker(n.o.timing.tick)
	defer ticker.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case fn := <-n.inputs:
			fn(time.Now())
		case c := <-n.calls:
			c.fn(time.Now())
			n.carryOut()
			close(c.done)
		case now := <-ticker.C:
			n.core.tick(now)
		}
		n.carryOut()
	}
}

// carryOut carries out the effects of the core's steps. It never waits.
func (n *Node) carryOut() {
	if n.core.rev != n.rev || n.encoded.Load() == nil {
		n.rev = n.core.rev
		b := n.core.whole().encode()
		n.encoded.Store(&b)
	}
	for _, e := range n.core.take() {
		switch e := e.(type) {
		case tell:
			n.tell(e)
		case sendState:
			n.send("state", e.to, n.address(e.to), *n.encoded.Load(), true)
		case connect:
			n.connect(e)
		case save:
			n.keep.put(e.snap)
		case vote:
			n.vote(e)
		case goodbye:
			n.goodbye(e)
		case publish:
			if old := n.view.Swap(e.view); old != nil {
				close(old.replaced)
			}
		case check:
			n.o.Check(e.id)
		case greet:
			n.greetListed(e.addr)
		case remind:
			n.remind(e.member)
		case autoJoin:
			n.joinListed(e.addr)
		case restartGossip:
			if err := n.gossip.begin(n.core.snap.self, n.core.snap.cluster); err != nil {
				n.o.Log.Error("gossip cannot be started", "error", err)
			}
		case line:
			n.o.Log.Log(n.ctx, e.level, e.text, e.attrs...)
		}
	}
}

// input gives the loop a function to run, which may be lost.
func (n *Node) input(fn func(now time.Time)) {
	select {
	case n.inputs <- fn:
	default:
	}
}

// call is a function for the loop to run. done is closed when its effects are carried out.
type call struct {
	fn   func(now time.Time)
	done chan struct{}
}

// do makes the loop run fn, and waits until its effects are carried out.
func (n *Node) do(ctx context.Context, fn func(now time.Time)) error {
	c := call{fn, make(chan struct{})}
	select {
	case n.calls <- c:
		<-c.done
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-n.ctx.Done():
		return ErrClosed
	}
}

// after is do, but runs fn after all inputs that are waiting.
func (n *Node) after(fn func(now time.Time)) error {
	passed := make(chan struct{})
	select {
	case n.inputs <- func(time.Time) { close(passed) }:
	case <-n.ctx.Done():
		return ErrClosed
	}
	select {
	case <-passed:
		return n.do(n.ctx, fn)
	case <-n.ctx.Done():
		return ErrClosed
	}
}

// Suspect reports that a member does not answer this node: a call was refused, reset or timed out.
// It may be called once, or again and again.
func (n *Node) Suspect(id ring.ID, reason string) {
	n.input(func(now time.Time) { n.core.suspect(now, id, reason) })
}

// Answers reports that a member has answered this node. It must be called for each heartbeat.
func (n *Node) Answers(id ring.ID) {
	n.input(func(now time.Time) { n.core.answers(now, id) })
}

// SetProgress announces how far this node has come with the decisions of a cluster. It never waits.
// The decisions are saved first, because a node that has announced a decision must not use an older
// one after a restart.
func (n *Node) SetProgress(cluster ring.ID, p Progress) {
	n.keep.after(func() {
		n.input(func(now time.Time) { n.core.setProgress(now, cluster, p) })
	})
}

// Progress returns what all members have announced, including this one.
func (n *Node) Progress(ctx context.Context) (map[ring.ID]Progress, error) {
	all := map[ring.ID]Progress{}
	err := n.do(ctx, func(time.Time) {
		for id, e := range n.core.snap.state.entries {
			if e.status != Left {
				all[id] = e.progress.Progress
			}
		}
	})
	return all, err
}

// Greet answers the arguments of a CLUSTER GREET command with the strings of the reply: name, value,
// name, value.
func (n *Node) Greet(args []string) ([]string, error) {
	var a ask
	if err := parseFields(args, a.fields()); err != nil {
		return nil, err
	}
	var g greeting
	if err := n.do(n.ctx, func(now time.Time) { g = n.core.greet(now, a) }); err != nil {
		return nil, err
	}
	return formatFields(g.fields()), nil
}

// addresser restarts gossip when the host name of this node's gossip address leads to a new address.
func (n *Node) addresser() {
	if host, _, _ := net.SplitHostPort(n.o.Self.Gossip); net.ParseIP(host) != nil {
		return
	}
	ticker := time.NewTicker(n.o.timing.reconnect)
	defer ticker.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
		}
		if n.gossip.readdress(n.ctx, n.o.Self.Gossip) {
			n.do(n.ctx, func(now time.Time) { n.core.moved(now) })
		}
	}
}

// Close stops everything that Open started, and waits for it. The node stays a member.
func (n *Node) Close() error {
	n.close.Do(func() {
		n.cancel()
		n.wg.Wait()
		n.gossip.close()
		n.background.wait()
	})
	return n.keep.flush()
}
