package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/bits"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/transfer"
)

// awaitFormats makes a cluster use its logs, and waits until all members may put strings into pages.
func awaitFormats(t *testing.T, nodes []*Node) {
	dialPlain(t, nodes[0]).do("HDEL", "none", "f")
	for _, n := range nodes {
		c := dialPlain(t, n)
		c.await("the formats are advanced", func() bool {
			return strings.Contains(fmt.Sprint(c.do("CLUSTER", "INFO")), "rldb_formats_advanced:1")
		})
	}
}

func startOn(t *testing.T, dir string, flags ...string) *Node {
	n, err := Start(Options{Args: append([]string{"--port", "0", "--dir", dir}, flags...), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// stringModel compares a large string with a slice.
type stringModel struct {
	*plainClient
	*rand.Rand
	key, other string
	v          []byte
}

func (m *stringModel) want(reply any, words ...any) {
	m.t.Helper()
	command := strings.Fields(fmt.Sprintln(words...))
	if got := m.do(command...); fmt.Sprint(got) != fmt.Sprint(reply) {
		m.t.Fatalf("%.80q returns %.80q, want %.80q", command, fmt.Sprint(got), fmt.Sprint(reply))
	}
}

func (m *stringModel) write(at int, part string) {
	m.v = append(m.v, make([]byte, max(at+len(part)-len(m.v), 0))...)
	copy(m.v[at:], part)
}

// step runs a random command.
func (m *stringModel) step() {
	k, at := m.key, m.IntN(len(m.v))
	beyond, end := at+[]int{0, 0, 0, 9, 30_000}[m.IntN(5)], min(at+m.IntN(6000), len(m.v)-1)
	text := strings.Repeat(string(rune('a'+m.IntN(26))), []int{1, 30, 5000}[m.IntN(3)])
	switch m.IntN(16) {
	case 0:
		m.write(len(m.v), text)
		m.want(len(m.v), "APPEND", k, text)
	case 1, 2:
		m.write(beyond, text)
		m.want(len(m.v), "SETRANGE", k, beyond, text)
	case 3:
		m.write(beyond+1, "")
		m.want(m.v[beyond]&1, "SETBIT", k, 8*beyond+7, 1)
		m.v[beyond] |= 1
	case 4:
		m.write(beyond+1, "")
		m.want([]any{m.v[beyond], 77}, "BITFIELD", k, "SET u8", 8*beyond, 77, "GET u8", 8*beyond)
		m.v[beyond] = 77
	case 5:
		m.want(string(m.v[at:end+1]), "GETRANGE", k, at, end)
		m.want(m.v[at]&1, "GETBIT", k, 8*at+7)
	case 6:
		ones, first := 0, -1
		for i := end; i >= at; i-- {
			ones += bits.OnesCount8(m.v[i])
			if m.v[i] != 0 {
				first = 8*i + bits.LeadingZeros8(m.v[i])
			}
		}
		m.want(ones, "BITCOUNT", k, at, end)
		m.want(first, "BITPOS", k, 1, at, end)
	case 7:
		m.want(1, "EXPIRE", k, 1000)
		m.want(string(m.v), "GETEX", k, "PERSIST")
	case 8:
		m.want("OK", "RENAME", k, m.other)
		m.key, m.other = m.other, k
	case 9:
		m.want(1, "COPY", k, m.other, "REPLACE")
		m.want(len(m.v)+1, "APPEND", m.other, "x")
		m.want([]string{string(m.v), string(m.v) + "x"}, "MGET", k, m.other)
	case 10:
		m.v = []byte(strings.Repeat("7", []int{5, 5000, 40_000}[m.IntN(3)]))
		m.want("OK", "SET", k, string(m.v))
	case 11:
		m.write(beyond, text)
		m.write(len(m.v), text)
		m.want(string(m.v), "EVAL", "redis.call('SETRANGE',KEYS[1],ARGV[1],ARGV[2]);redis.call('APPEND',KEYS[1],ARGV[2]);"+
			"return(redis.call('GET',KEYS[1]))", 1, k, beyond, text)
	case 12:
		m.want("string", "TYPE", k)
		m.want(len(m.v), "STRLEN", k)
	default:
		m.want(string(m.v), "GET", k)
	}
}

// editAtRandom runs random commands on a string, and leaves it in pages.
func editAtRandom(t *testing.T, n *Node) *stringModel {
	m := &stringModel{plainClient: dialPlain(t, n), Rand: rand.New(rand.NewPCG(1, 2)), key: "{s}a", other: "{s}b", v: []byte("v")}
	m.want("OK", "SET", m.key, "v")
	for range 400 {
		m.step()
	}
	m.write(100_000, "end")
	m.want(len(m.v), "SETRANGE", m.key, 100_000, "end")
	m.want(0, "SETBIT {s}sparse 67108863 1")
	m.want(1, "BITCOUNT {s}sparse")
	m.want(1, "DEL {s}sparse")
	return m
}

// TestStringsInPages compares large strings with a model on all engines. The directory then becomes that of a member.
func TestStringsInPages(t *testing.T) {
	for _, name := range []string{"memory", "bitcask", "lsm"} {
		dir := t.TempDir()
		n := startOn(t, dir, "--engine", name)
		m := editAtRandom(t, n)
		member := []string{"--cluster", "--n", "1", "--r", "1", "--w", "1"}
		for _, flags := range [][]string{nil, member, member} {
			if name == "memory" {
				break
			}
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}
			n = startOn(t, dir, append(flags, "--engine", name)...)
			m.plainClient = dialPlain(t, n)
			m.await("the string is there", func() bool { return m.do("EXISTS", m.key) == 1 })
			m.want(string(m.v), "GET", m.key)
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestStringsInPagesOfACluster(t *testing.T) {
	nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
	awaitFormats(t, nodes)
	m := editAtRandom(t, nodes[0])
	m.want(0, "SETBIT {s}sparse 4294967295 1")
	for _, n := range nodes {
		m.plainClient = dialPlain(t, n)
		m.want(string(m.v), "GET", m.key)
		m.want(512<<20, "STRLEN {s}sparse")
		m.want([]any{1}, "BITFIELD {s}sparse GET u16 4294967280")
	}

	// A back-up has strings that are too large for one command.
	value := make([]byte, 20<<20)
	copy(value[5<<20:], "middle")
	source := func(visit func(*rdb.Key) error) error {
		return visit(&rdb.Key{Name: []byte("restored"), Value: rdb.Value{Type: rdb.String, Items: [][]byte{value}}})
	}
	server, err := transfer.Connect(t.Context(), &redis.Options{Addr: nodes[0].Addr()})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	for _, store := range []func(context.Context, *transfer.Server, *transfer.Report, transfer.Source) error{transfer.Load, transfer.Merge} {
		m.do("DEL", "restored")
		if err := store(t.Context(), server, transfer.NewReport(t.Output(), io.Discard), source); err != nil {
			t.Fatal(err)
		}
		m.want(len(value), "STRLEN restored")
		m.want("middle", "GETRANGE restored", 5<<20, 5<<20+5)
	}
}
