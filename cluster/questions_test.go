package cluster

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/replication/peer"
)

const testHold = 100 * time.Millisecond

func newQuestions(t testing.TB, answer func(context.Context, []byte) ([]byte, error)) *questions {
	qs := &questions{answer: answer, hold: func() time.Duration { return testHold }}
	t.Cleanup(qs.close)
	return qs
}

// call passes a request to qs as the connection between members does.
func (qs *questions) call(request []byte) (answer []byte, err error) {
	done := make(chan struct{})
	qs.handle(request, func(b []byte, failure error) {
		answer = b
		if failure != nil {
			err = peer.RemoteError(failure.Error())
		}
		close(done)
	})
	<-done
	return answer, err
}

func TestAnswersComeInShortCalls(t *testing.T) {
	tests := []struct {
		name        string
		size, calls int
		takes       time.Duration
	}{
		{"empty", 0, 1, 0},
		{"one piece", pieceSize, 1, 0},
		{"three pieces", 2*pieceSize + 1, 3, 0},
		{"slow", 5, 301, 300*testHold + testHold/2},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			want := bytes.Repeat([]byte("abc"), tt.size)[:tt.size]
			qs := newQuestions(t, func(_ context.Context, question []byte) ([]byte, error) {
				<-time.After(tt.takes)
				return bytes.Repeat(question, tt.size)[:tt.size], nil
			})
			calls := 0
			got, err := ask([]byte("abc"), func(request []byte) ([]byte, error) {
				calls++
				qs.expire(time.Now())
				return qs.call(request)
			})
			if err != nil || !bytes.Equal(got, want) || calls != tt.calls || len(qs.open) > 0 || qs.held != 0 {
				t.Errorf("%s: %d bytes in %d calls, %v; %d bytes remain", tt.name, len(got), calls, err, qs.held)
			}
		})
	}
}

func TestAskNamesTheCause(t *testing.T) {
	failing := newQuestions(t, func(context.Context, []byte) ([]byte, error) { return nil, errors.New("no disk") })
	if _, err := ask(nil, failing.call); err == nil || err.Error() != "no disk" {
		t.Errorf("a failed answer: %v", err)
	}
	for failure, want := range map[error]error{
		peer.RemoteError("malformed message"): command.ErrOldMember, // the reply of 0.2.0
		peer.ErrTimeout:                       command.ErrNoAnswer,
		peer.ErrTooLarge:                      peer.ErrTooLarge,
	} {
		if _, err := ask(nil, func([]byte) ([]byte, error) { return nil, failure }); !errors.Is(err, want) {
			t.Errorf("%v: got %v, want %v", failure, err, want)
		}
	}
}

func TestAbandonedQuestionsAreBoundedAndEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		qs := newQuestions(t, func(ctx context.Context, question []byte) ([]byte, error) {
			if len(question) == 0 {
				<-ctx.Done()
			}
			return question, nil
		})
		for i := range maxQuestions {
			request := append([]byte{messageAsk, byte(i), byte(i >> 8)}, make([]byte, 14)...)
			qs.handle(request, func([]byte, error) {})
		}
		if _, err := ask([]byte("x"), qs.call); !errors.Is(err, command.ErrNoAnswer) {
			t.Errorf("one question too many: %v", err)
		}
		qs.expire(time.Now().Add(ticketLife))
		qs.running.Wait()
		if state, _ := qs.call(append([]byte{messageFetch}, make([]byte, 16)...)); state[0] != stateLost {
			t.Errorf("an expired ticket has state %d", state[0])
		}
		if got, err := ask([]byte("x"), qs.call); err != nil || string(got) != "x" {
			t.Errorf("after the others have expired: %q, %v", got, err)
		}
	})
}

func FuzzQuestions(f *testing.F) {
	f.Add([]byte{messageAsk})
	f.Add(append([]byte{messageAsk}, "0123456789abcdefquestion"...))
	f.Add(append([]byte{messageFetch}, "0123456789abcdef"...))
	f.Fuzz(func(t *testing.T, request []byte) {
		qs := newQuestions(t, func(_ context.Context, question []byte) ([]byte, error) { return question, nil })
		if piece, err := qs.call(request); err == nil && (len(piece) == 0 || piece[0] > stateLost) {
			t.Errorf("the piece %q has no state", piece)
		}
	})
}
