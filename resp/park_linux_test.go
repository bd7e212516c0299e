package resp

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestParkingSeesEventsOnlyWhileItWatches(t *testing.T) {
	r, err := newRunner()
	if err != nil {
		t.Fatal(err)
	}
	defer r.release()
	r.parking.open(r.ep)
	defer r.parking.close()
	r.awake.Store(false)
	r.wake()
	events := make([]unix.EpollEvent, 1)
	for range 2 {
		if n := r.parking.wait(events); n != 1 || epollPoll(r.parking.fd, events) != 1 {
			t.Fatalf("the parking has found %d events, or the scheduler would miss them", n)
		}
		r.parking.watch(false)
		if epollPoll(r.parking.fd, events) != 0 {
			t.Fatal("an event of a busy runner would wake the scheduler")
		}
	}
}
