package integration

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// clusterNode is a node of a cluster. Its addresses and its directory outlive its process.
type clusterNode struct {
	t       testing.TB
	name    string
	path    string // of the binary
	host    string // the address that it listens at, and that clients are told
	port    int
	dir     string // the data directory
	flags   []string
	netns   string     // the network namespace that it runs in; "": that of the test
	clock   *wallClock // nil: the machine's
	alone   bool       // it is no member of a cluster
	process *process   // nil: it does not run
}

// newClusterNode makes a node that does not run yet.
func newClusterNode(t testing.TB, name string, o clusterOptions) *clusterNode {
	t.Helper()
	skipIfRedis(t)
	n := &clusterNode{
		t: t, name: name, host: "127.0.0.1", port: freePort(t),
		dir: filepath.Join(t.TempDir(), name), flags: o.args(),
	}
	if o.ownClocks {
		n.path, n.clock = clockBinaryPath(t), newWallClock(t)
	} else {
		n.path = nodeBinary(t, !o.race)
	}
	return n
}

func (n *clusterNode) addr() string       { return n.addrAbove(0) }
func (n *clusterNode) peerAddr() string   { return n.addrAbove(10000) }
func (n *clusterNode) gossipAddr() string { return n.addrAbove(20000) }

func (n *clusterNode) addrAbove(distance int) string {
	return net.JoinHostPort(n.host, strconv.Itoa(n.port+distance))
}

// start starts the node and waits until it answers.
func (n *clusterNode) start() {
	n.t.Helper()
	startNodes(n)
}

// startNodes starts nodes at the same time, and waits until all answer.
func startNodes(nodes ...*clusterNode) {
	for _, n := range nodes {
		n.t.Helper()
		n.launch()
	}
	for _, n := range nodes {
		n.waitReady()
	}
}

// launch starts the process and does not wait for it.
func (n *clusterNode) launch() {
	n.t.Helper()
	args := []string{"--bind", n.host, "--port", strconv.Itoa(n.port), "--dir", n.dir, "--protected-mode", "no"}
	if !n.alone {
		args = append(args, "--cluster")
	}
	args = append(args, n.flags...)
	cmd := exec.Command(n.path, args...)
	if n.netns != "" {
		cmd = exec.Command("ip", append([]string{"netns", "exec", n.netns, n.path}, args...)...)
	}
	cmd.Dir, cmd.Env = filepath.Dir(n.dir), childEnv()
	if n.clock != nil {
		cmd.Env = append(cmd.Env, n.clock.env())
	}
	n.process = startProcess(n.t, n.name, n.addr(), cmd)
}

func (n *clusterNode) waitReady() {
	n.t.Helper()
	if err := n.process.waitReady(); err != nil {
		n.t.Fatalf("%s did not become ready: %v\n%s", n.name, err, n.process.log.tail(40))
	}
}

// stop ends the node with SIGTERM.
func (n *clusterNode) stop() {
	n.t.Helper()
	n.process.stop(n.t)
	n.process = nil
}

// kill ends the node with SIGKILL.
func (n *clusterNode) kill() {
	n.t.Helper()
	n.process.kill()
	n.process.checkExit(n.t, nil)
	n.process = nil
}

// pause stops the node's threads until resume. Where /proc shows them, it waits until all have stopped.
func (n *clusterNode) pause() {
	n.process.signal(n.t, syscall.SIGSTOP)
	eventually(n.t, agreeTimeout, n.name+" stops", func() error {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", n.process.cmd.Process.Pid))
		for _, path := range threads {
			if stat, _ := os.ReadFile(path); runningThread.Match(stat) {
				return fmt.Errorf("%s has %.40q", path, stat)
			}
		}
		return nil
	})
}

var runningThread = regexp.MustCompile(`\) [RS] `)

func (n *clusterNode) resume() { n.process.signal(n.t, syscall.SIGCONT) }

// do sends a command to this node only.
func (n *clusterNode) do(args ...string) (frame, error) {
	c, err := dial(n.addr())
	if err != nil {
		return frame{}, err
	}
	defer c.Close()
	c.timeout = agreeTimeout // CLUSTER JOIN takes long on a busy machine
	return c.do(args...)
}

// mustDo is do for a command that must not fail.
func (n *clusterNode) mustDo(args ...string) frame {
	n.t.Helper()
	f, err := n.do(args...)
	if err != nil || f.isError() {
		n.t.Fatalf("%s: the reply to %q is %.300q, error %v", n.name, args, f.raw, err)
	}
	return f
}

// doUntilOK repeats a command until it succeeds.
func (n *clusterNode) doUntilOK(args ...string) (f frame) {
	n.t.Helper()
	eventually(n.t, agreeTimeout, fmt.Sprintf("%s executes %.200q", n.name, args), func() (err error) {
		f, err = n.do(args...)
		if err == nil && f.isError() {
			err = fmt.Errorf("the reply is %.300q", f.raw)
		}
		return err
	})
	return f
}

// firstAnswer repeats a command until the reply is not one with which a node refuses to answer, and returns how often
// it refused.
func (n *clusterNode) firstAnswer(args ...string) (f frame, refused int, err error) {
	err = waitUntil(agreeTimeout, func() (err error) {
		f, err = n.do(args...)
		if err != nil {
			return err // it is starting
		}
		if refuses(f) {
			refused++
			return fmt.Errorf("the reply is %q", f.raw)
		}
		return nil
	})
	return f, refused, err
}

// refuses reports whether a node says that it cannot answer, or that another one should.
func refuses(f frame) bool {
	return slices.Contains([]string{clusterDown, noQuorum, "MOVED"}, f.errorCode())
}

// doRoutedOnce sends a command to a node, and follows redirects as cluster clients do.
func doRoutedOnce(addr string, args ...string) (f frame, err error) {
	for range 5 {
		c, err := dial(addr)
		if err != nil {
			return f, err
		}
		f, err = c.do(args...)
		c.Close()
		if err != nil {
			return f, err
		}
		addr = f.movedTo()
		if addr == "" {
			return f, nil
		}
	}
	return f, fmt.Errorf("%q is redirected again and again: %q", args, f.raw)
}

// doRouted is doRoutedOnce, again and again until the reply is not CLUSTERDOWN.
func (n *clusterNode) doRouted(args ...string) (f frame, err error) {
	err = waitUntil(agreeTimeout, func() (err error) {
		f, err = doRoutedOnce(n.addr(), args...)
		if err == nil && f.errorCode() == clusterDown {
			err = fmt.Errorf("the reply to %q is %q", args, f.raw)
		}
		return err
	})
	return f, err
}

// mustDoRouted is doRouted for a command that must not fail.
func (n *clusterNode) mustDoRouted(args ...string) frame {
	n.t.Helper()
	f, err := n.doRouted(args...)
	if err != nil || f.isError() {
		n.t.Fatalf("through %s, the reply to %q is %.300q, error %v", n.name, args, f.raw, err)
	}
	return f
}

// join makes the node join a cluster: words are the arguments of CLUSTER. It tries again if a reply comes too late,
// since a node that has joined already answers OK.
func (n *clusterNode) join(words ...string) {
	n.t.Helper()
	n.doUntilOK(append([]string{"CLUSTER"}, words...)...)
}

func (n *clusterNode) id() string { return n.mustDo("CLUSTER", "MYID").str() }

// clusterInfo returns the fields of CLUSTER INFO.
func (n *clusterNode) clusterInfo() (map[string]string, error) {
	f, err := n.do("CLUSTER", "INFO")
	if err == nil && f.isError() {
		err = fmt.Errorf("%s: the reply to CLUSTER INFO is %.200q", n.name, f.raw)
	}
	info := map[string]string{}
	for line := range strings.Lines(f.str()) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			info[name] = value
		}
	}
	return info, err
}

// infoField returns a field of CLUSTER INFO.
func (n *clusterNode) infoField(name string) string {
	n.t.Helper()
	info, err := n.clusterInfo()
	must(n.t, err)
	return info[name]
}

// memberLines is CLUSTER NODES without the times of pings, which change all the time.
func (n *clusterNode) memberLines() string {
	n.t.Helper()
	var out strings.Builder
	for line := range strings.Lines(n.mustDo("CLUSTER", "NODES").str()) {
		f := strings.Fields(line)
		if len(f) < 8 {
			n.t.Fatalf("%s: CLUSTER NODES has the line %q, want at least 8 fields", n.name, line)
		}
		fmt.Fprintln(&out, f[0], f[1], f[2], f[7:])
	}
	return out.String()
}

// slotRange is an entry of CLUSTER SLOTS.
type slotRange struct {
	from, to int
	addr, id string // of the primary
}

// slotRanges returns the node's CLUSTER SLOTS, sorted.
func (n *clusterNode) slotRanges() ([]slotRange, error) {
	f, err := n.do("CLUSTER", "SLOTS")
	if err != nil || f.isError() {
		return nil, fmt.Errorf("the reply to CLUSTER SLOTS is %.200q, error %w", f.raw, err)
	}
	var all []slotRange
	for _, e := range f.elems {
		from, _ := strconv.Atoi(e.elems[0].str())
		to, _ := strconv.Atoi(e.elems[1].str())
		primary := e.elems[2].elems
		all = append(all, slotRange{from, to, net.JoinHostPort(primary[0].str(), primary[1].str()), primary[2].str()})
	}
	slices.SortFunc(all, func(a, b slotRange) int { return a.from - b.from })
	return all, nil
}

// slotMap returns the node's slot map as text, to compare it, and the number of slots that each address serves. It is
// an error if no node serves a slot.
func (n *clusterNode) slotMap() (text string, served map[string]int, err error) {
	ranges, err := n.slotRanges()
	if err != nil {
		return "", nil, err
	}
	served = map[string]int{}
	total := 0
	var lines strings.Builder
	for _, r := range ranges {
		fmt.Fprintf(&lines, "%d-%d %s %s\n", r.from, r.to, r.id, r.addr)
		served[r.addr] += r.to - r.from + 1
		total += r.to - r.from + 1
	}
	text = lines.String()
	if total != 16384 {
		err = fmt.Errorf("%s: %d slots are served, want 16384: %.200s", n.name, total, text)
	}
	return text, served, err
}

func (n *clusterNode) keySlot(key string) int {
	n.t.Helper()
	slot, err := strconv.Atoi(n.mustDo("CLUSTER", "KEYSLOT", key).str())
	must(n.t, err)
	return slot
}

// primaryAddr returns the address to which the node sends clients for a key.
func (n *clusterNode) primaryAddr(key string) string {
	n.t.Helper()
	ranges, err := n.slotRanges()
	must(n.t, err)
	slot := n.keySlot(key)
	i := slices.IndexFunc(ranges, func(r slotRange) bool { return r.from <= slot && slot <= r.to })
	if i < 0 {
		n.t.Fatalf("%s: no node serves slot %d of %s", n.name, slot, key)
	}
	return ranges[i].addr
}

// redirected matches what redis-cli -c prints when it follows a redirect.
var redirected = regexp.MustCompile(`(?m)^-> Redirected to slot .*\n`)

// runCLI runs redis-cli -c at the node with commands, one a line, and returns the replies that it prints.
func (n *clusterNode) runCLI(commands string) (string, error) {
	out, errs, err := runTool(n.t, []byte(commands), "redis-cli", "-c", "-h", n.host, "-p", strconv.Itoa(n.port))
	if err != nil || errs != "" {
		return "", fmt.Errorf("redis-cli -c at %s: %w\n%s%s", n.name, err, out, errs)
	}
	return redirected.ReplaceAllString(out, ""), nil
}

// mustRunCLI is runCLI, and ends the test on an error.
func (n *clusterNode) mustRunCLI(commands string) string {
	n.t.Helper()
	out, err := n.runCLI(commands)
	must(n.t, err)
	return out
}

// waitPrinted repeats commands with runCLI until it prints what is wanted: nodes that have only just agreed may
// answer CLUSTERDOWN for a moment.
func (n *clusterNode) waitPrinted(commands, want string) {
	n.t.Helper()
	condition := fmt.Sprintf("redis-cli -c at %s prints %.200q for %.200q", n.name, want, commands)
	eventually(n.t, agreeTimeout, condition, func() error {
		out, err := n.runCLI(commands)
		if err == nil && out != want {
			err = fmt.Errorf("it prints %.500q", out)
		}
		return err
	})
}
