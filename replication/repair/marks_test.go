package repair

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
	"pgregory.net/rapid"
)

func someMarks(t *rapid.T) *marks {
	m := &marks{own: rapid.Uint64().Draw(t, "own"), known: map[ring.ID]uint64{}, emptying: rapid.Bool().Draw(t, "emptying"), rebuilding: rapid.Bool().Draw(t, "rebuilding")}
	for range rapid.IntRange(0, 5).Draw(t, "members") {
		m.heard(named(rapid.ByteRange('a', 'h').Draw(t, "member")), rapid.Uint64().Draw(t, "mark"))
	}
	return m
}

// TestMarksComeBack checks that encoded marks can be decoded, and not if a byte is changed, added or missing.
func TestMarksComeBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := someMarks(t)
		b := m.encode()
		got, err := decodeMarks(b)
		if err != nil || fmt.Sprint(got) != fmt.Sprint(m) {
			t.Fatalf("%v came back as %v, %v", m, got, err)
		}
		i := rapid.IntRange(0, len(b)-1).Draw(t, "at")
		bad := bytes.Clone(b)
		bad[i] ^= rapid.ByteRange(1, 255).Draw(t, "flip")
		for what, bad := range map[string][]byte{"a flipped byte": bad, "cut": b[:i], "longer": append(b[:len(b):len(b)], 0)} {
			if _, err := decodeMarks(bad); err == nil {
				t.Fatalf("%s at %d was read", what, i)
			}
		}
	})
}

func FuzzMarks(f *testing.F) {
	f.Add((&marks{own: 5, known: map[ring.ID]uint64{named('a'): 7, named('b'): 8}, rebuilding: true}).encode())
	f.Add((&marks{emptying: true}).encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, err := decodeMarks(b); err == nil && !bytes.Equal(m.encode(), b) {
			t.Errorf("%x is written as %x", b, m.encode())
		}
	})
}

// TestMarksGrow checks that a mark never decreases, and grows with time even if the clock does not.
func TestMarksGrow(t *testing.T) {
	m := &marks{own: 1000}
	for _, x := range []struct {
		elapsed time.Duration
		clock   int64
		want    uint64
	}{
		{time.Second, 500, 2000}, {0, -5, 2000}, {time.Second, 9000, 9000}, {time.Second, 1, 10000}, {-time.Second, 1, 10000},
	} {
		m.grow(x.elapsed, x.clock)
		if m.own != x.want {
			t.Errorf("after %v by %d: %d, want %d", x.elapsed, x.clock, m.own, x.want)
		}
	}
}

// TestMarksAreBounded checks that the number of known members is limited, and that their marks are still updated.
func TestMarksAreBounded(t *testing.T) {
	m := &marks{known: map[ring.ID]uint64{}}
	id := func(i int) (id ring.ID) {
		id[0], id[1] = byte(i>>8), byte(i)
		return id
	}
	for i := range maxKnown + 3 {
		m.heard(id(i), 1)
	}
	m.heard(id(0), 2)
	m.heard(id(1), 0)
	if len(m.known) != maxKnown || m.known[id(0)] != 2 || m.known[id(1)] != 1 {
		t.Errorf("%d members, %d, %d", len(m.known), m.known[id(0)], m.known[id(1)])
	}
}

// TestTrial checks what a node decides about its directory, and when.
func TestTrial(t *testing.T) {
	const grace, patience = time.Second, time.Minute
	for _, x := range []struct {
		name   string
		others string
		up     string
		said   map[byte]uint64
		waited time.Duration
		want   verdict
	}{
		{"nobody else", "", "", nil, 0, faithful},
		{"nothing said yet", "bc", "bc", nil, time.Hour, undecided},
		{"all know no more", "bc", "bc", map[byte]uint64{'b': 1000, 'c': 0}, 0, faithful},
		{"one knows a little more", "bc", "bc", map[byte]uint64{'b': 1020, 'c': 0}, 0, lagging},
		{"one knows a little more, and another one does not answer", "bc", "b", map[byte]uint64{'b': 1001}, grace, lagging},
		{"one knows more", "bc", "bc", map[byte]uint64{'b': 1021}, 0, restored},
		{"one has not answered yet", "bc", "bc", map[byte]uint64{'b': 1000}, time.Hour, undecided},
		{"one is not reachable yet", "bc", "b", map[byte]uint64{'b': 1000}, grace - 1, undecided},
		{"one is not reachable", "bc", "b", map[byte]uint64{'b': 1000}, grace, faithful},
		{"who answered is gone again", "bc", "", map[byte]uint64{'b': 1000}, grace, faithful},
		{"nobody is reachable yet", "bc", "", nil, patience - 1, undecided},
		{"nobody is reachable", "bc", "", nil, patience, unconfirmed},
		{"one that is no member any more knows more", "b", "b", map[byte]uint64{'b': 0, 'x': 9999}, 0, faithful},
	} {
		j := &trial{mark: 1000, tolerance: 20, grace: grace, patience: patience, said: map[ring.ID]uint64{}}
		var others []ring.ID
		for _, b := range []byte(x.others) {
			others = append(others, named(b))
		}
		reachable := func(id ring.ID) bool { return bytes.IndexByte([]byte(x.up), id[0]) >= 0 }
		j.verdict(time.Hour, []ring.ID{named('z')}, func(ring.ID) bool { return true })
		for b, known := range x.said {
			j.answered(named(b), known)
		}
		if got := j.verdict(time.Hour+x.waited, others, reachable); got != x.want {
			t.Errorf("%s: %d, want %d", x.name, got, x.want)
		}
	}
}
