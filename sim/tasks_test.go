package sim

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/task"
)

func bareProcess() *process {
	w := newWorld(1, &trace{})
	p := &process{node: &node{w: w}, alive: true}
	p.tasks = p.newTasks()
	return p
}

// TestTasks: what waits goes on when it is told to, or when its time has come; in the order of events.
func TestTasks(t *testing.T) {
	p := bareProcess()
	var got []string
	say := func(text string) { got = append(got, fmt.Sprint(p.now(), " ", text)) }
	s := p.tasks.NewSignal()
	p.tasks.Go(func() {
		say(fmt.Sprint("set: ", s.Wait(context.Background(), -1)))
		say(fmt.Sprint("set: ", s.Wait(context.Background(), time.Second)))
		if err := task.Each(context.Background(), p.tasks, 2, []int{3, 1, 2}, func(ctx context.Context, n int) error {
			return task.Pause(ctx, p.tasks, time.Duration(n)*time.Second)
		}); err != nil {
			t.Error(err)
		}
		say("all three")
	})
	p.tasks.After(2*time.Second, s.Set)
	p.node.w.run(time.Minute)
	want := []string{"2s set: true", "3s set: false", "6s all three"}
	if !slices.Equal(got, want) || p.tasks.Left() != 0 {
		t.Errorf("%q, %d are left", got, p.tasks.Left())
	}
}

// TestTasksOfAProcessThatEnds are left where they are, but for what they have deferred.
func TestTasksOfAProcessThatEnds(t *testing.T) {
	p := bareProcess()
	deferred, after := 0, 0
	for range 3 {
		p.tasks.Go(func() {
			defer func() { deferred++ }()
			p.tasks.NewSignal().Wait(context.Background(), -1)
			after++
		})
	}
	p.node.w.run(time.Second)
	p.node.process = p
	p.end()
	p.node.w.run(time.Minute)
	if deferred != 3 || after != 0 {
		t.Errorf("%d have deferred, %d went on", deferred, after)
	}
}

// TestAStoppedProcessDoesLaterWhatHappenedMeanwhile, in order.
func TestAStoppedProcessDoesLaterWhatHappenedMeanwhile(t *testing.T) {
	p := bareProcess()
	var got []int
	for i := range 4 {
		p.after(time.Duration(i)*time.Second, func() { got = append(got, i) })
	}
	p.node.w.run(500 * time.Millisecond)
	p.stop()
	p.node.w.run(10 * time.Second)
	if len(got) != 1 {
		t.Fatalf("%v happened to a process that is stopped", got)
	}
	p.resume()
	if !slices.Equal(got, []int{0, 1, 2, 3}) {
		t.Errorf("%v", got)
	}
}
