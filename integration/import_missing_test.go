package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The tests in this file check that rldb import ends with 0 only if all keys have arrived.

// runningImport is an import that follows a Redis.
type runningImport struct {
	t   *testing.T
	cmd *exec.Cmd
	out logBuffer
}

// startImport starts an import, and waits until it has caught up.
func startImport(t *testing.T, from, to string) *runningImport {
	t.Helper()
	r := &runningImport{t: t}
	r.cmd = exec.CommandContext(t.Context(), nodeBinary(t, false), "import", urlOf(from), "--merge", "--to", urlOf(to))
	r.cmd.Env, r.cmd.Stdout, r.cmd.Stderr = childEnv(), &r.out, &r.out
	must(t, r.cmd.Start())
	t.Cleanup(func() { _ = r.cmd.Wait() }) // the context has ended it
	eventually(t, agreeTimeout, "the import catches up", func() error {
		if !strings.Contains(r.out.String(), "caught up") {
			return fmt.Errorf("it has said %.2000s", r.out.String())
		}
		return nil
	})
	return r
}

// end presses Control-C, and checks the exit code and a part of the output. The import may have been paused.
func (r *runningImport) end(wantCode int, want string) {
	r.t.Helper()
	_ = r.cmd.Process.Signal(syscall.SIGINT) // it may have ended
	_ = r.cmd.Process.Signal(syscall.SIGCONT)
	_ = r.cmd.Wait()
	if code := r.cmd.ProcessState.ExitCode(); code != wantCode || !strings.Contains(r.out.String(), want) {
		r.t.Errorf("the import ends with %d, want %d and %q:\n%.3000s", code, wantCode, want, r.out.String())
	}
}

// waitReply waits until the reply to a command contains a text.
func waitReply(t *testing.T, c *conn, want string, args ...string) {
	t.Helper()
	eventually(t, agreeTimeout, fmt.Sprintf("%q says %s", args, want), func() error {
		if f := c.mustDo(t, args...); !strings.Contains(string(f.raw), want) {
			return fmt.Errorf("it says %.2000s", f.raw)
		}
		return nil
	})
}

func TestImportFromAReplicaWithoutPrimary(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	flags := []string{"--repl-diskless-sync", "no"}
	primary := startRedis(t, nodeOptions{flags: flags})
	replica := startRedis(t, nodeOptions{flags: append(flags, "--replicaof", "127.0.0.1", primary.port())})
	node := startNode(t, nodeOptions{noRace: true})
	from, between := mustDial(t, primary.addr), mustDial(t, replica.addr)
	waitReply(t, between, "connected", "ROLE")
	running := startImport(t, replica.addr, node.addr)

	// The import falls behind. It must copy the counter again after RENAME, and leave out the INCRs before that copy.
	must(t, running.cmd.Process.Signal(syscall.SIGSTOP))
	writes := []string{"SET old 0", "RENAME old counter"}
	for i := range 10_000 {
		writes = append(writes, fmt.Sprint("SET k", i, " v"), "INCR counter")
	}
	sendAll(t, from, writes)
	waitReply(t, between, "10000", "GET", "counter")
	primary.stop(t)
	waitReply(t, between, ":-1", "ROLE")

	running.end(1, "has lost its primary")
	to := mustDial(t, node.addr)
	says(t, to, ":10001$", "DBSIZE")
	says(t, to, "$5 10000$", "GET", "counter")
}

func TestImportWhileASlotMoves(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	const slot = "12182" // of the key foo
	var servers [2]*process
	var conns [2]*conn
	for i := range servers {
		servers[i] = startRedis(t, nodeOptions{flags: []string{"--cluster-enabled", "yes", "--repl-diskless-sync", "no"}})
		conns[i] = mustDial(t, servers[i].addr)
		conns[i].mustDo(t, "CLUSTER", "ADDSLOTSRANGE", fmt.Sprint(8192*i), fmt.Sprint(8192*i+8191))
		conns[i].mustDo(t, "CLUSTER", "SET-CONFIG-EPOCH", fmt.Sprint(i+1))
	}
	gains, loses := conns[0], conns[1]
	gains.mustDo(t, "CLUSTER", "MEET", "127.0.0.1", servers[1].port())
	for _, c := range conns {
		waitReply(t, c, "cluster_state:ok", "CLUSTER", "INFO")
	}
	loses.mustDo(t, "SET", "foo", "v")
	node := startNode(t, nodeOptions{noRace: true})
	startImport(t, servers[1].addr, node.addr).end(0, "8192 of the 16384 slots")
	says(t, mustDial(t, node.addr), ":1$", "DBSIZE")

	imports := []*runningImport{startImport(t, servers[0].addr, node.addr), startImport(t, servers[1].addr, node.addr)}
	for _, running := range imports { // so they see only the result of the move
		must(t, running.cmd.Process.Signal(syscall.SIGSTOP))
	}
	newOwner := gains.mustDo(t, "CLUSTER", "MYID").str()
	gains.mustDo(t, "CLUSTER", "SETSLOT", slot, "IMPORTING", loses.mustDo(t, "CLUSTER", "MYID").str())
	loses.mustDo(t, "CLUSTER", "SETSLOT", slot, "MIGRATING", newOwner)
	loses.mustDo(t, "MIGRATE", "127.0.0.1", servers[0].port(), "foo", "0", "60000")
	t.Run("an import does not begin meanwhile", func(t *testing.T) {
		if _, out, code := runBinary(t, "import", urlOf(servers[1].addr), "--merge", "--to", node.addr); code != 2 || !strings.Contains(out, "moves slot "+slot) {
			t.Errorf("it ends with %d: %s", code, out)
		}
	})
	for _, c := range conns {
		c.mustDo(t, "CLUSTER", "SETSLOT", slot, "NODE", newOwner)
	}
	for _, running := range imports {
		running.end(2, "moves slot "+slot)
	}
}

// logOf returns an append-only log. Semicolons separate its commands, and spaces their words.
func logOf(commands string) (b []byte) {
	for text := range strings.SplitSeq(commands, ";") {
		b = appendCommand(b, strings.Fields(text)...)
	}
	return b
}

func TestImportOfALogLosesNoKey(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	node := startNode(t, nodeOptions{noRace: true})
	to := mustDial(t, node.addr)
	to.mustDo(t, "SET", "k", "v")
	restore := appendCommand(nil, "RESTORE-ASKING", "moved", "1000", to.mustDo(t, "DUMP", "k").str(), "ABSTTL")
	for _, test := range []struct {
		name       string
		log        []byte
		code, keys int
		output     string
	}{
		{"renewed keys", append(restore, logOf("PERSIST moved;MSETEX 3 a 1 b 2 expired 3 PXAT 1000;PERSIST a;PEXPIRE b 900000;"+
			"SET c 1 EXAT 1;PERSIST c;SET d 1;EXPIREAT d 1;PERSIST d;SET e 1;GETEX e PXAT 1;PERSIST e;INCREX f PXAT 1;PERSIST f")...), 0, 7, ""},
		{"an unknown command", logOf("HSET h f v;HPEXPIREAT h 5 FIELDS 1 f"), 1, 1, `key "h": HPEXPIREAT was left out`},
		{"an unknown option", logOf("MSETEX 1 a 1 SOON"), 1, 0, `key "a": MSETEX was left out`},
		{"a time that is no number", logOf("SET a 1;PEXPIREAT a soon"), 1, 1, `key "a": PEXPIREAT was left out`},
		{"a script with a Unix time", logOf("SET a 1;EVAL redis.call('pexpireat',KEYS[1],5) 1 a;PERSIST a"), 1, 0, `key "a": EVAL may have lost`},
		{"a damaged length", []byte(strings.Replace(string(logOf("SET a 1;SET b 22;SET c 3")), "$2\r", "$92\r", 1)), 1, 1, `key "b": SET was left out`},
		{"a damaged SELECT", logOf("SET a 1;SELECT x;SET a 2"), 2, 0, "names no database"},
	} {
		t.Run(test.name, func(t *testing.T) {
			to.mustDo(t, "FLUSHALL")
			file := filepath.Join(t.TempDir(), "log.aof")
			must(t, os.WriteFile(file, test.log, 0o600))
			if out := mustMove(t, test.code, "import", file, "--to", node.addr); !strings.Contains(out, test.output) {
				t.Errorf("%s is not in\n%s", test.output, out)
			}
			says(t, to, fmt.Sprint(":", test.keys, "$"), "DBSIZE")
		})
	}

	t.Run("one file of several", func(t *testing.T) {
		dir := t.TempDir()
		for name, text := range map[string][]byte{
			"a.manifest": []byte("file base.aof seq 1 type b\nfile incr.aof seq 1 type i\n"), "base.aof": logOf("SET a 1"), "incr.aof": logOf("SET b 1"),
		} {
			must(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
		}
		if out := mustMove(t, 1, "import", filepath.Join(dir, "incr.aof"), "--merge", "--to", node.addr); !strings.Contains(out, "base.aof belongs") {
			t.Error(out)
		}
		mustMove(t, 0, "import", dir, "--merge", "--to", node.addr)
	})
}

func TestImportIntoANodeThatEvicts(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	node := startNode(t, nodeOptions{noRace: true, maxmemory: "4mb", flags: []string{"--maxmemory-policy", "allkeys-lru"}})
	var log []byte
	for i := range 400 {
		log = appendCommand(log, "SET", fmt.Sprint(i), strings.Repeat("v", 20_000))
	}
	file := filepath.Join(t.TempDir(), "log.aof")
	must(t, os.WriteFile(file, log, 0o600))
	if out := mustMove(t, 1, "import", file, "--to", node.addr); !strings.Contains(out, "has evicted") {
		t.Error(out)
	}
}
