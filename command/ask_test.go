package command

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
)

// askingCluster is a Cluster whose other members are functions. A member without one is down.
type askingCluster struct {
	fakeCluster
	members map[string]func(context.Context, []byte) ([]byte, error)
}

func (f *askingCluster) Ask(ctx context.Context, member string, question []byte) ([]byte, error) {
	if answer := f.members[member]; answer != nil {
		return answer(ctx, question)
	}
	return nil, ErrNoAnswer
}

func TestAskAllReturnsEachMembersAnswer(t *testing.T) {
	other, _ := startMember(t)
	f := &askingCluster{members: map[string]func(context.Context, []byte) ([]byte, error){memberB: other.srv.Answer}}
	n := startAdminNodeIn(t, f)
	view := threeMembers(1, memberA)
	n.srv.SetTopology(view)
	in := newMessage()
	in.put(300)
	in.putWord([]byte("word"))
	in.putWord(nil)

	answers := n.srv.askAll(t.Context(), view, askEcho, in)
	for _, a := range answers[:2] {
		if a.err != nil || a.number() != 300 || string(a.word()) != "word" || len(a.word()) != 0 || a.end() != nil {
			t.Errorf("member %s has not echoed the question: %v", a.member.ID, a.err)
		}
	}
	if err := answers[2].err; !errors.Is(err, ErrNoAnswer) || err.Error() != "member "+memberC+" does not answer" {
		t.Errorf("a member that is down: %v", err)
	}
	if _, err := n.srv.ask(t.Context(), memberB, 255, in); !errors.Is(err, ErrOldMember) || !strings.Contains(err.Error(), memberB) {
		t.Errorf("an unknown question: %v", err)
	}
}

func FuzzUnflatten(f *testing.F) {
	f.Add([]byte{1, 7, 2, 'a', 'b', 0})
	f.Add([]byte{0, 200})
	f.Fuzz(func(t *testing.T, b []byte) {
		got := unflatten(b)
		if got.bad {
			return
		}
		written := message{numbers: got.numbers, words: append([][]byte{nil}, got.words...)}
		again := unflatten(written.flatten(nil))
		if again.bad || !bytes.Equal(again.numbers, got.numbers) || !slices.EqualFunc(again.words, got.words, bytes.Equal) {
			t.Errorf("%q changes when it is written and read again", b)
		}
	})
}
