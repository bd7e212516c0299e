package resp

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestInputAgainstModel compares input that arrives in pieces with a plain slice. The buffer must
// never be much larger than what was received.
func TestInputAgainstModel(t *testing.T) {
	srv := &Server{}
	rapid.Check(t, func(t *rapid.T) {
		s := &Session{srv: srv}
		s.scan.reset()
		var model []byte
		var kept []*Kept
		var was [][]byte
		for range rapid.IntRange(1, 12).Draw(t, "pieces") {
			n := rapid.OneOf(rapid.IntRange(1, 100), rapid.IntRange(1, 3<<20)).Draw(t, "bytes")
			piece := bytes.Repeat([]byte{byte(n), byte(n >> 8), 1}, n/3+1)[:n]
			s.addInput(piece)
			model = append(model, piece...)
			if !bytes.Equal(s.in, model) {
				t.Fatalf("%d bytes of input are not what was received", len(model))
			}
			if most := 2*len(model) + 128<<10; cap(s.in) > most {
				t.Fatalf("%d bytes have a buffer of %d", len(model), cap(s.in))
			}
			switch rapid.IntRange(0, 5).Draw(t, "then") {
			case 0:
				was = append(was, s.in)
				kept = append(kept, s.Keep())
				model = nil
			case 1:
				s.dropInput()
				model = nil
			}
		}
		total := 0
		for i, k := range kept {
			if !bytes.Equal(k.b, was[i]) {
				t.Fatal("kept input has changed")
			}
			total += cap(k.b)
		}
		if s.keptBytes() != total {
			t.Fatalf("keptBytes returned %d, want %d", s.keptBytes(), total)
		}
		for i, k := range kept { // the order of Release and Forget does not matter
			if i%2 == 0 {
				k.Release()
				s.Forget(k)
			} else {
				s.Forget(k)
				k.Release()
			}
		}
		if len(s.kept) != 0 {
			t.Fatal("kept input was never released")
		}
		s.dropInput()
	})
	srv.wg.Wait()
}

// TestKeepNothing: short input is in the loop's buffer and cannot be kept.
func TestKeepNothing(t *testing.T) {
	s := &Session{srv: &Server{}}
	if s.Keep() != nil || s.Input() != 0 {
		t.Error("Keep kept input that is not in the session's buffer")
	}
}

// TestKeptOutlivesItsSession: input that a command keeps counts as clients' memory until it is
// released, also if the client is gone.
func TestKeptOutlivesItsSession(t *testing.T) {
	eachTransport(t, func(t *testing.T, h *toy, srv *Server, dial func() net.Conn) {
		const clients, size = 3, 2 << 20
		for range clients {
			send(t, dial(), fmt.Sprintf("*2\r\n$6\r\nretain\r\n$%d\r\n%s\r\n", size, strings.Repeat("x", size)))
		}
		retained := func() []*Kept {
			h.mu.Lock()
			defer h.mu.Unlock()
			return h.retained
		}
		until(t, "all have arrived", func() bool { return len(retained()) == clients })
		srv.Each(func(s *Session) bool {
			s.Kill()
			return true
		})
		until(t, "the clients are gone", func() bool { return srv.Connected() == 0 })
		for i, k := range retained() {
			if got, least := srv.ClientMemory(), int64(clients-i)*size; got < least || got > 2*least+1<<20 {
				t.Errorf("clients use %d bytes, but commands keep %d", got, least)
			}
			k.Release()
		}
		until(t, "nothing is counted", func() bool { return srv.ClientMemory() == 0 })
	})
}

// TestCommandsAreCutAnywhere: the effect of a pipeline does not depend on where the network cuts
// it: in a value, after one, or between two commands. Nor does it matter whether a command has more
// arguments after its longest one.
func TestCommandsAreCutAnywhere(t *testing.T) {
	_, srv := newToy(t, DefaultLimits())
	dial := dialer(t, srv, "tcp")
	rapid.Check(t, func(r *rapid.T) {
		length := rapid.OneOf(rapid.IntRange(0, 40), rapid.IntRange(bufferSize-60, bufferSize+60), rapid.IntRange(0, 2*readSize))
		var input, want strings.Builder
		for i := range rapid.IntRange(1, 12).Draw(r, "commands") {
			value := strings.Repeat(string(rune('a'+i)), length.Draw(r, "value"))
			more := rapid.SampledFrom([]string{"", "$1\r\nx\r\n"}).Draw(r, "more")
			fmt.Fprintf(&input, "*%d\r\n$4\r\necho\r\n$%d\r\n%s\r\n%s", 2+min(len(more), 1), len(value), value, more)
			fmt.Fprintf(&want, "$%d\r\n%s\r\n", len(value), value)
		}
		nc := dial()
		defer nc.Close()
		// Otherwise the test would wait forever for lost replies.
		_ = nc.SetDeadline(time.Now().Add(time.Minute))
		answered := make(chan error, 1)
		go func() {
			got := make([]byte, want.Len())
			_, err := io.ReadFull(nc, got)
			if err == nil && string(got) != want.String() {
				err = errors.New("the replies are others")
			}
			answered <- err
		}()
		for rest := input.String(); rest != ""; {
			n := min(len(rest), rapid.OneOf(rapid.IntRange(1, 100), rapid.IntRange(1, 3*readSize)).Draw(r, "piece"))
			before := srv.Counters().In
			send(t, nc, rest[:n])
			rest = rest[n:]
			until(t, "the server has read the piece", func() bool { return srv.Counters().In-before >= int64(n) })
		}
		if err := <-answered; err != nil {
			r.Fatal(err)
		}
	})
}
