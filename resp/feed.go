package resp

import (
	"errors"
	"slices"
	"time"
)

// Feed sends a long stream of bytes to a client, as fast as that reads them. One goroutine may use it, outside of the
// session's turn.
type Feed struct {
	s     *Session
	taken chan struct{} // the socket has taken the last part
	gone  chan struct{} // closed at the end of the session
	waits bool          // for taken; belongs to the session's turn
}

const (
	feedPart = 256 << 10
	// feedPatience is how long a client may take to read one part.
	feedPatience = time.Minute
)

var (
	errGone = errors.New("the client has gone")
	errSlow = errors.New("the client does not read")
)

// Feed makes the stream the reply to the current command, which is the last one of the session.
func (s *Session) Feed() *Feed {
	f := &Feed{s: s, taken: make(chan struct{}, 1), gone: make(chan struct{})}
	s.feed = f
	s.patient.Store(true)
	return f
}

// Write sends bytes, and waits until the socket has taken them.
func (f *Feed) Write(b []byte) (n int, err error) {
	for part := range slices.Chunk(b, feedPart) {
		own := slices.Clone(part)
		f.s.InTurn(func() {
			f.s.w.buf, f.waits = append(f.s.w.buf, own...), true
		})
		late := time.NewTimer(feedPatience)
		select {
		case <-f.taken:
		case <-f.gone:
			err = errGone
		case <-late.C:
			f.s.Kill()
			err = errSlow
		}
		late.Stop()
		if err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

// Close ends the session.
func (f *Feed) Close() { f.s.InTurn(f.s.CloseSoon) }

// settle is called at the end of the session's turns.
func (f *Feed) settle() {
	if s := f.s; f.waits && s.out.size == 0 && len(s.w.buf) == 0 {
		f.waits = false
		f.taken <- struct{}{}
	}
}
