package membership

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/membership/wire"
	"github.com/rldb/rldb/ring"
	"github.com/rldb/rldb/system"
)

func TestMessagesAreReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := message{kind: kindState, sender: someID(t, "sender"), cluster: ring.ID{7}, state: anyState(t)}
		if rapid.Bool().Draw(t, "digest") {
			m = message{kind: kindDigest, sender: m.sender, cluster: m.cluster, digest: rapid.Uint64().Draw(t, "digest")}
		}
		got, err := decodeMessage(m.encode())
		if err != nil || got.kind != m.kind || got.sender != m.sender || got.cluster != m.cluster || got.digest != m.digest {
			t.Fatalf("%v, %v", got, err)
		}
		if m.kind == kindState && !same(got.state, m.state) {
			t.Fatal("decoding returns another state")
		}
		flipped := m.encode()
		bit := rapid.IntRange(0, 8*len(flipped)-1).Draw(t, "bit")
		flipped[bit/8] ^= 1 << (bit % 8)
		if _, err := decodeMessage(flipped); err == nil {
			t.Fatal("a flipped bit is not detected")
		}
	})
}

func TestSnapshotsAreReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := snapshot{self: someID(t, "self"), cluster: ring.ID{7}, name: "x", parted: rapid.Bool().Draw(t, "parted")}
		s.state = anyState(t)
		got, err := decodeSnapshot(s.encode())
		if err != nil || got.self != s.self || got.cluster != s.cluster || got.name != s.name || got.parted != s.parted ||
			!same(got.state, s.state) {
			t.Fatalf("%v, %v", got, err)
		}
		flipped := s.encode()
		bit := rapid.IntRange(0, 8*len(flipped)-1).Draw(t, "bit")
		flipped[bit/8] ^= 1 << (bit % 8)
		if _, err := decodeSnapshot(flipped); err == nil {
			t.Fatal("a flipped bit is not detected")
		}
	})
}

// TestSaveReplacesAtOnce checks that a half-written file from a crash is ignored.
func TestSaveReplacesAtOnce(t *testing.T) {
	file := system.File(filepath.Join(t.TempDir(), fileName))
	if s, err := load(file); !s.self.IsZero() || err != nil {
		t.Fatalf("an empty directory: %v, %v", s, err)
	}
	s := snapshot{self: ring.ID{1}, name: "x", state: newState()}
	must(t, file.Save(s.encode()))
	must(t, os.WriteFile(string(file)+".new", []byte("half"), 0o600)) // as versions up to 0.1.0 left it
	if got, err := load(file); err != nil || got.self != s.self {
		t.Fatalf("%v, %v", got, err)
	}
	must(t, file.Save(s.encode()))
}

// TestTheLastFormatIsRead checks a file from before there was Progress.Follows.
func TestTheLastFormatIsRead(t *testing.T) {
	zeros := func(n int) string { return strings.Repeat("00", n) }
	b, err := hex.DecodeString("726c64626d656d320061" + zeros(19) + "02" + zeros(19) + "01782c01" + zeros(44) +
		"4601010261" + zeros(21) + "010161" + zeros(7) + "62" + zeros(21) + "010162" + zeros(10) +
		"0261" + zeros(19) + "02" + zeros(17) + "0305040709e807a08d0662" + zeros(19) + "02" + zeros(24) + "f45d66af")
	must(t, err)
	s, err := decodeSnapshot(b)
	must(t, err)
	want := Progress{Follows: 5, Adopted: 5, Equal: 4, Done: 7, Of: 9, Records: 1000, Bytes: 100_000}
	if got := s.state.entries[ring.ID{'a'}].progress.Progress; got != want || len(s.state.entries) != 2 {
		t.Errorf("%+v of %d members, want %+v", got, len(s.state.entries), want)
	}
}

func FuzzMessage(f *testing.F) {
	seed := message{kind: kindState, sender: ring.ID{1}, cluster: ring.ID{2}, state: who("abc", "a>b", "c-")}.encode()
	f.Add(seed[:len(seed)-4])
	digest := message{kind: kindDigest, sender: ring.ID{1}, cluster: ring.ID{2}, digest: 5}.encode()
	f.Add(digest[:len(digest)-4])
	f.Add([]byte{})
	f.Add(append(bytes.Clone(seed[:42]), 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1))
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, err := decodeMessage(b); err == nil && len(b) < 4 {
			t.Fatal("too short to be a message")
		}
		m, err := decodeMessage(appendChecksum(bytes.Clone(b)))
		if err != nil {
			return
		}
		// A decoded message can be encoded, decoded again, and merged.
		again, err := decodeMessage(m.encode())
		if err != nil || m.kind == kindState && !same(m.state, again.state) {
			t.Fatalf("%v, after %v", err, m)
		}
		if m.kind == kindState {
			s := newState()
			s.merge(m.state)
			compute(snapshot{self: ring.ID{1}, cluster: ring.ID{2}, state: s}, Quorum{N: 3, R: 2, W: 2}, isolation{}, nil)
		}
	})
}

// FuzzReceived checks that no state that a member sends can change what a node says about itself.
func FuzzReceived(f *testing.F) {
	seed := who("abc", "a>b", "c-")
	f.Add(wire.Append(nil, seed.code))
	f.Fuzz(func(t *testing.T, b []byte) {
		c := newTestCore('a')
		c.found("test")
		c.settle()
		cluster := c.snap.cluster
		var s state
		if wire.Decode(b, s.code) != nil {
			return
		}
		c.received(epoch0, message{kind: kindState, sender: ring.ID{'z'}, cluster: cluster, state: s})
		c.tick(epoch0.Add(c.o.timing.tick))
		if c.snap.cluster == cluster {
			if e := c.me(); e.info.Info != c.o.Self || len(e.reports.on) > 0 {
				t.Fatalf("others have changed what it says about itself: %+v", e)
			}
		}
	})
}

func FuzzSnapshot(f *testing.F) {
	seed := snapshot{self: ring.ID{1}, cluster: ring.ID{2}, name: "x", state: who("ab")}.encode()
	f.Add(seed[:len(seed)-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		decodeSnapshot(b)
		if s, err := decodeSnapshot(appendChecksum(bytes.Clone(b))); err == nil {
			if again, err := decodeSnapshot(s.encode()); err != nil || !same(again.state, s.state) {
				t.Fatalf("%v, after %v", err, s)
			}
		}
	})
}

func TestGreetingsAreReadBack(t *testing.T) {
	a := newAsk(ring.NewID(), "peer:1", ring.NewID())
	var gotAsk ask
	if err := parseFields(formatFields(a.fields()), gotAsk.fields()); err != nil || gotAsk != a {
		t.Errorf("%v, %v", gotAsk, err)
	}
	g := greeting{
		version: "v", name: "n", cluster: ring.NewID(), node: ring.NewID(), vote: ring.NewID(),
		Quorum: Quorum{3, 2, 1, true}, timeout: 7, members: 9, peer: "p", gossip: "g", refuses: "r", met: ring.NewID(),
	}
	g.proof = g.prove("secret", a)
	var got greeting
	fields := formatFields(g.fields())
	if err := parseFields(append(fields, "later", "field"), got.fields()); err != nil || got != g {
		t.Errorf("%v, %v", got, err)
	}
	for i := range fields {
		broken := slices.Clone(fields)
		broken[i] = "\x00"
		var got greeting
		if err := parseFields(broken, got.fields()); err == nil && got == g {
			t.Errorf("field %d does not matter", i)
		}
	}
	again := newAsk(a.node, a.peer, a.vote)
	if g.prove("secret", a) == g.prove("other", a) || g.prove("secret", a) == g.prove("secret", again) {
		t.Error("proofs do not depend on the secret and the challenge")
	}
}

func FuzzGreeting(f *testing.F) {
	f.Add("node", "00", "challenge")
	f.Fuzz(func(t *testing.T, a, b, c string) {
		parseFields([]string{a, b, c}, new(ask).fields())
		parseFields([]string{"node", a, "peer", b, "vote", c, "challenge", c}, new(ask).fields())
		parseFields([]string{a, b, c, a}, new(greeting).fields())
		fields := []string{"version", a, "name", b, "cluster", c, "node", a, "vote", b, "n", c, "r", a, "w", b}
		parseFields(fields, new(greeting).fields())
	})
}
