package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// shownState is a part of what "rldb status --json" prints.
type shownState struct {
	Verdict string
	Keys    *int
	Members []struct{ Address, Health string }
	Ranges  []struct{ Owners []string }
	Change  *struct{ Percent int }
}

func (s shownState) health(n *clusterNode) string {
	for _, m := range s.Members {
		if m.Address == n.addr() {
			return m.Health
		}
	}
	return ""
}

// statusWatch is a running "rldb status --watch --json".
type statusWatch struct {
	t    *testing.T
	out  *logBuffer
	seen int // lines
}

func watchStatus(t *testing.T, at *clusterNode) *statusWatch {
	w := &statusWatch{t: t, out: &logBuffer{}}
	cmd := exec.Command(nodeBinary(t, true), "status", at.addr(), "--watch", "--json")
	cmd.Env, cmd.Stdout, cmd.Stderr = childEnv(), w.out, os.Stderr
	must(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	return w
}

// await waits for a state after the one that it has found last.
func (w *statusWatch) await(condition string, holds func(shownState) bool) {
	w.t.Helper()
	eventually(w.t, agreeTimeout, "rldb status shows "+condition, func() error {
		lines := strings.Split(w.out.String(), "\n")
		for w.seen < len(lines)-1 {
			var s shownState
			must(w.t, json.Unmarshal([]byte(lines[w.seen]), &s))
			w.seen++
			if holds(s) {
				return nil
			}
		}
		return fmt.Errorf("it shows %.3000s", lines[max(w.seen-1, 0)])
	})
}

// awaitDown ends a node, and checks how soon it shows as down.
func (w *statusWatch) awaitDown(n *clusterNode, end func()) {
	w.t.Helper()
	limit := 30 * time.Second
	if soak() {
		limit = 2 * time.Second
	}
	w.seen = strings.Count(w.out.String(), "\n")
	began := time.Now()
	end()
	w.await("a member as down", func(s shownState) bool { return s.health(n) == "down" && s.Verdict != "healthy" })
	took := time.Since(began)
	w.t.Logf("%s shows as down after %v", n.name, took)
	if took > limit {
		w.t.Errorf("that is more than %v", limit)
	}
}

// runRldb runs rldb, and returns an error unless it exits with a code and its output matches all patterns. Members get
// more time than usual to answer, because the machine may be busy.
func runRldb(t *testing.T, line string, code int, patterns ...string) error {
	out, errs, got := runBinary(t, append(strings.Fields(line), "--member-timeout", "20s")...)
	lacks := func(pattern string) bool { return !regexp.MustCompile(pattern).MatchString(out + errs) }
	if got != code || slices.ContainsFunc(patterns, lacks) {
		return fmt.Errorf("rldb %s exits with %d, want %d and %q. It prints\n%s%s", line, got, code, patterns, out, errs)
	}
	return nil
}

func waitRldb(t *testing.T, line string, code int, patterns ...string) {
	t.Helper()
	eventually(t, agreeTimeout, "rldb "+line+" has the expected result", func() error { return runRldb(t, line, code, patterns...) })
}

// TestStatusOfCluster also covers "rldb top", to save a cluster.
func TestStatusOfCluster(t *testing.T) {
	t.Parallel()
	// On a busy machine the slow logs would fill up, and hide the entry that the test looks for.
	flags := []string{"--forward", "all", "--zone", "east", "--slowlog-log-slower-than", "-1"}
	c := startCluster(t, 3, clusterOptions{longTimeout: !soak(), flags: flags})
	a, b, last := c.nodes[0], c.nodes[1], c.nodes[2]
	for i := range 30 {
		a.doUntilOK("SET", fmt.Sprint("key", i), "v")
	}
	a.doUntilOK("HSET", "big\x1b[2J", "field", strings.Repeat("v", 50_000))
	for _, mode := range []string{"all", "yes", "no"} {
		for _, n := range c.nodes {
			n.mustDo("CONFIG", "SET", "forward", mode)
		}
		waitRldb(t, "status "+a.addr(), 0, "healthy: 3 of 3 members up, 31 keys", b.addr()+` +\w{8} +east +\S+ +up +yes +yes +\d+ `)
		waitRldb(t, "top --big "+a.addr(), 0, `all keys of database 0\nSIZE.*\n\d+\.\d kB +hash +"big\\x1b\[2J"\n`)
	}
	checkHotAndSlow(t, c)

	w := watchStatus(t, a)
	w.await("three owners", func(s shownState) bool { return s.Verdict == "healthy" && len(s.Ranges[0].Owners) == 3 })
	if soak() {
		w.awaitDown(a, a.pause)
		a.resume()
		w.await("that all is well again", func(s shownState) bool { return s.Verdict == "healthy" })
	}
	w.awaitDown(a, a.kill)
	waitRldb(t, "status "+b.addr(), 1, "degraded: 2 of 3 members up, 31 keys", a.addr()+` +\w{8} +east +\? +down `, "refused")
	waitRldb(t, "top --slow "+b.addr(), 1, a.addr()+": it is down")
	must(t, runRldb(t, "status "+a.addr(), 4, "refused"))
	last.kill()
	waitRldb(t, "status "+b.addr(), 3, "failing", "commands fail on 16384 slots")
}

func checkHotAndSlow(t *testing.T, c *testCluster) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for tick := time.Tick(5 * time.Millisecond); ; {
			select {
			case <-stop:
				return
			case <-tick:
				c.nodes[1].do("MGET", "{k}hot", "{k}hot", "{k}warm")
			}
		}
	}()
	c.nodes[2].mustDo("CONFIG", "SET", "slowlog-log-slower-than", "0")
	c.nodes[2].mustDo("ECHO", "slow\r")
	c.nodes[2].mustDo("CONFIG", "SET", "slowlog-log-slower-than", "-1")
	// The rights are those in docs/status.md.
	c.nodes[0].doUntilOK(strings.Fields("ACL SETUSER top on >pass +info +cluster|nodes +cluster|ring +cluster|rebalance " +
		"+command +monitor +slowlog|get +scan +select +type +memory|usage %R~*")...)
	waitRldb(t, "top --sample 200ms --count 100 "+c.nodes[0].addr()+" --masteruser top --masterauth pass", 0, " hash ",
		`KEY\n\S+ +0 +\{k\}hot\n\S+ +0 +\{k\}warm\n\n`, c.nodes[2].addr()+`.* ECHO "slow\\x0d"`)
	close(stop)
	<-stopped
}

func TestStatusOfOneNode(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	ca, tlsPort := newAuthority(t), freePort(t)
	ca.issue(t, "node")
	n := startNode(t, nodeOptions{noRace: true, engine: "memory", requirepass: "pass", tlsPort: tlsPort,
		tlsCert: ca.path("node", "crt"), tlsKey: ca.path("node", "key"), tlsCA: ca.path("ca", "crt"), tlsClients: "yes"})
	cli := []string{"-p", n.port(), "-a", "pass", "--no-auth-warning"}
	runCommand(t, "redis-cli", append(cli, "EVAL", "for i = 1, 500 do redis.call('SET', i, i) end", "0")...)
	runCommand(t, "redis-cli", append(cli, "ACL", "SETUSER", "viewer", "on", ">look", "+info")...)
	at, viewer := " "+n.addr+" --requirepass pass", " "+n.addr+" --masteruser viewer --masterauth look"
	secure := " --requirepass pass --port 0 --tls-port " + strconv.Itoa(tlsPort) + " --tls-cert " + ca.path("node", "crt") +
		" --tls-key " + ca.path("node", "key") + " --tls-ca " + ca.path("ca", "crt")
	for _, tt := range []struct {
		line string
		code int
		want string
	}{
		{"status" + at, 0, `standalone node is healthy, 500 keys\n\n.*\n.* up +yes +no +500 .* 0 +- +-\n$`},
		{"status --json" + viewer, 0, `"verdict":"healthy"`},
		{"status" + secure, 0, "healthy"},
		{"top --sample 1ms" + secure, 0, "all keys of database 0"},
		{"top --big --keys 1" + at, 0, `among only \d+ keys`},
		{"top --big --db 1 --json" + at, 0, `"keys":\[\],"examined":0,"complete":true`},
		{"top --sample 1ms" + viewer, 1, `slow commands: .*NOPERM.*\n.*hot keys: .*NOPERM.*\n.*big keys: .*NOPERM`},
		{"status " + n.addr, 4, "the login is refused: NOAUTH"},
		{"status --watch " + n.addr + " --requirepass wrong", 4, "the login is refused: WRONGPASS"},
		{"member remove x" + at, 1, "is in no cluster"},
		{"status a b", 2, "too many arguments"},
		{"member add", 2, "an argument is missing"},
		{"top --count 0", 2, "--count must be"},
		{"status --nosuch", 2, "no such flag"},
	} {
		if err := runRldb(t, tt.line, tt.code, tt.want); err != nil {
			t.Error(err)
		}
	}
}

// TestStatusWithOlderMember needs to build version 0.2.0, so it runs only in the long form.
func TestStatusWithOlderMember(t *testing.T) {
	if !soak() {
		t.Skip("only with RLDB_SOAK=1")
	}
	c := startCluster(t, 3, clusterOptions{prepare: func(c *testCluster) { c.nodes[0].path = releasedBinary(t, "86c9542") }})
	old := c.nodes[0]
	for i := range 30 {
		old.mustDoRouted("SET", fmt.Sprint("key", i), "v")
	}
	for _, n := range c.nodes[:2] {
		waitRldb(t, "status "+n.addr(), 1, "3 of 3 members up, 30 keys", old.addr()+`.* up +\? +\? +\d+ `, "does not report whether it is ready")
		waitRldb(t, "top --sample 1ms "+n.addr(), 0, "all keys of database 0")
	}
	fresh := newClusterNode(t, "fresh", clusterOptions{})
	fresh.start()
	must(t, runRldb(t, fmt.Sprint("member replace ", old.addr(), " ", fresh.addr(), " ", old.addr()), 0, "is removed"))
	waitRldb(t, "status "+fresh.addr(), 0, "3 of 3 members up, 30 keys")
}
