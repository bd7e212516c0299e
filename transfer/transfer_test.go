package transfer

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"pgregory.net/rapid"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/ring"
)

// The integration tests move real data.

func TestReadCommand(t *testing.T) {
	for text, want := range map[string]error{
		"*2\r\n$3\r\ndel\r\n$0\r\n\r\n": nil, "": io.EOF, "*1\r\n": io.ErrUnexpectedEOF, "*1": io.ErrUnexpectedEOF,
		"*1\r\n$2147483647\r\nab": io.ErrUnexpectedEOF, "*0\r\n": errCommand, "PING\r\n": errCommand,
		"*1\r\n$1\r\nab\r\n": errCommand, "*1\r\n$-1\r\n": errCommand, "*1\n$1\na\n": errCommand,
	} {
		c, err := readCommand(bufio.NewReader(strings.NewReader(text)))
		if !errors.Is(err, want) || err == nil && (c.name != "DEL" || c.size != len(text)) {
			t.Errorf("%q: %+v, %v; want %v", text, c, err, want)
		}
	}
}

func TestDropLimit(t *testing.T) {
	for text, want := range map[string]string{
		"XADD k NOMKSTREAM maxlen = 5 limit 9 1-1 f v": "XADD k NOMKSTREAM maxlen = 5 1-1 f v", "XTRIM k LIMIT 9 MINID = 5": "XTRIM k MINID = 5",
		"XADD k 1-1 LIMIT 9": "", "XADD LIMIT MAXLEN 5 1-1 LIMIT 9": "", "SORT k LIMIT 0 9": "", "XTRIM k LIMIT": "",
	} {
		c := command{name: strings.Fields(text)[0], words: bytes.Fields([]byte(text))}
		c.dropLimit()
		if string(bytes.Join(c.words, []byte(" "))) != cmp.Or(want, text) {
			t.Errorf("%s: %s", text, c.words)
		}
	}
}

func TestEndOfTheTargetIsNoEndOfTheFile(t *testing.T) {
	var file bytes.Buffer
	w := rdb.NewWriter(&file)
	if err := errors.Join(w.Key(0, []byte("k"), 0, tombstone), w.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := readKeys(bufio.NewReader(&file), func(*rdb.Key) error { return io.EOF }); err == nil {
		t.Error("there is no error")
	}
}

// silentServer returns a client of a server that accepts connections, and closes them after some time without an answer.
func silentServer(t *testing.T, after time.Duration) *Server {
	s := newServer(&redis.Options{Addr: "127.0.0.1:1", Dialer: func(context.Context, string, string) (net.Conn, error) {
		own, other := net.Pipe()
		time.AfterFunc(after, func() { other.Close() })
		return own, nil
	}})
	t.Cleanup(s.Close)
	return s
}

func TestSilentNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, tries := silentServer(t, 2*patience), 0
		_ = s.retry(t.Context(), func() error {
			o := &op{key: []byte("k"), args: []any{"INCR", "k"}}
			s.send(t.Context(), []*op{o}, true)
			tries++
			return o.err
		})
		if hanging := s.hanging(t.Context()); tries < 2 || !s.doubted[place{0, "k"}] || len(hanging) != 1 {
			t.Errorf("%d tries; in doubt: %v; hanging: %q", tries, s.doubted, hanging)
		}
	})
}

func TestParseManifest(t *testing.T) {
	for text, want := range map[string]string{
		"file a.2.incr.aof seq 2 type i\nfile old seq 1 type h\nfile a.base.rdb seq 1 type b\n": "[a.base.rdb a.2.incr.aof]",
		"\ufeff# note\r\nfile \"a b\" seq 1 type i startoffset 7\r\n":                           "[a b]",
		"file ../a seq 1 type b\n": "line 1 does not name a file of this directory", "\nfile a\n": "line 2", "": "it lists no file",
	} {
		if names, err := parseManifest(text); !strings.Contains(fmt.Sprint(names, err), want) {
			t.Errorf("%q: %q, %v; want %s", text, names, err, want)
		}
	}
}

func TestParseNodes(t *testing.T) {
	members, primaries := parseNodes("a :1@2 myself,master - 0 0 1 connected 0-5 9\nb ::1:3@4,name master - 0 0 1 connected 16383\n", "h")
	if got := fmt.Sprint(members, primaries[5:10], primaries[16383]); got != "[[::1]:3 h:1] [h:1    h:1][::1]:3" {
		t.Error(got)
	}
}

// TestPlan checks for some commands after a snapshot whether they are repeated, and which keys are copied again.
func TestPlan(t *testing.T) {
	for commands, want := range map[string]string{
		"INCR n;RPOPLPUSH n m":                      "[INCR RPOPLPUSH] []",
		"INCR old":                                  "[] [old]",
		"SET old v;INCR old":                        "[SET INCR] []",
		"SET old v XX":                              "[] [old]",
		"PEXPIREAT n 5;PERSIST n":                   "[PEXPIREAT] [n]",
		"SET n v PXAT 99999999999999;PERSIST n":     "[SET PERSIST] []",
		"SETEX n 9 v;RPOPLPUSH n m;INCR m":          "[] [m n]",
		"MSETEX 1 n v PXAT 5;PERSIST 1":             "[] [1]", // the test takes each first word for the key
		"INCREX n PXAT 5;PERSIST n":                 "[] [n]",
		"SET old v IFNE w":                          "[] [old]",
		"INCR copied":                               "[] []",
		"RPOPLPUSH copied m":                        "[] [copied m]",
		"MSET n 1 copied 2;DEL n m":                 "[SET DEL DEL] []",
		"SORT n BY w* STORE n":                      "[] [n]",
		"cluster;INCR m;RPOPLPUSH n m;INCR n":       "[INCR] [m n]",
		"cluster;RPOPLPUSH n {n}m":                  "[RPOPLPUSH] []",
		"merge;INCR known;INCR n":                   "[INCR] [n]",
		"merge;SET n 1;INCR n;DEL known;INCR known": "[SET INCR DEL] [known]",
	} {
		m := &mirror{seed: maphash.MakeSeed(), expiries: map[uint64]int64{}, stale: map[place]bool{}, ahead: map[place]int64{{0, "copied"}: 99}}
		m.specs, m.offset = keySpecs{"RPOPLPUSH": {1, 2, 1, false}}, 1
		commands, m.merges = strings.CutPrefix(commands, "merge;")
		commands, inCluster := strings.CutPrefix(commands, "cluster;")
		m.to = newServer(nil)
		if inCluster {
			m.to.members = []string{"member"}
		}
		m.expires(place{0, "old"}, now())
		m.expires(place{0, "known"}, 0)
		for text := range strings.SplitSeq(commands, ";") {
			c := command{name: strings.Fields(text)[0], words: bytes.Fields([]byte(text))}
			m.specs["SET"] = (keySpec{1, 1, 1, false})
			if !m.specs.has(c.name) {
				m.specs[c.name] = m.specs["SET"]
			}
			if err := m.take(&c); err != nil {
				t.Fatal(err)
			}
		}
		var repeated, stale []string
		for _, r := range m.repeats {
			repeated = append(repeated, string(r.args[0].([]byte)))
		}
		for p := range m.stale {
			stale = append(stale, p.name)
		}
		slices.Sort(stale)
		if fmt.Sprint(repeated, stale) != want {
			t.Errorf("%s: %v %v, want %s", commands, repeated, stale, want)
		}
	}
}

// TestScriptWithoutKeysIsAFinding: nothing tells which keys such a script has written.
func TestScriptWithoutKeysIsAFinding(t *testing.T) {
	var findings strings.Builder
	m := &mirror{loader: loader{report: NewReport(&findings, io.Discard)}}
	m.plan(&command{name: "EVAL"}, nil)
	if m.report.Faults != 1 || !strings.Contains(findings.String(), "EVAL was left out") {
		t.Errorf("%d findings: %q", m.report.Faults, findings.String())
	}
}

// TestLateRepeat: a key may expire while its command waits, so it is copied again.
func TestLateRepeat(t *testing.T) {
	for _, wait := range []time.Duration{0, expiryMargin * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			m := &mirror{loader: loader{ctx: t.Context(), to: answeringServer(t)}, seed: maphash.MakeSeed(), stale: map[place]bool{}, offset: 1}
			m.plan(&command{name: "INCR", words: bytes.Fields([]byte("INCR n"))}, []place{{0, "n"}})
			<-time.After(wait)
			m.repeat()
			if m.stale[place{0, "n"}] != (wait > 0) {
				t.Errorf("after %v these keys are copied again: %v", wait, m.stale)
			}
		})
	}
}

// TestExpiredKeyOfASource: rldb may have a key of its own with that name, which must stay.
func TestExpiredKeyOfASource(t *testing.T) {
	var sent []string
	err := Load(t.Context(), answeringServer(t, &sent), NewReport(io.Discard, io.Discard), func(visit func(*rdb.Key) error) error {
		value := rdb.Value{Type: rdb.String, Items: [][]byte{[]byte("v")}}
		return errors.Join(visit(&rdb.Key{Name: []byte("old"), ExpireAt: 1, Value: value}), visit(&rdb.Key{Name: []byte("k"), Value: value}))
	})
	if err != nil || !slices.Contains(sent, "SET") || slices.Contains(sent, "DEL") {
		t.Errorf("%q were sent, %v", sent, err)
	}
}

// TestFunctionsGoToOneMember: members with forward all pass a change on, so a second one would refuse it.
func TestFunctionsGoToOneMember(t *testing.T) {
	for shared, want := range map[bool]int{false: 2, true: 1} {
		var sent []string
		m := &mirror{loader: loader{ctx: t.Context(), to: answeringServer(t, &sent)}}
		m.to.members, m.to.primaries, m.to.sharesCode = []string{"a:1", "b:1"}, make([]string, ring.Slots), shared
		err := m.take(&command{name: "FUNCTION", words: bytes.Fields([]byte("FUNCTION DELETE library"))})
		if err != nil || strings.Count(fmt.Sprint(sent), "FUNCTION") != want {
			t.Errorf("%q were sent, %v; want FUNCTION %d times", sent, err, want)
		}
	}
}

// answeringServer returns a client of a server that answers each command with 1. It appends their names to the lists.
func answeringServer(t *testing.T, lists ...*[]string) *Server {
	s := newServer(&redis.Options{Addr: "127.0.0.1:1", Dialer: func(context.Context, string, string) (net.Conn, error) {
		own, other := net.Pipe()
		go func() { // ends with the connection
			for in := bufio.NewReader(other); ; {
				c, err := readCommand(in)
				if err != nil {
					return
				}
				for _, list := range lists {
					*list = append(*list, c.name)
				}
				_, _ = io.WriteString(other, cmp.Or(map[string]string{"HELLO": "-ERR unknown\r\n"}[c.name], ":1\r\n"))
			}
		}()
		return own, nil
	}, DisableIdentity: true})
	t.Cleanup(s.Close)
	return s
}

func TestSpool(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "spool"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	s, part := newSpool(f), bytes.Repeat([]byte("0123456"), spoolReuse/20)
	for range 4 {
		got := make([]byte, len(part))
		_, _ = s.Write(part)
		if _, err := io.ReadFull(s, got); err != nil || !bytes.Equal(got, part) {
			t.Fatalf("other bytes were read: %v", err)
		}
	}
	if stat, _ := f.Stat(); stat.Size() != int64(len(part)) {
		t.Errorf("the file has %d bytes, want %d", stat.Size(), len(part))
	}
	go s.fill(io.MultiReader(strings.NewReader("last"), iotest.ErrReader(io.ErrClosedPipe)))
	if got, err := io.ReadAll(s); string(got) != "last" || err != io.ErrClosedPipe {
		t.Errorf("the end is %q, %v", got, err)
	}
}

func compressed(b []byte) *bytes.Buffer {
	var file bytes.Buffer
	z := gzip.NewWriter(&file)
	z.Write(b)
	z.Close()
	return &file
}

func TestIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOf(rapid.Custom(func(t *rapid.T) listed {
			return listed{rapid.IntRange(0, 2).Draw(t, "database"), rapid.Int64Range(0, 9).Draw(t, "cursor"),
				rapid.String().Draw(t, "name"), rapid.Int64().Draw(t, "version")}
		})).Draw(t, "keys")
		slices.SortFunc(keys, listed.compare)
		var b []byte
		for _, k := range keys {
			b = k.append(b)
		}
		r, _ := newIndexReader(compressed(b))
		end := listed{database: 1, cursor: 5}
		first, _ := r.before(end, 3)
		rest, err := r.before(listed{database: databases}, len(keys))
		if err != nil || !slices.Equal(append(first, rest...), keys) || len(first) > 0 && first[len(first)-1].compare(end) >= 0 {
			t.Fatalf("%v and %v, %v", first, rest, err)
		}
	})
}

func FuzzDecoders(f *testing.F) {
	f.Add("*1\r\n$4\r\nPING\r\n")
	f.Add("file a seq 1 type b")
	f.Add("a h:1@2 master - 0 0 1 connected 0-5")
	f.Add(string((&listed{name: "k"}).append(nil)))
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := readCommand(bufio.NewReader(strings.NewReader(text))); err == nil && (c.size > len(text) || c.expiry().at >= len(c.words)) {
			t.Errorf("%+v", c)
		}
		if names, _ := parseManifest(text); slices.ContainsFunc(names, func(s string) bool { return len(s) > 1 && strings.Contains(s, "/") }) {
			t.Errorf("%q are in other directories", names)
		}
		parseNodes(text, "h")
		r, _ := newIndexReader(compressed([]byte(text)))
		if keys, _ := r.before(listed{database: databases}, 99); 4*len(keys) > len(text) {
			t.Errorf("%d keys", len(keys))
		}
	})
}
