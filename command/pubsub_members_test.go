package command

import (
	"strings"
	"sync"
	"testing"

	"github.com/rldb/rldb/ring"
)

// heldNotes is a cluster whose other members answer notes only when the test says so.
type heldNotes struct {
	fakeCluster
	notesMu sync.Mutex // guards notes
	notes   slowMessenger
}

func (h *heldNotes) Note(to ring.ID, note []byte, done func([]byte, error)) {
	h.notesMu.Lock()
	defer h.notesMu.Unlock()
	h.notes.Note(to, append([]byte(nil), note...), done)
}

func (*heldNotes) PublishTo(ring.ID, []byte, []byte) {}

// take returns the notes that have no answer yet, and forgets them.
func (h *heldNotes) take() []slowNote {
	h.notesMu.Lock()
	defer h.notesMu.Unlock()
	all := h.notes.waiting
	h.notes.waiting = nil
	return all
}

// answerAll answers notes until there are no more.
func (h *heldNotes) answerAll() {
	for all := h.take(); len(all) > 0; all = h.take() {
		for _, n := range all {
			n.done([]byte{1}, nil)
		}
	}
}

func startWithHeldNotes(t *testing.T) (*adminNode, *heldNotes) {
	h := new(heldNotes)
	n := startAdminNodeIn(t, h, func(s *Settings) { s.Forward, s.ForwardAll = true, true })
	view := threeMembers(1, memberA)
	n.srv.SetTopology(view)
	n.srv.one.ready.Store(&view.Cluster)
	return n, h
}

// TestUnconfirmedSubscriptions checks that a subscription does not wait for the confirmation of the previous one, and that
// other commands do.
func TestUnconfirmedSubscriptions(t *testing.T) {
	n, h := startWithHeldNotes(t)
	c := n.dial(3)
	c.send("SUBSCRIBE", "first")
	c.send("PSUBSCRIBE", "second")
	c.send("CLIENT", "SETNAME", "later")
	eventually(t, "both subscriptions exist", func() bool { return n.srv.hub.count(patternTopic) == 1 })
	if list := n.dial(2).do("CLIENT", "LIST"); strings.Contains(list, "name=later") {
		t.Errorf("a command has overtaken the confirmations: %s", list)
	}
	h.answerAll()
	for _, want := range []string{"$9\r\nsubscribe", "psubscribe", "+OK"} {
		if got, err := c.read(); err != nil || !strings.Contains(got, want) {
			t.Fatalf("got %q, %v; want %q", got, err, want)
		}
	}
}

// TestMessageForAnUnknownSubscriber checks that messages reach a subscriber whose node has not reported it yet, unless they
// are older than the subscription.
func TestMessageForAnUnknownSubscriber(t *testing.T) {
	sender, fromSender := startWithHeldNotes(t)
	receiver, fromReceiver := startWithHeldNotes(t)
	b, _ := ring.ParseID(memberB) // each takes the other for this member
	receiver.srv.hub.feeds.send(nil)
	for !receiver.srv.hub.feeds.allFilled() {
		for _, x := range fromReceiver.take() {
			answer := []byte{1}
			if x.to == b {
				answer, _ = sender.srv.TakeNote(b, x.note)
			}
			x.done(answer, nil)
		}
	}
	sender.srv.publish(channelTopic, []byte("room"), []byte("early event"), nil, nil)
	subscriber, publisher := receiver.dial(2), sender.dial(2)
	subscriber.send("SUBSCRIBE", "room")
	eventually(t, "the subscription exists", func() bool { return receiver.srv.hub.count(channelTopic) == 1 })
	sender.srv.publish(channelTopic, []byte("room"), []byte("late event"), nil, nil)
	publisher.send("PUBLISH", "room", "hello")
	var notes []slowNote
	eventually(t, "the message is sent", func() bool {
		notes = append(notes, fromSender.take()...)
		return len(notes) == 3
	})
	for _, x := range notes {
		x.done(receiver.srv.TakeNote(b, x.note))
	}
	fromReceiver.answerAll()
	receiver.srv.Deliver([]byte("room"), []byte("next"))
	for _, want := range []string{"subscribe", "late event", "hello"} {
		if got, err := subscriber.read(); err != nil || !strings.Contains(got, want) {
			t.Fatalf("got %q, %v; want %q", got, err, want)
		}
	}
	if got, err := publisher.read(); got != ":0\r\n" {
		t.Errorf("PUBLISH is answered with %q, %v", got, err)
	}
}
