package command

import "github.com/rldb/rldb/ring"

// A note is a request to a member that is handled at once, on the goroutine that reads it. Unlike questions, notes are
// cheap and keep their order.

// Messenger is a Cluster that carries notes to other members. Its methods do not wait, and do not keep the bytes.
type Messenger interface {
	// Note has a member call Server.TakeNote. done is called once, from any goroutine or before Note returns.
	Note(to ring.ID, note []byte, done func(answer []byte, err error))
	// PublishTo is Cluster.Publish for one member.
	PublishTo(to ring.ID, channel, message []byte)
}

// The first byte of a note. The numbers are sent to other nodes, and must not change.
const (
	noteTopics        = 0 // see pubsub_feed.go
	notePublication   = 1 // see pubsub_members.go
	noteInvalidations = 2 // see tracking_members.go
)

// TakeNote handles a note of another member, and returns the answer. It does not wait.
func (s *Server) TakeNote(from ring.ID, note []byte) ([]byte, error) {
	switch {
	case len(note) == 0:
	case note[0] == noteTopics:
		defer s.tracking.followMirrors()
		return s.mirrors.take(from, unflatten(note[1:]))
	case note[0] == notePublication:
		return nil, s.takePublication(from, note)
	case note[0] == noteInvalidations:
		return s.tracking.takeInvalidations(unflatten(note[1:]))
	}
	return nil, errMessage
}
