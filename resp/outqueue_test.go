package resp

import (
	"bytes"
	"errors"
	"testing"

	"pgregory.net/rapid"
)

// TestOutQueue compares the queue with a plain buffer.
func TestOutQueue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q outQueue
		var want, got []byte
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			p := bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, rapid.IntRange(0, 40000).Draw(t, "size"))
			switch rapid.IntRange(0, 2).Draw(t, "what") {
			case 0:
				q.add(p)
				want = append(want, p...)
			case 1:
				from := rapid.IntRange(0, len(p)).Draw(t, "from")
				if from == len(p) {
					continue
				}
				q.take(bytes.Clone(p), from)
				want = append(want, p[from:]...)
			case 2:
				room := rapid.IntRange(0, 60000).Draw(t, "room")
				n, err := q.write(func(b []byte) (int, error) {
					n := min(room, len(b))
					room -= n
					got = append(got, b[:n]...)
					return n, nil
				}, func([]byte) {})
				if err != nil || n > len(want) {
					t.Fatal(n, err)
				}
			}
			held := 0
			for _, b := range q.chunks {
				held += cap(b)
			}
			if q.size != len(want)-len(got) || q.held != held {
				t.Fatalf("%d bytes wait, want %d; %d held, want %d", q.size, len(want)-len(got), q.held, held)
			}
		}
		q.write(func(b []byte) (int, error) {
			got = append(got, b...)
			return len(b), nil
		}, func([]byte) {})
		if !bytes.Equal(got, want) {
			t.Fatal("the written bytes differ from the added ones")
		}
	})
}

// TestOutQueueBoundsUnusedRoom gives the queue buffers that are half empty.
func TestOutQueueBoundsUnusedRoom(t *testing.T) {
	const size = 128 << 10
	var q outQueue
	var want []byte
	for i := range 4 * looseBytes / size {
		b := append(make([]byte, 0, size), bytes.Repeat([]byte{byte(i)}, size/2)...)
		want = append(want, b[i:]...)
		q.take(b, i)
	}
	if q.held-q.size > looseBytes/2+size {
		t.Errorf("the queue holds %d bytes for %d", q.held, q.size)
	}
	if !bytes.Equal(bytes.Join(q.chunks, nil)[q.pos:], want) {
		t.Error("the waiting bytes differ from the added ones")
	}
}

func TestOutQueueFailure(t *testing.T) {
	var q outQueue
	q.add([]byte("abc"))
	broken := errors.New("broken")
	if n, err := q.write(func([]byte) (int, error) { return 1, broken }, func([]byte) {}); n != 1 || err != broken || q.size != 2 {
		t.Errorf("%d, %v, %d left", n, err, q.size)
	}
}

// TestOutQueueLent: what is added to a queue with a lent chunk leaves in one write if it fits.
func TestOutQueueLent(t *testing.T) {
	var q outQueue
	q.lend(make([]byte, 0, 1000))
	for range 90 {
		q.add([]byte("0123456789"))
	}
	var writes []int
	var given [][]byte
	sent, err := q.write(func(p []byte) (int, error) {
		writes = append(writes, len(p))
		return len(p), nil
	}, func(b []byte) { given = append(given, b) })
	if sent != 900 || err != nil || len(writes) != 1 || len(given) != 1 || cap(given[0]) != 1000 {
		t.Errorf("%d bytes, %v, writes of %v, %d chunks given back", sent, err, writes, len(given))
	}
	q.add([]byte("x"))
	q.lend(make([]byte, 0, 10))
	if q.size != 1 || len(q.chunks) != 1 {
		t.Errorf("lend changed a queue that is not empty: %+v", q)
	}
}
