package exact

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// countingOwners accept all requests at once, unless they hang, and count the messages.
type countingOwners struct {
	*rig
	mu       sync.Mutex
	hangs    ring.ID
	messages map[ring.ID]int
}

func (o *countingOwners) Gather(to ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	_, message := request(nil)
	o.mu.Lock()
	o.messages[to]++
	hangs := o.hangs == to
	o.mu.Unlock()
	answer := []byte{kindRequests, version}
	for r := slotlog.NewReader(message[2:]); r.More(); {
		r.Request(new(slotlog.Request))
		answer = new(slotlog.Answer).Append(answer)
	}
	if !hangs {
		done(answer, nil)
	}
}

// publish publishes n jobs, and returns what state does.
func (o *countingOwners) publish(n int, change func(*Job)) string {
	for range n {
		j := o.job("job")
		j.End = endFunc(func(error) {})
		if change != nil {
			change(j)
		}
		o.s.opened()
		o.s.acquireFor(actionFunc(func() { o.lead.publish(j, new(replica.Journal)) }))
	}
	return o.state()
}

// state describes the messages to the second and the third owner, and the jobs that have not ended.
func (o *countingOwners) state() string {
	synctest.Wait()
	o.mu.Lock()
	defer o.mu.Unlock()
	return fmt.Sprintf("%d and %d messages, %d open", o.messages[second], o.messages[third], o.s.open.Load())
}

// afterDelay returns the state after maxDelay.
func (o *countingOwners) afterDelay() string {
	<-time.After(maxDelay)
	return o.state()
}

// unhurriedStep is a Listener whose request may wait.
type unhurriedStep struct{ replica.Step }

func (*unhurriedStep) Decided() bool { return true }

func TestRulesOfDelays(t *testing.T) {
	rule := func(name string, test func(o *countingOwners, want func(got, want string))) {
		onRig(t, name, func(t *testing.T, r *rig) {
			o := &countingOwners{rig: r, messages: map[ring.ID]int{}}
			r.log.o.Transport = o
			r.leads()
			test(o, func(got, want string) {
				t.Helper()
				if got != want {
					t.Errorf("got %s, want %s", got, want)
				}
			})
		})
	}
	rule("the third owner gets one message in each period", func(o *countingOwners, want func(_, _ string)) {
		want(o.publish(10, nil), "10 and 1 messages, 0 open")
		want(o.afterDelay(), "10 and 2 messages, 0 open")
		want(fmt.Sprint(o.lead.followers[1].accepted), "10")
		want(o.publish(1, nil), "11 and 2 messages, 0 open")
		want(o.afterDelay(), "11 and 3 messages, 0 open")
		want(o.afterDelay(), "11 and 3 messages, 0 open")
		want(o.publish(1, nil), "12 and 4 messages, 0 open")
	})
	rule("an owner that hangs delays jobs only once", func(o *countingOwners, want func(_, _ string)) {
		o.publish(1, nil)
		o.hangs = second
		want(o.publish(3, nil), "4 and 1 messages, 3 open")
		want(o.afterDelay(), "4 and 2 messages, 0 open")
		want(o.publish(3, nil), "5 and 5 messages, 0 open")
	})
	rule("nothing is delayed if the other follower is behind", func(o *countingOwners, want func(_, _ string)) {
		o.lead.followers[0].streams = false
		want(o.publish(3, nil), "0 and 3 messages, 0 open")
	})
	rule("nothing is delayed if the leader has lost data", func(o *countingOwners, want func(_, _ string)) {
		o.log.setLost(true)
		want(o.publish(3, nil), "3 and 3 messages, 0 open")
	})
	rule("the sender of a job gets its request at once", func(o *countingOwners, want func(_, _ string)) {
		want(o.publish(3, func(j *Job) { j.Batch = &Batch{From: third} }), "1 and 3 messages, 0 open")
	})
	rule("a job for which nobody waits travels with the next one", func(o *countingOwners, want func(_, _ string)) {
		unhurried := func(j *Job) { j.Step = new(unhurriedStep) }
		want(o.publish(3, unhurried), "1 and 1 messages, 2 open")
		want(o.publish(1, nil), "2 and 1 messages, 0 open")
		want(o.publish(1, unhurried), "2 and 1 messages, 1 open")
		want(o.afterDelay(), "3 and 2 messages, 0 open")
	})
	rule("a wait for all followers ends the delay", func(o *countingOwners, want func(_, _ string)) {
		o.publish(3, nil)
		want(o.publish(1, func(j *Job) { j.op = opCatchUp }), "4 and 2 messages, 0 open")
	})
	rule("a node that stops ends the delay", func(o *countingOwners, want func(_, _ string)) {
		o.publish(3, nil)
		o.log.Close()
		want(o.state(), "3 and 2 messages, 0 open")
	})
	rule("a leader that steps down ends the delay", func(o *countingOwners, want func(_, _ string)) {
		o.publish(3, nil)
		o.s.change(func() { o.lead.ended = true })
		want(o.state(), "3 and 2 messages, 0 open")
	})
}
