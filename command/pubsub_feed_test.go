package command

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/rldb/rldb/ring"
)

// slowMessenger keeps notes until the test delivers them.
type slowMessenger struct{ waiting []slowNote }

type slowNote struct {
	to   ring.ID
	note []byte
	done func([]byte, error)
}

func (m *slowMessenger) Note(to ring.ID, note []byte, done func([]byte, error)) {
	m.waiting = append(m.waiting, slowNote{to, note, done})
}

func (*slowMessenger) PublishTo(ring.ID, []byte, []byte) {}

// TestFeedAndMirror loses notes, answers and the mirror at random. A message that finds no receiver in the mirror must
// never be dropped for a subscription that was confirmed, and in the end the mirror must be right.
func TestFeedAndMirror(t *testing.T) {
	long := strings.Repeat("x", feedPage/2)
	for seed := range uint64(40) {
		random, post, member := rand.New(rand.NewPCG(seed, 0)), new(slowMessenger), ring.ID{1}
		here := &feeds{messenger: post, life: 7, version: 1, filled: func() {},
			counts: map[topic]int{}, to: map[ring.ID]*feed{}}
		there := &mirrors{of: map[ring.ID]*mirror{}}
		here.follow([]ring.ID{member})
		deliver := func(fault int) {
			n := post.waiting[0]
			post.waiting = post.waiting[1:]
			answer, err := []byte(nil), ErrNoAnswer
			if fault != 1 {
				answer, err = there.take(member, unflatten(n.note[1:]))
			}
			if fault == 2 {
				answer, err = nil, ErrNoAnswer
			}
			n.done(answer, err)
		}
		want, confirmed, open := map[string]mirrored{}, map[string]bool{}, 0
		for range 100 {
			name := strconv.Itoa(random.IntN(8))
			if seed == 0 {
				name += long
			}
			switch step := random.IntN(12); {
			case step == 0:
				clear(there.of)
			case step < 5 && want[name].subscribers == 0:
				want[name] = mirrored{subscribers: 1}
				open++
				reply := &receipts{then: func() { confirmed[name], open = true, open-1 }}
				reply.add()
				here.count(channelTopic, name, 1)
				here.send(reply)
				reply.done()
			case step < 5 && confirmed[name]:
				delete(want, name)
				delete(confirmed, name)
				here.count(channelTopic, name, -1)
			case len(post.waiting) > 0:
				deliver(random.IntN(10))
			}
			for name := range confirmed {
				m := there.of[member]
				if m != nil && m.version > 0 && m.receivers(channelTopic, []byte(name)) == 0 && here.knewAll(member, m.life, m.version) {
					t.Fatalf("seed %d: a message to %.9s would be lost", seed, name)
				}
			}
		}
		for range 2 {
			here.send(nil)
			for len(post.waiting) > 0 {
				deliver(0)
			}
		}
		same := func(a, b mirrored) bool { return a.subscribers == b.subscribers }
		if m := there.of[member]; open != 0 || !maps.EqualFunc(m.topics[channelTopic], want, same) || !here.knewAll(member, m.life, m.version) {
			t.Fatalf("seed %d: %d replies still wait, or the mirror is wrong", seed, open)
		}
	}
}

func FuzzTakeNote(f *testing.F) {
	f.Add([]byte{noteTopics, 6, 1, 0, 1, 1, 1, 1, 1, '*'})
	f.Add(append(append([]byte{notePublication}, make([]byte, publicationHeader-2)...), 1, 'c', 'm'))
	f.Add([]byte{noteInvalidations, 4, 1, 0, 9, 0, 1, 'k'})
	f.Fuzz(func(t *testing.T, note []byte) {
		n, _ := startMember(t)
		s := n.srv
		if answer, err := s.TakeNote(ring.ID{1}, note); err != nil && (len(answer) > 0 || len(s.mirrors.of) > 0) {
			t.Errorf("%q is refused, but has an effect", note)
		}
	})
}
