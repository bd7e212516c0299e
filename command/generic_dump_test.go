package command

import (
	"encoding/binary"
	"hash/crc64"
	"strconv"
	"strings"
	"testing"

	"github.com/rldb/rldb/record"
	"pgregory.net/rapid"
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
		if kind, got, wrong := parseDump([]byte(payload)); kind != record.String || string(got) != value || wrong != "" {
			rt.Fatalf("%q becomes %q, %q", value, got, wrong)
		}
		b := []byte(payload)
		bit := rapid.IntRange(0, 8*len(b)-1).Draw(rt, "bit")
		b[bit/8] ^= 1 << (bit % 8)
		if _, got, wrong := parseDump(b); wrong == "" {
			rt.Fatalf("bit %d of %x was flipped: %q", bit, payload, got)
		}
		if _, got, wrong := parseDump(b[:rapid.IntRange(0, len(b)-1).Draw(rt, "length")]); wrong == "" {
			rt.Fatalf("%x was cut: %q", payload, got)
		}
	})
}

// TestUndumpFuture checks payloads that are intact, but have an unknown type or version.
func TestUndumpFuture(t *testing.T) {
	for head, want := range map[[2]byte]string{
		{1, 0}: "",
		{1, 7}: "ERR Bad data format",
		{2, 0}: "ERR DUMP payload version or checksum are wrong",
	} {
		b := append(head[:], "value"...)
		b = binary.LittleEndian.AppendUint64(b, crc64.Checksum(b, crcTable))
		if _, _, wrong := parseDump(b); wrong != want {
			t.Errorf("version %d, type %d: got %q, want %q", head[0], head[1], wrong, want)
		}
	}
}

// TestRestoreChecksPages damages bytes of collections, and makes the checksum of the payload right. RESTORE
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
		text, err := strconv.Unquote(c.do("DUMP", key))
		if err != nil {
			t.Fatal(err)
		}
		refused := 0
		for at := 1; at < len(text)-dumpFoot; at += 41 {
			b := []byte(text[:len(text)-dumpFoot])
			b[at] ^= 1 << (at % 8)
			b = binary.LittleEndian.AppendUint64(b, crc64.Checksum(b, crcTable))
			got := c.do("RESTORE", "x", "0", string(b), "REPLACE")
			if got == "-ERR Bad data format" {
				refused++
				continue
			}
			if got != "+OK" {
				t.Fatalf("%s, byte %d: %s", key, at, got)
			}
			if got := c.do(read[key]...); strings.HasPrefix(got, "-") && b[1] == text[1] {
				t.Errorf("%s: byte %d was damaged, RESTORE accepts the payload, and then %s", key, at, got)
			}
		}
		if refused == 0 {
			t.Errorf("%s: no damaged payload was refused", key)
		}
	}
}

func FuzzUndump(f *testing.F) {
	f.Add([]byte{1, 0, 'v'})
	f.Fuzz(func(t *testing.T, b []byte) {
		if _, v, wrong := parseDump(b); wrong == "" && len(v)+dumpHead+dumpFoot != len(b) {
			t.Fatalf("%x holds %x", b, v)
		}
	})
}
