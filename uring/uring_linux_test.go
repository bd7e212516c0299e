package uring

import (
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func pair(t *testing.T) (a, b int) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		unix.Close(fds[0])
		unix.Close(fds[1])
	})
	return fds[0], fds[1]
}

// TestSockets: no call waits, and each has the result of the usual system call, also after the rings have wrapped.
func TestSockets(t *testing.T) {
	q := New(8)
	if q == nil {
		t.Skip("the system has no io_uring")
	}
	defer q.Close()
	from, to := pair(t)
	silent, _ := pair(t)
	ended, other := pair(t)
	unix.Shutdown(other, unix.SHUT_RDWR)
	full, _ := pair(t)
	large := make([]byte, 8<<20)
	q.Send(full, large)
	if n := q.Run()[0]; n <= 0 || n == len(large) {
		t.Fatalf("a socket has accepted %d of %d bytes", n, len(large))
	}
	for i := range 20 {
		sent, got := []byte{byte(i), 1, 2}, make([]byte, 8)
		q.Send(from, sent)
		q.Receive(to, got)
		q.Receive(silent, large)
		q.Receive(ended, large)
		q.Send(ended, sent)
		q.Send(full, sent)
		q.Receive(-1, large)
		want := []int{3, 3, -int(unix.EAGAIN), 0, -int(unix.EPIPE), -int(unix.EAGAIN), -int(unix.EBADF)}
		if results := q.Run(); !slices.Equal(results, want) || !slices.Equal(got[:3], sent) {
			t.Fatalf("results %v and bytes %v, want %v and %v", results, got, want, sent)
		}
	}
}

// TestRefused: calls that the system does not take are not made later.
func TestRefused(t *testing.T) {
	q := New(8)
	if q == nil {
		t.Skip("the system has no io_uring")
	}
	defer q.Close()
	from, to := pair(t)
	fd := q.fd
	q.fd = -1
	q.Send(from, []byte("x"))
	if n := q.Run()[0]; n != NotMade {
		t.Errorf("the result is %d, want %d", n, NotMade)
	}
	q.fd = fd
	q.Receive(to, make([]byte, 8))
	if results := q.Run(); !slices.Equal(results, []int{-int(unix.EAGAIN)}) {
		t.Errorf("results %v: something has arrived", results)
	}
}
