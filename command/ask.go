package command

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
)

// A node can ask a member, or all members, a question. To add a kind of question, give it a number and a case in
// Server.answerer. The question and its answer are messages (run_forward_message.go).

// Asker is a Cluster that carries questions to other members.
type Asker interface {
	// Ask has a member call Server.Answer, and returns the result. It waits as long as the member works on the question
	// and ctx allows. It does not retry. Its error is the text of Answer's, or wraps ErrNoAnswer or ErrOldMember.
	Ask(ctx context.Context, member string, question []byte) ([]byte, error)
}

// MaxAnswer is the greatest size in bytes of a member's answer.
const MaxAnswer = 128 << 20

var (
	// ErrNoAnswer means that a member is down, busy or too slow. It may have acted on the question anyway.
	ErrNoAnswer = errors.New("does not answer")
	// ErrOldMember means that a member does not know a question. It has done nothing.
	ErrOldMember = errors.New("runs an older version of rldb, which cannot do this; finish the upgrade")
)

// question is a kind of question. The numbers are sent to other nodes, and must not change.
type question uint8

const (
	askEcho question = 0 // the answer is the question

	askHoldings   question = 1 // see keyspace_plan.go
	askCounts     question = 2 // see keyspace_share.go
	askRandom     question = 3
	askNames      question = 4
	askFlush      question = 5 // see keyspace_flush.go
	askLife       question = 6
	askInvalidate question = 7
	askNumbering  question = 8 // see databases_members.go
	askHold       question = 9 // see keyspace_lock.go

	askEntries     question = 32 // see shared_code.go
	askPull        question = 33
	askKillScripts question = 34 // see scripting_kill.go
	askSettings    question = 35 // see shared_settings_all.go
	askClients     question = 36 // see client_members.go
)

// answerFunc reads a question from in, and writes the answer to out. It must check in.end before it acts. It has a
// goroutine of its own and may wait, but not for a job of Server.background. ctx ends when nobody waits for the answer.
type answerFunc func(ctx context.Context, in, out *message) error

// answerer returns the function that answers a kind of question, or nil.
func (s *Server) answerer(q question) answerFunc {
	switch q {
	case askEcho:
		return answerEcho
	case askHoldings:
		return s.answerHoldings
	case askCounts:
		return s.answerCounts
	case askRandom:
		return s.answerRandom
	case askNames:
		return s.answerNames
	case askFlush:
		return s.answerFlush
	case askLife:
		return s.answerLife
	case askNumbering:
		return s.answerNumbering
	case askHold:
		return s.answerHold
	case askInvalidate:
		return s.answerInvalidate
	case askEntries:
		return s.answerEntries
	case askPull:
		return s.answerPull
	case askKillScripts:
		return s.answerKillScripts
	case askSettings:
		return s.answerSettings
	case askClients:
		return s.answerClients
	}
	return nil
}

func answerEcho(_ context.Context, in, out *message) error {
	out.numbers, out.words = in.numbers, append(out.words, in.words...)
	return nil
}

// Answer answers another member's question: see Asker. It may take long.
func (s *Server) Answer(ctx context.Context, request []byte) ([]byte, error) {
	if len(request) == 0 {
		return nil, errMessage
	}
	answer := s.answerer(question(request[0]))
	if answer == nil {
		return nil, nil // an answer has at least one byte
	}
	in, out := unflatten(request[1:]), newMessage()
	if in.bad {
		return nil, errMessage
	}
	err := s.guarded("a question of a member", func() error { return answer(ctx, &in, out) })
	if err != nil {
		return nil, err
	}
	flat := out.flatten(nil)
	if len(flat) > MaxAnswer {
		return nil, fmt.Errorf("the answer has %d bytes, of at most %d", len(flat), MaxAnswer)
	}
	return flat, nil
}

// ask has a member answer a question, and waits for that. The member may be this node. The error names the member.
// ask must not be called on a connection loop.
func (s *Server) ask(ctx context.Context, member string, q question, in *message) (message, error) {
	return s.askFlat(ctx, member, in.flatten([]byte{byte(q)}))
}

func (s *Server) askFlat(ctx context.Context, member string, request []byte) (message, error) {
	var flat []byte
	err := ErrNoAnswer
	if view := s.topology.Load(); view != nil && view.Self.ID == member {
		flat, err = s.Answer(ctx, request)
	} else if asker, ok := s.cluster.(Asker); ok {
		flat, err = asker.Ask(ctx, member, request)
	}
	out := unflatten(flat)
	switch {
	case err == nil && len(flat) == 0:
		err = ErrOldMember
	case err == nil && out.bad:
		err = errMessage
	case err == nil:
		return out, nil
	}
	if errors.Is(err, ErrNoAnswer) || errors.Is(err, ErrOldMember) {
		return message{bad: true}, fmt.Errorf("member %s %w", member, err)
	}
	return message{bad: true}, fmt.Errorf("member %s: %w", member, err)
}

// memberAnswer is what ask has returned for a member.
type memberAnswer struct {
	member *Member
	message
	err error
}

// askAll asks all members of a view at the same time, including this node and members that are down. It returns their
// answers in the order of view.Members.
func (s *Server) askAll(ctx context.Context, view *Topology, q question, in *message) []memberAnswer {
	request := in.flatten([]byte{byte(q)})
	answers := make([]memberAnswer, len(view.Members))
	var all sync.WaitGroup
	for i := range answers {
		a := &answers[i]
		a.member = &view.Members[i]
		all.Go(func() { a.message, a.err = s.askFlat(ctx, a.member.ID, request) })
	}
	all.Wait()
	return answers
}

// flatten appends a message that was written to b: its numbers and each word, after their lengths as uvarints.
func (msg *message) flatten(b []byte) []byte {
	b = append(binary.AppendUvarint(b, uint64(len(msg.numbers))), msg.numbers...)
	for _, word := range msg.words[1:] {
		b = append(binary.AppendUvarint(b, uint64(len(word))), word...)
	}
	return b
}

// unflatten returns the message that flatten has written, for reading. It refers to b.
func unflatten(b []byte) message {
	var words [][]byte
	for len(b) > 0 {
		length, size := binary.Uvarint(b)
		if size <= 0 || length > uint64(len(b)-size) {
			return message{bad: true}
		}
		end := size + int(length)
		words, b = append(words, b[size:end:end]), b[end:]
	}
	return decodeMessage(words)
}
