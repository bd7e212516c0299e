package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// The integration tests exchange files and payloads with redis-server 7.0. These are for what it does not write.

// read returns the keys of a file, at the time 1000.
func read(file string) (keys []*Key, err error) {
	for r := NewReader(strings.NewReader(file), func() int64 { return 1000 }); ; {
		k, err := r.Next()
		if err == io.EOF {
			return keys, nil
		}
		if err != nil {
			return keys, err
		}
		keys = append(keys, k)
	}
}

func str(s string) string { return string(appendString(nil, []byte(s))) }

func packed(items ...any) string {
	var p packer
	for _, x := range items {
		if n, is := x.(int); is {
			p.int(int64(n))
		} else {
			p.string([]byte(x.(string)))
		}
	}
	return string(p.appendTo(nil))
}

const (
	zipHead = "0123456789" // the sizes in the head of a ziplist are not used
	zero8   = "\x00\x00\x00\x00\x00\x00\x00\x00"
	firstID = "\x00\x00\x00\x00\x00\x00\x00\x05" + zero8
)

var oneEntry = "\x01" + str(firstID) + packed(1, 1, 1, "f", 0, 3, 0, 0, "x", 4, 2, 0, 1, "v", 4) + "\x01\x05\x01"

var encodings = []struct {
	encoding    byte
	value, want string
}{
	{asString, "\xc0\xff", `string ["-1"]`},
	{asString, "\xc1\x39\x30", `string ["12345"]`},
	{asString, "\xc2\x00\x00\x00\x80", `string ["-2147483648"]`},
	{asString, "\xc3\x06\x0e\x01ab\xe0\x03\x01", `string ["ababababababab"]`},
	{asString, "\x81\x00\x00\x00\x00\x00\x00\x00\x01x", `string ["x"]`},
	{asSortedText, "\x03\x01a\x031.5\x01b\xfe\x01c\xff", `zset ["a" "b" "c"] [1.5 +Inf -Inf]`},
	{asHashZipmap, str("\x02\x01a\x01\x02b..\xfe\x01\x00\x00\x00c\x00\x00\xff"), `hash ["a" "b" "c" ""]`},
	{asListZiplist, str(zipHead + "\x00\x01a\x03\xf1\x02\xfd\x02\xfe\x80\xfe\x00\x01\x00\x00\xf0\xff\xff\xff\x05\x40\x01b\xff"),
		`list ["a" "0" "12" "-128" "-1" "b"]`},
	{asIntset, str("\x02\x00\x00\x00\x02\x00\x00\x00\xff\xff\x07\x00"), `set ["-1" "7"]`},
	{asSortedZiplist, str(zipHead + "\x00\x01a\x03\xc0\x00\x01\xff"), `zset ["a"] [256]`},
	{asHashZiplist, str(zipHead + "\x00\x01a\x03\x80\x00\x00\x00\x01b\xff"), `hash ["a" "b"]`},
	{asListZiplists, "\x02" + str(zipHead+"\x00\x01a\xff") + str(zipHead+"\x00\x01b\xff"), `list ["a" "b"]`},
	{asListListpacks, "\x02\x01\x01a\x02" + packed("b", -300), `list ["a" "b" "-300"]`},
	{asSetListpack, str("......\xdf\xff\x02\xf2\x00\x00\x80\x04\xff"), `set ["-1" "-8388608"]`},
	{asExpiringHash1, "\x02\x00\x01a\x01b\x05\x01c\x01d", `hash ["a" "b"]`},
	{asExpiringHash2, "\xe8\x03\x00\x00\x00\x00\x00\x00\x02\x01\x01a\x01b\x02\x01c\x01d", `hash ["c" "d"] its fields have expiries of their own`},
	{asExpiringListpack1, packed("a", "b", 0, "c", "d", 999), `hash ["a" "b"]`},
	{asExpiringListpack2, zero8 + packed("a", "b", 2000), `hash ["a" "b"] its fields have expiries of their own`},
	{asModule, "\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03\x02\x07\x05\x01x\x04" + zero8 + "\x00", "module [] its type ReJSON-RL belongs to a module"},
	{asStream1, oneEntry + "\x01\x01g\x05\x01\x00\x00", "stream [] {[{{5 1} [[102] [118]]}] {5 1} {0 0} 1 [{[103] {5 1} -1 [] []}]}"},
	{asStream3, oneEntry + "\x05\x01\x05\x00\x02\x01\x01g\x05\x01\x02\x01" + firstID + zero8 + "\x03\x01\x01c" + zero8 + zero8 + "\x01" + firstID,
		"stream [] {[{{5 1} [[102] [118]]}] {5 1} {5 0} 2 [{[103] {5 1} 2 [{[99] 0}] [{{5 0} 0 0 3}]}]}"},
}

func fileOf(encoding byte, value string) string {
	return "REDIS0012" + string([]byte{encoding}) + "\x01k" + value + "\xff" + zero8
}

func TestEncodings(t *testing.T) {
	for _, x := range encodings {
		file := fileOf(x.encoding, x.value)
		keys, err := read(file)
		if err != nil || len(keys) != 1 {
			t.Errorf("%q: %d keys, %v", x.value, len(keys), err)
			continue
		}
		k := keys[0]
		got := fmt.Sprintf("%v %q", k.Type, k.Items)
		if k.Scores != nil {
			got += fmt.Sprint(" ", k.Scores)
		}
		if k.Log != nil {
			got += fmt.Sprint(" ", *k.Log)
		}
		got = strings.TrimSpace(got + " " + k.Lost)
		if got != x.want {
			t.Errorf("%q is\n%s, want\n%s", x.value, got, x.want)
		}
		for n := range len(file) {
			if _, err := read(file[:n]); !errors.Is(err, ErrFormat) {
				t.Errorf("the first %d bytes of %q: %v", n, file, err)
			}
		}
	}
}

func TestFiles(t *testing.T) {
	const key = "\x00\x01k\x01v"
	for file, want := range map[string]string{
		"REDIS0001\xfe\x03\xfd\x02\x00\x00\x00" + key + key + "\xff":                                       "3 2000;3 0;",
		"REDIS0012\xf4\x01\x02\x03\xf7\x01\x02\x02\x00\xf8\x05\xf9\x05\xfb\x01\x01" + key + "\xff" + zero8: "0 0;",
		"REDIS0009" + key + "\xff12345678":                                                                 "the checksum is wrong",
		"REDIS0013":                                                                                        "it has version 13; versions 1 to 12 can be read",
		"VALKEY080":                                                                                        `it begins with "VALKEY080"`,
		fileOf(40, ""):                                                                                     `key "k": bad RDB data before byte 12: a value has the unknown type 40`,
		fileOf(asOldModule, "\x00"):                                                                        "only the module of the type AAAAAAAAA",
		fileOf(asString, "\x81\x7f"+zero8):                                                                 "the data ends too early",
		fileOf(asString, "\xc3\x01\x81\x7f"+zero8):                                                         "a compressed string is damaged",
		fileOf(asSortedText, "\x01\x01a\xfd"):                                                              "a score is not a number",
		fileOf(asHashListpack, packed("a")):                                                                "a field has no value",
	} {
		keys, err := read(file)
		got := ""
		for _, k := range keys {
			got += fmt.Sprint(k.Database, " ", k.ExpireAt, ";")
		}
		if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %s, %v; want %s", file, got, err, want)
		}
	}
}

func TestChecksum(t *testing.T) {
	if got := checksum(checksum(0, []byte("1234")), []byte("56789")); got != 0xe9c6d914c4b8d9ca {
		t.Errorf("the check value is %x", got)
	}
}

// anyValue generates values, with strings of the lengths at which an encoding changes.
var anyValue = rapid.Custom(func(t *rapid.T) Value {
	text := rapid.Map(rapid.SampledFrom([]int{0, 1, 2, 63, 64, 125, 126, 4095, 4096, 16377, 16378, 16379, 16384}), func(n int) []byte {
		return bytes.Repeat([]byte{byte(n)}, n)
	})
	pairs := rapid.Map(rapid.SliceOfN(text, 2, 5), func(all [][]byte) [][]byte { return all[:len(all)&^1] })
	v := Value{Type: Type(rapid.IntRange(0, int(Stream)).Draw(t, "type")), Items: pairs.Draw(t, "items")}
	switch v.Type {
	case String:
		v.Items = v.Items[:1]
	case SortedSet:
		v.Scores = rapid.SliceOfN(rapid.Float64(), len(v.Items), len(v.Items)).Draw(t, "scores")
	case Stream:
		v.Items, v.Log = nil, &Log{Last: ID{math.MaxUint64, math.MaxUint64}, Added: 9}
		g := Group{Name: []byte("g"), Read: -1, Consumers: []Consumer{{[]byte("a"), 1}, {[]byte("b"), 2}}}
		for _, ms := range slices.Sorted(slices.Values(rapid.SliceOfDistinct(rapid.Uint64Min(1), rapid.ID).Draw(t, "IDs"))) {
			id := ID{ms, rapid.Uint64().Draw(t, "sequence")}
			v.Log.Entries = append(v.Log.Entries, Entry{id, pairs.Draw(t, "fields")})
			g.Pending = append(g.Pending, Pending{id, int(ms % 2), 7, 3})
		}
		v.Log.Groups = []Group{g}
	}
	return v
})

func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var file bytes.Buffer
		var want []*Key
		w := NewWriter(&file, "name", "value")
		for _, v := range rapid.SliceOfN(anyValue, 1, 4).Draw(t, "values") {
			k := &Key{rapid.IntRange(0, 99).Draw(t, "database"), []byte("k"), rapid.Int64Min(0).Draw(t, "expiry"), v}
			if got, err := Restore(Dump(&v), 0); err != nil || !reflect.DeepEqual(got, v) || !got.Equal(&v) {
				t.Fatalf("the payload is restored as another value: %v", err)
			}
			want = append(want, k)
			if w.Key(k.Database, k.Name, k.ExpireAt, Dump(&v)) != nil {
				t.Fatal("a key cannot be written")
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if got, err := read(file.String()); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("the file has other keys: %v", err)
		}
	})
}

func TestEqual(t *testing.T) {
	of := func(kind Type, items string, scores ...float64) *Value {
		return &Value{Type: kind, Items: bytes.Fields([]byte(items)), Scores: scores}
	}
	for i, x := range []struct {
		a, b *Value
		want bool
	}{
		{of(Set, "a b"), of(Set, "b a"), true},
		{of(List, "a b"), of(List, "b a"), false},
		{of(Set, "a b"), of(List, "a b"), false},
		{of(Hash, "a 1 b 2"), of(Hash, "b 2 a 1"), true},
		{of(Hash, "a 1 b 2"), of(Hash, "a 2 b 1"), false},
		{of(SortedSet, "a b", 1, 2), of(SortedSet, "b a", 2, 1), true},
		{of(SortedSet, "a b", 1, 2), of(SortedSet, "b a", 1, 2), false},
		{&Value{Type: Stream, Log: &Log{Added: 1}}, &Value{Type: Stream, Log: &Log{Added: 2}}, false},
	} {
		if x.a.Equal(x.b) != x.want {
			t.Errorf("pair %d: want %v", i, x.want)
		}
	}
}

// FuzzReader checks that whatever is read can be written, and is then read as the same.
func FuzzReader(f *testing.F) {
	for _, x := range encodings {
		f.Add(fileOf(x.encoding, x.value))
	}
	f.Fuzz(func(t *testing.T, file string) {
		_, _ = RestoreLibraries([]byte(file))
		keys, _ := read(file)
		for _, k := range keys {
			if k.Type > Stream {
				continue
			}
			if got, err := Restore(Dump(&k.Value), 0); err != nil || got.Size() != k.Size() {
				t.Errorf("%+v becomes %+v, %v", k.Value, got, err)
			}
		}
	})
}
