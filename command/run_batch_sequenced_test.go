package command

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rldb/rldb/replication/coordinator"
)

// sequencingCopies counts the calls on several slots, and fails them if it has an error.
type sequencingCopies struct {
	loggingCopies
	groups *atomic.Int32
	err    error
}

func (f sequencingCopies) Start(x *coordinator.Call) {
	several := !x.Txn.InOneSlot()
	if several {
		f.groups.Add(1)
	}
	if several && f.err != nil {
		x.Txn.Begin(x.Step)
		go x.Txn.Finish(f.err, 0, 0)
		return
	}
	failingCopies{f.fakeCopies}.Start(x)
}

// startSequencing is startCopies with forward all. It returns the number of calls on several slots.
func startSequencing(t *testing.T, err error) (*node, *fakeCopies, *atomic.Int32) {
	groups := new(atomic.Int32)
	n, f, _ := startCopies(t, func(s *Server) {
		s.coordinator = sequencingCopies{loggingCopies{s.coordinator.(*fakeCopies)}, groups, err}
	})
	n.set(func(s *Settings) { s.Forward, s.ForwardAll = true, true })
	return n, f, groups
}

// warm lets the node learn that the client's replies are small.
func (p *peer) warm() *peer {
	for range 4 {
		p.do("INCRBY warm 1")
	}
	return p
}

// pipe sends a pipeline, and returns its replies.
func (p *peer) pipe(commands []string) (replies []string) {
	p.send(commands...)
	for range commands {
		replies = append(replies, p.read())
	}
	return replies
}

// TestWhichPipelinesGoToTheSequencer checks the rules of gatherSequenced.
func TestWhichPipelinesGoToTheSequencer(t *testing.T) {
	long := numbered("INCR k%d", stepsPerPipeline)
	hot := slices.Repeat([]string{"INCR a", "INCR b"}, leastSteps/2)
	for _, x := range []struct {
		name     string
		set      func(*Settings)
		before   string
		others   int32 // long pipelines
		pipeline []string
		want     int32
	}{
		{name: "many slots", pipeline: long, want: 1},
		{name: "more than are parsed at once", pipeline: numbered("INCR k%d", maxSequenced), want: 1},
		{name: "more than a batch", pipeline: numbered("INCR k%d", maxSequenced+stepsPerPipeline), want: 2},
		{name: "a read in between", pipeline: slices.Concat(numbered("INCR k%d", 70), []string{"GET k69"}, long), want: 2},
		{name: "too few commands", pipeline: long[1:]},
		{name: "beside another pipeline", others: 1, pipeline: long},
		{name: "a longer one beside it", others: 1, pipeline: numbered("INCR k%d", 2*stepsPerPipeline), want: 1},
		{name: "few slots", others: 50, pipeline: hot, want: 1},
		{name: "few slots, after a command without a key", others: 50, pipeline: append([]string{"PING"}, hot...), want: 1},
		{name: "few slots and too few commands", pipeline: hot[1:]},
		{name: "long runs in one slot", pipeline: append(numbered("INCR {a}%d", 32), numbered("INCR {b}%d", 32)...)},
		{name: "times to live", pipeline: numbered("EXPIRE k%d 100", stepsPerPipeline), want: 1},
		{name: "plain writes stay plain", pipeline: slices.Repeat([]string{"INCR a", "SET b 1"}, 32)},
		{name: "the first command needs no memory", pipeline: append([]string{"LPOP q"}, long[1:]...)},
		{name: "forward yes", set: func(s *Settings) { s.ForwardAll = false }, pipeline: long},
		{name: "a client that touches no keys", before: "CLIENT NO-TOUCH ON", pipeline: long},
		{name: "a tracking client", before: "CLIENT TRACKING ON", pipeline: long},
		{name: "keyspace notifications", set: func(s *Settings) { s.Events = "KEA" }, pipeline: long},
	} {
		t.Run(x.name, func(t *testing.T) {
			n, _, groups := startSequencing(t, nil)
			if x.set != nil {
				n.set(x.set)
			}
			p := n.dial().warm()
			if x.before != "" {
				p.do(x.before)
			}
			n.srv.pipelines.Store(x.others)
			if replies := strings.Join(p.pipe(x.pipeline), ""); strings.Contains(replies, "\n-") {
				t.Errorf("the replies are %q", replies)
			}
			if got := groups.Load(); got != x.want {
				t.Errorf("%d calls have used several slots, want %d", got, x.want)
			}
			if got := n.srv.pipelines.Load(); got != x.others {
				t.Errorf("the node counts %d pipelines afterwards, want %d", got, x.others)
			}
		})
	}
}

// TestRepliesOfASequencedBatch checks those of commands that have joined it later, and of the command behind it.
func TestRepliesOfASequencedBatch(t *testing.T) {
	n, _, _ := startSequencing(t, nil)
	const rounds = maxSequenced/2 + leastSteps
	replies := n.dial().warm().pipe(append(slices.Repeat([]string{"INCR a", "INCR b"}, rounds), "INCRBY b 0"))
	for i, got := range replies {
		if want := fmt.Sprintf(":%d\r\n", min(i/2+1, rounds)); got != want {
			t.Fatalf("reply %d is %q, want %q", i, got, want)
		}
	}
}

// TestSequencedBatchBesideAWaitingClient checks that only a wait for one of its keys prevents a batch.
func TestSequencedBatchBesideAWaitingClient(t *testing.T) {
	n, _, groups := startSequencing(t, nil)
	p, worker := n.dial().warm(), n.dial()
	worker.send("BLPOP q 0")
	eventually(t, "the worker waits", func() bool {
		n.srv.waits.mu.Lock()
		defer n.srv.waits.mu.Unlock()
		return n.srv.waits.blocked == 1
	})
	p.pipe(numbered("INCR k%d", stepsPerPipeline))
	if groups.Load() != 1 {
		t.Error("the commands on other keys are no batch")
	}
	p.pipe(append(numbered("INCR k%d", stepsPerPipeline), "RPUSH q job"))
	if groups.Load() != 1 {
		t.Error("a batch has pushed to the awaited key")
	}
	worker.want("*2\r\n$1\r\nq\r\n$3\r\njob\r\n")
}

// TestSequencedBatchChecksRights checks that a denied command stays out of the batch.
func TestSequencedBatchChecksRights(t *testing.T) {
	n, _, groups := startSequencing(t, nil)
	user, admin := n.dialAs("+@all ~k* ~warm")
	replies := user.warm().pipe(append(numbered("INCR k%d", stepsPerPipeline), "INCR secret"))
	if last := replies[stepsPerPipeline]; !strings.HasPrefix(last, "-NOPERM") || groups.Load() != 1 {
		t.Errorf("the last reply is %q, after %d batches", last, groups.Load())
	}
	admin.play([]exchange{{"EXISTS secret", ":0\r\n"}})
}

// TestSequencedBatchFailsWithoutEffect checks that the commands then run once, alone and in their order.
func TestSequencedBatchFailsWithoutEffect(t *testing.T) {
	const down = "CLUSTERDOWN nothing was applied"
	n, f, groups := startSequencing(t, &coordinator.Error{Text: down})
	p := n.dial().warm()
	var running atomic.Int32
	f.set(func() {
		f.hold = func(x *coordinator.Call) {
			if string(x.Txn.Name(0)) != fmt.Sprint("k", (running.Add(1)-1)%2) {
				t.Errorf("%s is out of order", x.Txn.Name(0))
			}
		}
	})
	const rounds = 10
	for batch := range 2 {
		for i, got := range p.pipe(slices.Repeat([]string{"INCR k0", "INCR down", "INCR k1"}, rounds)) {
			want := fmt.Sprintf(":%d\r\n", batch*rounds+i/3+1)
			if i%3 == 1 {
				want = "-" + down + "\r\n"
			}
			if got != want {
				t.Fatalf("reply %d is %q, want %q", i, got, want)
			}
		}
	}
	if got := groups.Load(); got != 1 {
		t.Errorf("the client has tried %d batches, want 1", got)
	}
	stats := p.do("INFO commandstats")
	if want := fmt.Sprintf("failed_calls=%d\r", 2*rounds); !strings.Contains(stats, fmt.Sprintf("incr:calls=%d,", 6*rounds)) ||
		!strings.Contains(stats, want) {
		t.Errorf("the statistics are %q", stats)
	}
}

// TestSequencedBatchInDoubt checks that no command runs again if the batch may have taken effect.
func TestSequencedBatchInDoubt(t *testing.T) {
	for _, err := range []error{&coordinator.Error{Text: "NOQUORUM it may still take effect"}, errMessage} {
		n, f, _ := startSequencing(t, err)
		p := n.dial().warm()
		f.takeCalls()
		for _, got := range p.pipe(numbered("INCR k%d", stepsPerPipeline)) {
			if got != "-"+storeError(err)+"\r\n" {
				t.Fatalf("a reply is %q, want %q", got, storeError(err))
			}
		}
		if calls := f.takeCalls(); calls != "" {
			t.Errorf("after %q, these calls have run: %s", err, calls)
		}
	}
}

// TestClientLeavesDuringALongPipeline checks that it does not count any more.
func TestClientLeavesDuringALongPipeline(t *testing.T) {
	n, f, groups := startSequencing(t, nil)
	p, open := n.dial().warm(), make(chan struct{})
	defer close(open)
	id := p.number()
	f.set(func() { f.hold = func(*coordinator.Call) { <-open } })
	p.send(numbered("INCR k%d", stepsPerPipeline)...)
	eventually(t, "the batch is under way", func() bool { return groups.Load() == 1 && n.srv.pipelines.Load() == 1 })
	n.dial().do("CLIENT KILL ID " + id)
	eventually(t, "no pipeline counts", func() bool { return n.srv.pipelines.Load() == 0 })
}
