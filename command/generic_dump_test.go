package command

import (
	"encoding/binary"
	"hash/crc64"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/record"
)

// dumped returns the payload that DUMP returns for a value.
func dumped(t testing.TB, c *genericConn, value string) string {
	t.Helper()
	c.do("SET", "from", value)
	payload, err := strconv.Unquote(c.do("DUMP", "from"))
	if err != nil {
		t.Fatal(err)
	}
	return payload
}

func TestRestore(t *testing.T) {
	for proto := 2; proto <= 3; proto++ {
		c := dialGeneric(t, newGenericNode(t, proto).addr)
		payload := dumped(t, c, "v")
		for _, x := range []struct {
			words []string
			want  string
		}{
			{[]string{"DUMP", "missing"}, "nil"},
			{[]string{"RESTORE", "k", "0", payload}, "+OK"},
			{[]string{"GET", "k"}, `"v"`},
			{[]string{"TTL", "k"}, ":-1"},
			{[]string{"RESTORE", "k", "0", payload}, "-BUSYKEY Target key name already exists."},
			{[]string{"RESTORE", "k", "1000000", payload, "replace"}, "+OK"},
			{[]string{"TTL", "k"}, "about :1000"},
			{[]string{"RESTORE", "k", "4102444800000", payload, "ABSTTL", "REPLACE", "IDLETIME", "5"}, "+OK"},
			{[]string{"EXPIRETIME", "k"}, ":4102444800"},
			{[]string{"RESTORE", "k", "0", payload, "ABSTTL", "REPLACE", "FREQ", "255"}, "+OK"},
			{[]string{"TTL", "k"}, ":-1"},
			{[]string{"RESTORE", "past", "1", payload, "ABSTTL"}, "+OK"},
			{[]string{"EXISTS", "past"}, ":0"},
			{[]string{"RESTORE", "k", "1", payload, "ABSTTL", "REPLACE"}, "+OK"},
			{[]string{"EXISTS", "k"}, ":0"},
			// A time beyond the largest number is in the past.
			{[]string{"RESTORE", "k", "9223372036854775807", payload}, "+OK"},
			{[]string{"EXISTS", "k"}, ":0"},
		} {
			if got := c.do(x.words...); !meets(got, x.want) {
				t.Errorf("%q\n got %s\nwant %s", x.words, got, x.want)
			}
		}
	}
}

func TestDumpCollections(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	c.do("HSET", "hash", "a", "1", "b", "")
	c.do("SADD", "set", "2", "1")
	for key, read := range map[string]string{"hash": "HGETALL", "set": "SMEMBERS"} {
		payload, err := strconv.Unquote(c.do("DUMP", key))
		if err != nil {
			t.Fatal(err)
		}
		if got := c.do("RESTORE", "copy", "0", payload, "REPLACE"); got != "+OK" {
			t.Errorf("RESTORE of a %s: %s", key, got)
		}
		if got, want := c.do(read, "copy"), c.do(read, key); got != want {
			t.Errorf("the copy of %s is %s", want, got)
		}
	}
}

func TestRestoreErrors(t *testing.T) {
	const damaged = "-ERR DUMP payload version or checksum are wrong"
	playTable(t, []genericStep{
		{"SET k v", "+OK"},
		{"RESTORE k x y", "-BUSYKEY Target key name already exists."},
		{"RESTORE k x y FOO", "-ERR syntax error"},
		{"RESTORE k x y IDLETIME", "-ERR syntax error"},
		{"RESTORE k x y IDLETIME x FOO", "-ERR value is not an integer or out of range"},
		{"RESTORE k x y IDLETIME -1", "-ERR Invalid IDLETIME value, must be >= 0"},
		{"RESTORE k x y FREQ -1", "-ERR Invalid FREQ value, must be >= 0 and <= 255"},
		{"RESTORE k x y FREQ 256", "-ERR Invalid FREQ value, must be >= 0 and <= 255"},
		{"RESTORE k x y FREQ 5 IDLETIME 5", "-ERR syntax error"},
		{"RESTORE k x y IDLETIME 5 FREQ 5", "-ERR syntax error"},
		{"RESTORE k x y REPLACE", "-ERR value is not an integer or out of range"},
		{"RESTORE missing x y", "-ERR value is not an integer or out of range"},
		{"RESTORE missing -1 y", "-ERR Invalid TTL value, must be >= 0"},
		{"RESTORE missing 0 y", damaged},
		{`RESTORE k 0 "" REPLACE`, damaged},
		{`RESTORE k 0 "\x00\x01v\x0a\x00\x00\x00\x00\x00\x00\x00\x00\x00" REPLACE`, damaged},
		{"GET k", `"v"`},
		{"RESTORE k 0", "-ERR wrong number of arguments for 'restore' command"},
		{"DUMP", "-ERR wrong number of arguments for 'dump' command"},
	})
}

func TestDumpIsChecked(t *testing.T) {
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	rapid.Check(t, func(rt *rapid.T) {
		value := string(rapid.SliceOf(rapid.Byte()).Draw(rt, "value"))
		payload := dumped(t, c, value)
		c.do("RESTORE", "to", "0", payload, "REPLACE")
		if got := c.do("GET", "to"); got != strconv.Quote(value) {
			rt.Fatalf("%q becomes %s", value, got)
		}
		b := []byte(payload)
		bit := rapid.IntRange(0, 8*len(b)-1).Draw(rt, "bit")
		b[bit/8] ^= 1 << (bit % 8)
		for _, damaged := range []string{string(b), payload[:rapid.IntRange(0, len(b)-1).Draw(rt, "length")]} {
			if got := c.do("RESTORE", "to", "0", damaged, "REPLACE"); got != "-ERR DUMP payload version or checksum are wrong" {
				rt.Fatalf("%x in the place of %x: %s", damaged, payload, got)
			}
		}
	})
}

// oldPayload returns a payload of version 0.1.0.
func oldPayload(version byte, kind record.Type, data []byte) string {
	b := append([]byte{version, byte(kind)}, data...)
	return string(binary.LittleEndian.AppendUint64(b, crc64.Checksum(b, crc64.MakeTable(crc64.ECMA))))
}

func TestRestorePayloads(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	hash, _ := collection.OpenHash(nil)
	hash.Set([]byte("f"), []byte("v"))
	twice := &rdb.Value{Type: rdb.Set, Items: [][]byte{[]byte("a"), []byte("a")}}
	for _, x := range []struct{ payload, want, kind string }{
		{oldPayload(1, record.String, []byte("value")), "+OK", "+string"},
		{oldPayload(1, record.Hash, hash.Append(nil)), "+OK", "+hash"},
		{oldPayload(1, 7, []byte("value")), "-ERR Bad data format", "+none"},
		{oldPayload(2, record.String, []byte("value")), "-ERR DUMP payload version or checksum are wrong", "+none"},
		{string(rdb.Dump(twice)), "-ERR Bad data format", "+none"},
		{string(rdb.Dump(&rdb.Value{Type: rdb.List})), "-ERR Bad data format", "+none"},
	} {
		c.do("DEL", "k")
		if got, kind := c.do("RESTORE", "k", "0", x.payload), c.do("TYPE", "k"); got != x.want || kind != x.kind {
			t.Errorf("%q: %s, %s; want %s, %s", x.payload, got, kind, x.want, x.kind)
		}
	}
}

func TestRldbDump(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	c.do("SET", "k", "v")
	for _, change := range [][]string{{"SET", "k", "v"}, {"EXPIRE", "k", "100"}, {"RENAME", "list", "k"}, {"LSET", "k", "0", "b"}, {"DEL", "k"}} {
		c.do("RPUSH", "list", "a")
		version, _, _ := strings.Cut(strings.TrimPrefix(c.do("RLDB.DUMP", "k"), "[:"), " ")
		if got := c.do("RLDB.DUMP", "k", version); got != "[:"+version+"]" {
			t.Errorf("before %q, with the version %s: %s", change, version, got)
		}
		c.do(change...)
		if got := c.do("RLDB.DUMP", "k", version); got != c.do("RLDB.DUMP", "k") {
			t.Errorf("after %q, with the version %s: %s", change, version, got)
		}
	}
}

// TestRestoreChecksPages damages bytes of collections in payloads of version 0.1.0, and makes the checksum of the payload right. RESTORE
// must refuse the payload, or the value can be read and dumped.
func TestRestoreChecksPages(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	fill := map[string]func(i int) []string{
		"hash": func(i int) []string { return []string{"HSET", "hash", strconv.Itoa(i), strconv.Itoa(i * i)} },
		"set":  func(i int) []string { return []string{"SADD", "set", "member:" + strconv.Itoa(i)} },
		"list": func(i int) []string { return []string{"RPUSH", "list", strconv.Itoa(i * i)} },
		"zset": func(i int) []string { return []string{"ZADD", "zset", strconv.Itoa(i % 9), strconv.Itoa(i)} },
		"stream": func(i int) []string {
			return []string{"XADD", "stream", "1-" + strconv.Itoa(i+1), "a", strconv.Itoa(i)}
		},
	}
	read := map[string][]string{"hash": {"HGETALL", "x"}, "set": {"SMEMBERS", "x"}, "list": {"LRANGE", "x", "0", "-1"},
		"zset": {"ZRANGE", "x", "0", "-1", "WITHSCORES"}, "stream": {"XRANGE", "x", "-", "+"}}
	for key, add := range fill {
		for i := range 1000 {
			c.do(add(i)...)
		}
		kind, body := wholeValue(t, c, key)
		refused := 0
		for at := 0; at < len(body); at += 41 {
			b := slices.Clone(body)
			b[at] ^= 1 << (at % 8)
			got := c.do("RESTORE", "x", "0", oldPayload(1, kind, b), "REPLACE")
			if got == "-ERR Bad data format" {
				refused++
				continue
			}
			if got != "+OK" {
				t.Fatalf("%s, byte %d: %s", key, at, got)
			}
			if got := c.do(read[key]...); strings.HasPrefix(got, "-") {
				t.Errorf("%s: byte %d was damaged, RESTORE accepts the payload, and then %s", key, at, got)
			}
		}
		if refused == 0 {
			t.Errorf("%s: no damaged payload was refused", key)
		}
	}
}

// wholeValue returns the type of a collection, and its body with all pages.
func wholeValue(t *testing.T, c *genericConn, key string) (record.Type, []byte) {
	payload, err := strconv.Unquote(c.do("DUMP", key))
	if err != nil {
		t.Fatal(err)
	}
	v, err := rdb.Restore([]byte(payload), 0)
	if err != nil {
		t.Fatal(err)
	}
	kind, x := datatype.FillCollection(&v, func(collection.Value) {})
	return kind, x.Append(nil)
}
