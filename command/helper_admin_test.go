package command

import (
	"bufio"
	"errors"
	"io"
	"log/slog"
	"net"
	"path"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// adminNode is a complete node with a port of its own.
type adminNode struct {
	t        testing.TB
	srv      *Server
	store    *replica.Store
	config   *adminConfig
	addr     string
	shutdown chan struct{} // closed by SHUTDOWN
}

func startAdminNode(t testing.TB, change ...func(*Settings)) *adminNode {
	t.Helper()
	return startAdminNodeIn(t, nil, change...)
}

// startAdminNodeIn starts a node, which is a member of cluster if that is not nil.
func startAdminNodeIn(t testing.TB, cluster Cluster, change ...func(*Settings)) *adminNode {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	n := &adminNode{t: t, shutdown: make(chan struct{}, 1)}
	n.store = openTestStore(testEngine())
	set := Settings{MaxBulk: 512 << 20, MaxQuery: 1 << 30, SlowlogThan: -1, SlowlogMax: 128, RedisVersion: "7.2.4", ScriptTime: 5 * time.Second}
	for _, f := range change {
		f(&set)
	}
	n.config = &adminConfig{values: [][2]string{{"maxclients", "10000"}, {"maxmemory", "0"}, {"port", "7777"}}}
	options, end := coordinate(Options{Store: n.store, Config: n.config, Settings: set, Engine: "memory", Version: "0.0.1",
		Port: func() int { return 7777 }, File: "/etc/rldb.json", Log: log, Cluster: cluster,
		Shutdown: func() { n.shutdown <- struct{}{} }})
	n.srv = New(options)
	front, err := resp.New(adminHandler{n.srv}, resp.Options{Loops: 1, Limits: resp.DefaultLimits(), Log: log})
	if err != nil {
		t.Fatal(err)
	}
	n.srv.Attach(front)
	at, err := front.Listen("tcp", "127.0.0.1:0", nil)
	if err != nil {
		t.Fatal(err)
	}
	n.addr = at.String()
	t.Cleanup(func() {
		front.Close()
		n.srv.Wait()
		end()
		n.store.Close()
	})
	return n
}

// adminHandler adds two commands, so that the tests do not need HELLO and CLIENT: one switches to
// RESP3, and one sets the client's name.
type adminHandler struct{ *Server }

func (h adminHandler) NewWorker() resp.Worker { return adminWorker{h.Server.NewWorker()} }

type adminWorker struct{ resp.Worker }

func (w adminWorker) Do(s *resp.Session, args [][]byte) resp.Verdict {
	switch string(args[0]) {
	case "RESP3":
		s.SetProto(3)
	case "NAME":
		clientOf(s).name = string(args[1])
	default:
		return w.Worker.Do(s, args)
	}
	s.Writer().OK()
	return resp.Done
}

// adminConfig is a configuration with a few settings.
type adminConfig struct {
	mu     sync.Mutex // guards the fields below
	values [][2]string
}

func (c *adminConfig) Get(patterns ...string) (found [][2]string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, v := range c.values {
		for _, p := range patterns {
			if ok, _ := path.Match(p, v[0]); ok {
				found = append(found, v)
				break
			}
		}
	}
	return found
}

func (c *adminConfig) TrySet(pairs [][2]string) (bool, error) { return true, c.Set(pairs) }

func (c *adminConfig) Set(pairs [][2]string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range pairs {
		if p[0] == "broken" {
			return errors.New("CONFIG SET failed (possibly related to argument 'broken') - line\nbreak")
		}
		if strings.HasPrefix(p[0], "unknown") {
			return errors.New("no '" + p[0] + "' here")
		}
		c.values = append(c.values, p)
	}
	return nil
}

func (c *adminConfig) Rewrite() error {
	return errors.New("The server is running without a config file")
}

// adminClient is a connection to an adminNode.
type adminClient struct {
	t testing.TB
	c net.Conn
	r *bufio.Reader
}

func (n *adminNode) dial(proto int) *adminClient {
	n.t.Helper()
	c, err := net.Dial("tcp", n.addr)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(5 * time.Minute))
	selectSlot(n.t, c)
	x := &adminClient{n.t, c, bufio.NewReader(c)}
	if proto == 3 {
		x.do("RESP3")
	}
	return x
}

// do sends a command and returns the bytes of the reply.
func (x *adminClient) do(words ...string) string {
	x.t.Helper()
	x.send(words...)
	reply, err := x.read()
	if err != nil {
		x.t.Fatalf("%q: %v", words, err)
	}
	return reply
}

func (x *adminClient) send(words ...string) {
	x.t.Helper()
	b := []byte("*" + strconv.Itoa(len(words)) + "\r\n")
	for _, w := range words {
		b = append(b, "$"+strconv.Itoa(len(w))+"\r\n"+w+"\r\n"...)
	}
	if _, err := x.c.Write(b); err != nil {
		x.t.Fatal(err)
	}
}

// read reads one reply.
func (x *adminClient) read() (string, error) {
	line, err := x.r.ReadString('\n')
	if err != nil {
		return line, err
	}
	n, numErr := strconv.Atoi(strings.TrimSpace(line[1:]))
	switch line[0] {
	case '$', '=':
		if numErr != nil || n < 0 {
			return line, numErr
		}
		body := make([]byte, n+2)
		_, err := io.ReadFull(x.r, body)
		return line + string(body), err
	case '%':
		n *= 2
	case '*', '~', '>':
	default:
		return line, nil
	}
	for range n {
		part, err := x.read()
		line += part
		if err != nil {
			return line, err
		}
	}
	return line, nil
}

// text returns the content of a bulk or verbatim reply.
func (x *adminClient) text(words ...string) string {
	x.t.Helper()
	reply := x.do(words...)
	_, body, ok := strings.Cut(reply, "\r\n")
	if !ok || reply[0] != '$' && reply[0] != '=' {
		x.t.Fatalf("%q: %q is not a text", words, reply)
	}
	return strings.TrimPrefix(strings.TrimSuffix(body, "\r\n"), "txt:")
}

// flatReply returns the values of a reply without lengths, for tests that do not compare bytes.
func flatReply(reply string) []string {
	var out []string
	for line := range strings.SplitSeq(strings.TrimSuffix(reply, "\r\n"), "\r\n") {
		if line != "" && !strings.ContainsRune("$*%~>=", rune(line[0])) {
			out = append(out, strings.TrimPrefix(line, "+"))
		}
	}
	return out
}

// adminCase is a command and its reply. three is the reply in RESP3 if it differs.
type adminCase struct{ cmd, two, three string }

// runAdminCases sends commands and compares the bytes of the replies. Words are separated by
// spaces, and ” is an empty word.
func runAdminCases(t *testing.T, cases []adminCase, change ...func(*Settings)) {
	t.Helper()
	for _, proto := range []int{2, 3} {
		c := startAdminNode(t, change...).dial(proto)
		for _, tc := range cases {
			want := tc.two
			if proto == 3 && tc.three != "" {
				want = tc.three
			}
			if got := c.do(adminWords(tc.cmd)...); got != want {
				t.Errorf("RESP%d %s\n got %q\nwant %q", proto, tc.cmd, got, want)
			}
		}
	}
}

func adminWords(line string) []string {
	words := strings.Split(line, " ")
	for i := range words {
		if words[i] == "''" {
			words[i] = ""
		}
	}
	return words
}
