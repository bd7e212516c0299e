package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestPutKey(t *testing.T) {
	for i, want := range map[int]string{0: "key:000000000000", 7: "key:000000000007", 9_999_999: "key:000009999999", 123456789012: "key:123456789012"} {
		var key [keyLen]byte
		putKey(key[:], i)
		if string(key[:]) != want {
			t.Errorf("key %d is %q, want %q", i, key, want)
		}
	}
}

func TestAppendValue(t *testing.T) {
	for _, size := range []int{1, 7, 8, 64, 100} {
		k := keyspace{n: 2, size: size}
		first := k.appendValue([]byte("before"), 1)
		if len(first) != len("before")+size || !bytes.HasPrefix(first, []byte("before")) {
			t.Errorf("size %d: %q", size, first)
		}
		if again := k.appendValue(nil, 1); !bytes.Equal(again, first[len("before"):]) {
			t.Errorf("size %d: the value of a key changed", size)
		}
		if other := k.appendValue(nil, 2); size >= 8 && bytes.Equal(other, first[len("before"):]) {
			t.Errorf("size %d: two keys have the same value", size)
		}
	}
}

func TestAppendCommand(t *testing.T) {
	if got, want := string(appendCommand([]byte("x"), "SET", "", "a\r\n")), "x*3\r\n$3\r\nSET\r\n$0\r\n\r\n$3\r\na\r\n\r\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	k := keyspace{n: 10, size: 3}
	c := k.commands(subject{set: "dm.put bench"})
	want := appendCommand(nil, "dm.put", "bench", "key:000000000004", string(k.appendValue(nil, 4)))
	if got := c.appendSet(nil, 4); !bytes.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if got, want := c.appendGet(nil, 5), appendCommand(nil, "GET", "key:000000000005"); !bytes.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestSlotOf(t *testing.T) {
	for key, want := range map[string]int{
		"":          0,
		"foo":       12182, // as CLUSTER KEYSLOT returns it
		"123456789": 0x31c3 % slots,
	} {
		if got := slotOf([]byte(key)); got != want {
			t.Errorf("%q is in slot %d, want %d", key, got, want)
		}
	}
}

// part is a range in the reply to CLUSTER SLOTS.
func part(from, to int64, nodes ...any) []any { return append([]any{from, to}, nodes...) }

func at(port int64) []any { return []any{"127.0.0.1", port, "id"} }

func TestSlotMap(t *testing.T) {
	m, err := newSlotMap([]any{part(0, 99, at(7001), at(9)), part(100, 16383, []any{"", int64(7002)})})
	if err != nil {
		t.Fatal(err)
	}
	if m[0] != "127.0.0.1:7001" || m[99] != m[0] || m[100] != "127.0.0.1:7002" || m[16383] != m[100] || m.nodes() != 2 {
		t.Errorf("the map is %q, %q, %q, %q, of %d nodes", m[0], m[99], m[100], m[16383], m.nodes())
	}
	for name, c := range map[string]struct {
		reply any
		want  string
	}{
		"not a list":        {"OK", "no node serves slot 0"},
		"nothing":           {[]any{}, "no node serves slot 0"},
		"a hole":            {[]any{part(0, 5, at(1)), part(7, 16383, at(1))}, "no node serves slot 6"},
		"two at once":       {[]any{part(0, 16383, at(1)), part(7, 8, at(2))}, "serve slot 7"},
		"not a range":       {[]any{int64(1)}, "not a range"},
		"short":             {[]any{part(0, 1)}, "not a range"},
		"backwards":         {[]any{part(2, 1, at(1))}, "not a range"},
		"below":             {[]any{part(-1, 1, at(1))}, "not a range"},
		"above":             {[]any{part(0, 16384, at(1))}, "not a range"},
		"no port":           {[]any{part(0, 16383, at(0))}, "not a range"},
		"a port of letters": {[]any{part(0, 16383, []any{"h", "1"})}, "not a range"},
		"no node":           {[]any{part(0, 16383, nil)}, "not a range"},
	} {
		if _, err := newSlotMap(c.reply); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
