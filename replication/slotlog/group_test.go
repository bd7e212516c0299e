package slotlog

import (
	"bytes"
	"reflect"
	"testing"
)

func TestGroupOrder(t *testing.T) {
	ascending := []Group{{}, {1, 7}, Group{1, 7}.Next(), {1, 1 << 60}, {2, 1}}
	for i := 1; i < len(ascending); i++ {
		if a, b := ascending[i-1], ascending[i]; a.Compare(b) >= 0 || b.Compare(a) <= 0 || b.Compare(b) != 0 {
			t.Errorf("%v is not before %v", a, b)
		}
	}
}

func FuzzGroupMessage(f *testing.F) {
	f.Add((&GroupMessage{Group{3, 4}, 5, []byte("body")}).Append(nil))
	f.Add((&GroupMessage{}).Append(nil))
	f.Add([]byte("short"))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := DecodeGroupMessage(b)
		if (err == nil) != (len(b) >= 24) || err == nil && !bytes.Equal(m.Append(nil), b) {
			t.Fatalf("%x is decoded as %v, %v", b, m, err)
		}
	})
}

func TestCommitEncoding(t *testing.T) {
	for _, c := range []Commit{{}, {Slots: []uint16{0}}, {Finished: []Group{{1, 2}}}, {[]uint16{0, 200, 16383}, []Group{{1, 2}, {3, 4}}}} {
		if got, err := DecodeCommit(c.Append(nil)); err != nil || !reflect.DeepEqual(got, c) {
			t.Errorf("%v is decoded as %v, %v", c, got, err)
		}
	}
	for _, b := range []string{"", "\x02\x01", "\x01\x80\x80\x01", "\x00half a group"} {
		if c, err := DecodeCommit([]byte(b)); err == nil {
			t.Errorf("%q is decoded as %v", b, c)
		}
	}
}

func FuzzCommit(f *testing.F) {
	f.Add((&Commit{[]uint16{0, 16383}, []Group{{1, 2}}}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := DecodeCommit(b)
		if err != nil {
			return
		}
		if again, err := DecodeCommit(c.Append(nil)); err != nil || !reflect.DeepEqual(again, c) {
			t.Fatalf("%v is decoded as %v, %v", c, again, err)
		}
	})
}
