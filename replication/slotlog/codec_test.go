package slotlog

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/record"
)

// TestEdits checks that a follower gets the leader's value, and that a small change is small.
func TestEdits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := func(least, most int) []byte {
			return rapid.SliceOfN(rapid.ByteRange('a', 'c'), least, most).Draw(t, "text")
		}
		head, was, added := text(0, 30), slices.Repeat(text(0, 40), rapid.IntRange(1, 100).Draw(t, "times")), text(0, 20)
		from := rapid.IntRange(0, len(was)).Draw(t, "from")
		body := slices.Concat(was[:from], added, was[rapid.IntRange(from, len(was)).Draw(t, "to"):])
		old, meta := slices.Concat(text(len(head), len(head)), was), [16]byte{1, 15: 2}

		encoded, hunks := AppendDifference([]byte("earlier"), 3, []byte("name"), &meta, old, head, body)
		encoded = encoded[len("earlier"):]
		if rapid.Bool().Draw(t, "for 0.2.0") {
			encoded, hunks = AppendChange(nil, 3, []byte("name"), &meta, old, head, body), nil
		}
		var c Change
		r := NewReader(encoded)
		r.Change(&c)
		got, _, ok := c.Value(old, []byte("in use"))
		if r.End() != nil || !ok || !bytes.Equal(got, slices.Concat(head, body)) || c.Size() != len(got) ||
			c.Space != 3 || string(c.Name) != "name" || c.Meta != meta || !bytes.Equal(c.Hunks(), hunks) {
			t.Fatalf("got %q, %v from %+v", got, ok, c)
		}
		if from >= header && len(encoded) > 256 {
			t.Fatalf("the change has %d bytes", len(encoded))
		}
		if other, _, ok := c.Value(bytes.ToUpper(old), nil); ok && !bytes.Equal(other, got) {
			t.Fatal("the edit was applied to another value")
		}
	})
}

// TestLongDifference has hunks whose length takes more than one byte.
func TestLongDifference(t *testing.T) {
	old := bytes.Repeat([]byte("page"), 1000)
	body := slices.Concat(old, bytes.Repeat([]byte("more"), 100))
	encoded, hunks := AppendDifference(nil, 1, []byte("k"), new([16]byte), old, nil, body)
	c, err := readAll((*Reader).Change)(encoded)
	got, _, ok := c.Value(old, nil)
	if err != nil || !ok || !bytes.Equal(got, body) || len(encoded) > 420 || !bytes.Equal(hunks, c.Hunks()) {
		t.Errorf("a change of %d bytes gives %d bytes, %v, %v", len(encoded), len(got), ok, err)
	}
}

// TestMessages checks that requests and answers survive their short forms and their long ones.
func TestMessages(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		number := func() uint64 { return rapid.Uint64Max(2).Draw(t, "number") }
		flag := func() bool { return rapid.Bool().Draw(t, "flag") }
		version := func() Version { return Version{Term(number()), number()} }
		body := rapid.SampledFrom([][]byte{{}, []byte("body")}).Draw(t, "body")
		r := Request{Kind(number()), 7, Term(number()), flag(), number(), version(), version(), number(), 9, body, nil}
		if flag() {
			r.Receipts = []byte("receipts")
		}
		if flag() {
			r.Number, r.Before.Term, r.Version = 0, r.Term, Version{r.Term, r.Before.N + 1}
		}
		if got, err := readAll((*Reader).Request)(r.Append(nil)); err != nil || !reflect.DeepEqual(got, r) {
			t.Fatalf("%+v became %+v, %v", r, got, err)
		}
		a, state := Answer{Status: Status(number()), Covered: flag(), Current: flag(), Body: body}, State{Lost: flag()}
		state.Version, state.Promised = version(), Term(number())
		a.Tell(&r, state)
		got := Answer{State: State{Promised: 8}, Body: []byte("of the previous answer")}
		reader := NewReader(a.Append(nil))
		reader.Answer(&got)
		got.Body = append([]byte{}, got.Body...)
		if reader.End() != nil || !reflect.DeepEqual(got, a) {
			t.Fatalf("%+v became %+v, %v", a, got, reader.End())
		}
		if got.Lost != state.Lost || (a.Status != Accepted || r.Kind == Promise) && got.State != state {
			t.Fatalf("the answer to %+v has %+v, want %+v", r, got.State, state)
		}
	})
}

// FuzzDecoders checks that what is decoded stays the same when it is encoded and decoded again.
func FuzzDecoders(f *testing.F) {
	w, page := written(record.Versioned{}, 10, 100, "value"), bytes.Repeat([]byte("page"), 60)
	f.Add((&Request{Kind: Finish, Slot: 9, Term: 7, Whole: true, Number: 2, Version: Version{7, 3}, Body: page}).Append(nil))
	f.Add((&Answer{Status: Behind, State: State{Promised: 3, Lost: true}, Covered: true}).Append(nil))
	f.Add((&Claim{Moving: true, Value: &w.Values[0], Rest: w}).Append(nil))
	f.Add((&Claim{Moving: true, Parked: true, Value: &w.Values[0]}).Append(nil))
	f.Add(History{{1, 2}, {3, 4}}.Append(nil))
	f.Add(AppendChange(nil, 1, []byte("k"), new([16]byte), page, nil, append(page, 'x')))
	different, _ := AppendDifference(nil, 1, []byte("k"), &[16]byte{1}, page, []byte("head"), page)
	f.Add(different)
	f.Add(AppendRemoval(nil, 1, []byte("k")))
	f.Add(AppendWords(nil, [][]byte{nil, page}))
	f.Fuzz(func(t *testing.T, data []byte) {
		stable(t, data, readAll((*Reader).Request), (*Request).Append)
		stable(t, data, readAll((*Reader).Answer), (*Answer).Append)
		stable(t, data, DecodeClaim, (*Claim).Append)
		stable(t, data, DecodeHistory, (*History).Append)
		stable(t, data, readAll(func(r *Reader, to *[][]byte) { *to = r.Words() }),
			func(words *[][]byte, b []byte) []byte { return AppendWords(b, *words) })
		if c, err := readAll((*Reader).Change)(data); err == nil {
			if value, _, ok := c.Value(page, nil); ok && len(value) != c.Size() {
				t.Errorf("a value of %d bytes has the size %d", len(value), c.Size())
			}
		}
	})
}

func readAll[T any](read func(*Reader, *T)) func([]byte) (T, error) {
	return func(data []byte) (x T, err error) {
		r := NewReader(data)
		read(&r, &x)
		return x, r.End()
	}
}

func stable[T any](t *testing.T, data []byte, decode func([]byte) (T, error), encode func(*T, []byte) []byte) {
	x, err := decode(data)
	if err != nil {
		return
	}
	once := encode(&x, nil)
	if y, err := decode(once); err != nil || !reflect.DeepEqual(encode(&y, nil), once) {
		t.Errorf("%+v became %+v, %v", x, y, err)
	}
}

// FuzzNumber compares Number with the standard library.
func FuzzNumber(f *testing.F) {
	for _, last := range []byte{0, 1, 2, 0x80} {
		f.Add([]byte{last})
		f.Add(append(bytes.Repeat([]byte{0xff}, 9), last, 1))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r := NewReader(data)
		want, size := binary.Uvarint(data)
		if got := r.Number(); got != want || (r.Err() == nil) != (size > 0) || size > 0 && r.at != size {
			t.Errorf("got %d, %v after %d bytes; want %d after %d", got, r.Err(), r.at, want, size)
		}
	})
}
