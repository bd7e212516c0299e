package cluster

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

// A question is a request of package command that another member answers. The answer may take longer than a call
// between members may, and be larger than a frame should be. So it is fetched by further calls:
//
//	messageAsk, a ticket of 16 random bytes, the question
//	messageFetch, the ticket
//
// Both return a state, one byte, and a piece of the answer.
const (
	stateWorking = iota // there is no answer yet, and no piece
	stateMore           // further pieces follow
	stateLast
	stateBusy // the question was not accepted
	stateLost // the ticket is unknown
)

const (
	pieceSize    = 1 << 20          // bytes of an answer in one frame
	maxQuestions = 4096             // that a node works on, or whose answers wait
	maxHeld      = 256 << 20        // bytes of the answers that wait
	ticketLife   = 10 * time.Second // since the last call with the ticket
)

type ticket [16]byte

// Ask implements command.Asker.
func (n *Node) Ask(ctx context.Context, member string, question []byte) ([]byte, error) {
	id, err := ring.ParseID(member)
	if err != nil {
		return nil, err
	}
	return ask(question, func(request []byte) ([]byte, error) { return n.pool.Call(ctx, peer.ID(id), request) })
}

// ask sends a question with call, and fetches the answer.
func ask(question []byte, call func(request []byte) ([]byte, error)) (answer []byte, _ error) {
	var t ticket
	rand.Read(t[:])
	for request := append(append([]byte{messageAsk}, t[:]...), question...); ; request = append([]byte{messageFetch}, t[:]...) {
		piece, err := call(request)
		switch {
		case err != nil:
			return nil, askError(err)
		case len(piece) == 0 || piece[0] > stateLost || len(answer)+len(piece)-1 > command.MaxAnswer:
			return nil, errMessage
		case piece[0] == stateBusy:
			return nil, fmt.Errorf("%w: it has too many questions of other members", command.ErrNoAnswer)
		case piece[0] == stateLost:
			return nil, fmt.Errorf("%w: it has dropped the answer", command.ErrNoAnswer)
		}
		answer = append(answer, piece[1:]...)
		if piece[0] == stateLast {
			return answer, nil
		}
	}
}

// askError converts the error of a call to the one that command.Asker promises.
func askError(err error) error {
	refusal, refused := errors.AsType[peer.RemoteError](err)
	switch {
	case refused && string(refusal) == errMessage.Error():
		return command.ErrOldMember
	case refused:
		return errors.New(string(refusal))
	case errors.Is(err, peer.ErrTooLarge):
		return err
	}
	return fmt.Errorf("%w: %w", command.ErrNoAnswer, err)
}

// questions are the questions of other members that this node answers. Each has a goroutine, and so has each call that
// waits for an answer. close stops them.
type questions struct {
	answer  func(ctx context.Context, question []byte) ([]byte, error)
	hold    func() time.Duration // returns how long a call may wait for the answer
	running sync.WaitGroup

	mu     sync.Mutex // guards the fields below, and those of each openQuestion; a leaf
	open   map[ticket]*openQuestion
	held   int // bytes of answers
	closed bool
}

// openQuestion is a question whose answer was not fetched completely.
type openQuestion struct {
	cancel context.CancelFunc
	ready  chan struct{} // closed when answer and err are set
	used   time.Time     // of the last call
	answer []byte
	sent   int // bytes of answer
	err    error
}

// handle answers a messageAsk or a messageFetch. It does not wait.
func (qs *questions) handle(request []byte, reply func([]byte, error)) {
	if len(request) < 1+len(ticket{}) {
		reply(nil, errMessage)
		return
	}
	t, question := ticket(request[1:]), request[1+len(ticket{}):]
	state := byte(stateLost)
	qs.mu.Lock()
	if request[0] == messageAsk {
		state = stateBusy
		qs.begin(t, question)
	}
	q := qs.open[t]
	if q != nil {
		q.used = time.Now()
		qs.running.Go(func() { reply(qs.await(t, q)) })
	}
	qs.mu.Unlock()
	if q == nil {
		reply([]byte{state}, nil)
	}
}

// begin starts to answer a question, if there is room. The caller must hold mu.
func (qs *questions) begin(t ticket, question []byte) {
	if qs.closed || qs.open[t] != nil || len(qs.open) >= maxQuestions || qs.held >= maxHeld {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	q := &openQuestion{cancel: cancel, ready: make(chan struct{})}
	if qs.open == nil {
		qs.open = map[ticket]*openQuestion{}
	}
	qs.open[t] = q
	question = bytes.Clone(question)
	qs.running.Go(func() {
		defer close(q.ready)
		answer, err := qs.answer(ctx, question)
		qs.mu.Lock()
		defer qs.mu.Unlock()
		if qs.open[t] == q {
			q.answer, q.err = answer, err
			qs.held += len(answer)
		}
	})
}

// await waits a moment for an answer, and returns the state and the next piece.
func (qs *questions) await(t ticket, q *openQuestion) ([]byte, error) {
	select {
	case <-q.ready:
	case <-time.After(qs.hold()):
		return []byte{stateWorking}, nil
	}
	qs.mu.Lock()
	defer qs.mu.Unlock()
	if qs.open[t] != q {
		return []byte{stateLost}, nil
	}
	piece := q.answer[q.sent:min(q.sent+pieceSize, len(q.answer))]
	q.sent += len(piece)
	if q.sent < len(q.answer) && q.err == nil {
		return append([]byte{stateMore}, piece...), nil
	}
	qs.drop(t, q)
	return append([]byte{stateLast}, piece...), q.err
}

// drop forgets a question, and stops the work on it. The caller must hold mu.
func (qs *questions) drop(t ticket, q *openQuestion) {
	q.cancel()
	qs.held -= len(q.answer)
	delete(qs.open, t)
}

// expire drops the questions of members that have stopped asking for the answer.
func (qs *questions) expire(now time.Time) {
	qs.mu.Lock()
	defer qs.mu.Unlock()
	for t, q := range qs.open {
		if now.Sub(q.used) >= ticketLife {
			qs.drop(t, q)
		}
	}
}

// close drops all questions, and waits for their goroutines.
func (qs *questions) close() {
	qs.mu.Lock()
	qs.closed = true
	for t, q := range qs.open {
		qs.drop(t, q)
	}
	qs.mu.Unlock()
	qs.running.Wait()
}
