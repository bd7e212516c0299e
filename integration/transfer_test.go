package integration

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

func urlOf(addr string) string { return "redis://" + addr }

// mustMove runs rldb with some arguments, and returns all that it has printed.
func mustMove(t *testing.T, wantCode int, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), nodeBinary(t, false), args...)
	cmd.Env = childEnv()
	out, _ := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != wantCode {
		t.Fatalf("rldb %q ends with %d, want %d:\n%.3000s", args, code, wantCode, out)
	}
	return string(out)
}

// sendAll sends commands in pipelines. Their words are separated by spaces.
func sendAll(t *testing.T, c *conn, commands []string) {
	t.Helper()
	for some := range slices.Chunk(commands, 2000) {
		var b []byte
		for _, text := range some {
			b = appendCommand(b, strings.Fields(text)...)
		}
		replies, err := c.pipeline(b, len(some))
		must(t, err)
		if i := slices.IndexFunc(replies, func(f frame) bool { return f.isError() }); i >= 0 {
			t.Fatalf("%.100s: %s", some[i], replies[i].raw)
		}
	}
}

// sampleData returns commands that make about n keys of all types, in the databases 0 and 3, and large collections.
func sampleData(n int) (all []string) {
	for _, database := range []int{3, 0} {
		all = append(all, fmt.Sprint("SELECT ", database))
		for i := range n / 6 * (10 - 3*database) / 11 {
			all = append(all, strings.Split(strings.ReplaceAll("SET s# #;RPUSH l# a # -70000;SADD t# # 7;HSET h# f # g v;ZADD z# 1.5 a # b -inf c;"+
				"XADD x# 1-# f v", "#", strconv.Itoa(i+1)), ";")...)
			if i%5 == 0 {
				all = append(all, fmt.Sprintf("EXPIRE %c%d 100000", "slthzx"[i%6], i+1))
			}
		}
	}
	for _, x := range []struct{ name, filler string }{{"small", "v"}, {"large", strings.Repeat("compressible", 150)}} {
		for i := range 700 {
			all = append(all, strings.Split(strings.NewReplacer("#", strconv.Itoa(i+1), "@", x.name, "$", x.filler).Replace(
				"RPUSH @l #$;SADD @t #$;HSET @h # $;ZADD @z 0.# #$;XADD @x 5-# f $ g# #"), ";")...)
		}
		all = append(all, strings.Split(strings.ReplaceAll("XGROUP CREATE @x g 0;XGROUP CREATE @x idle $;XGROUP CREATECONSUMER @x g none;"+
			"XREADGROUP GROUP g ann COUNT 9 STREAMS @x >;XREADGROUP GROUP g bob COUNT 9 STREAMS @x >;XACK @x g 5-4;XDEL @x 5-12 5-600;"+
			"XTRIM @x MINID 5-3;EXPIRE @x 100000;EXPIRE @h 100000", "@", x.name), ";")...)
	}
	return append(all, "XGROUP CREATE empty g $ MKSTREAM")
}

const sampleLibrary = "#!lua name=sample\nredis.register_function('answer', function() return 42 end)"

// content returns what a server has, without the help of the tools that are tested. It leaves out times of deliveries.
func content(t testing.TB, addr string) map[string]string {
	t.Helper()
	c, all := mustDial(t, addr), map[string]string{}
	c.timeout = time.Minute
	reads := map[string][]string{"string": {"GET #"}, "list": {"LRANGE # 0 -1"}, "set": {"SMEMBERS #"}, "hash": {"HGETALL #"},
		"zset": {"ZRANGE # 0 -1 WITHSCORES"}, "stream": {"XRANGE # - +", "XINFO GROUPS #", "XPENDING # g"}}
	for _, database := range []string{"3", "0"} {
		c.mustDo(t, "SELECT", database)
		for kind, commands := range reads {
			commands = append(commands, "PEXPIRETIME #")
			for cursor := ""; cursor != "0"; {
				page := c.mustDo(t, "SCAN", cursor, "COUNT", "2000", "TYPE", kind)
				var b []byte
				for _, key := range page.elems[1].elems {
					for _, text := range commands {
						b = appendCommand(b, strings.Fields(strings.Replace(text, "#", key.str(), 1))...)
					}
				}
				replies, err := c.pipeline(b, len(commands)*len(page.elems[1].elems))
				must(t, err)
				for i, f := range replies {
					all[database+" "+page.elems[1].elems[i/len(commands)].str()+" "+commands[i%len(commands)]] = canonical(kind, f)
				}
				cursor = page.elems[0].str()
			}
		}
	}
	return all
}

func canonical(kind string, f frame) string {
	if f.isError() {
		return f.errorCode()
	}
	var items []string
	for some := range slices.Chunk(f.elems, map[string]int{"hash": 1}[kind]+1) {
		item := ""
		for _, x := range some {
			if n, err := strconv.ParseFloat(x.str(), 64); err == nil && kind == "zset" {
				item += fmt.Sprint(n)
			} else {
				item += string(x.raw)
			}
		}
		items = append(items, item)
	}
	if kind == "set" || kind == "hash" {
		slices.Sort(items)
	}
	return f.str() + strings.Join(items, " ")
}

// mustBeEqual compares two results of content. A cluster keeps expiries in its own time, so they may differ a little.
func mustBeEqual(t *testing.T, got, want map[string]string) {
	t.Helper()
	wrong := 0
	for name, value := range want {
		a, _ := strconv.ParseInt(value, 10, 64)
		b, _ := strconv.ParseInt(got[name], 10, 64)
		if near := strings.Contains(name, "PEXPIRETIME") && a > 0 && max(a-b, b-a) < 100; got[name] != value && !near {
			wrong++
			if wrong < 10 {
				t.Errorf("%s is %.200q, want %.200q", name, got[name], value)
			}
		}
	}
	if len(got) != len(want) || len(want) < 100 {
		t.Errorf("there are %d values, want %d", len(got), len(want))
	}
}

// fetchRDB returns a directory with the dump.rdb that redis-cli gets from a server, and the keys that redis-check-rdb counts.
func fetchRDB(t *testing.T, addr string) (dir string, keys int) {
	t.Helper()
	dir = t.TempDir()
	for _, args := range [][]string{{"redis-cli", "-u", urlOf(addr), "--rdb", "dump.rdb"}, {"redis-check-rdb", "dump.rdb"}} {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
		_, count, _ := strings.Cut(string(out), "[info] ")
		_, _ = fmt.Sscanf(count, "%d keys read", &keys)
	}
	return dir, keys
}

// TestFilesOfRedis moves keys between redis-server and a node, as files and as payloads.
func TestFilesOfRedis(t *testing.T) {
	t.Parallel()
	skipIfRedis(t)
	dir := t.TempDir()
	ref := startRedis(t, nodeOptions{flags: []string{"--dir", dir, "--repl-diskless-sync-delay", "0"}})
	node := startNode(t, nodeOptions{noRace: true})
	from, to, url := mustDial(t, ref.addr), mustDial(t, node.addr), urlOf(node.addr)
	sendAll(t, from, sampleData(300))
	from.mustDo(t, "FUNCTION", "LOAD", sampleLibrary)
	from.mustDo(t, "SAVE")
	file, want := filepath.Join(dir, "dump.rdb"), content(t, ref.addr)

	t.Run("import", func(t *testing.T) {
		mustMove(t, 0, "import", file, "--to", url)
		mustBeEqual(t, content(t, node.addr), want)
		says(t, to, ":42$", "FCALL", "answer", "0")
		mustMove(t, 0, "import", "--compare", file, "--to", url)
		if out := mustMove(t, 2, "import", file, "--to", url); !strings.Contains(out, "--merge") {
			t.Error(out)
		}
	})

	t.Run("redis-cli --rdb", func(t *testing.T) {
		back, _ := fetchRDB(t, node.addr)
		again := startRedis(t, nodeOptions{flags: []string{"--dir", back, "--sanitize-dump-payload", "yes"}})
		mustBeEqual(t, content(t, again.addr), want)
		says(t, mustDial(t, again.addr), ":42$", "FCALL", "answer", "0")

		plain := mustDial(t, node.addr) // without REPLCONF the length comes first
		must(t, plain.send(appendCommand(nil, "SYNC")))
		text, closed := plain.readAll(time.Minute)
		if size, rest, _ := strings.Cut(strings.TrimLeft(string(text), "\n"), "\r\n"); !closed || size != fmt.Sprint("$", len(rest)) {
			t.Errorf("SYNC sends %.20q and %d bytes", size, len(rest))
		}
		if f, err := to.do("INFO", "stats"); err != nil || !strings.Contains(string(f.raw), "sync_full:2\r") {
			t.Errorf("INFO after two transfers: %s, %v", f.raw, err)
		}
	})

	t.Run("payloads", func(t *testing.T) {
		from.mustDo(t, "CONFIG", "SET", "sanitize-dump-payload", "yes")
		for _, pair := range [][2]*conn{{to, from}, {from, to}} {
			for _, key := range strings.Fields("s1 l1 t1 h1 z1 x1 smalll smallt smallh smallz smallx largel largeh largex empty") {
				at := max(pair[0].mustDo(t, "PEXPIRETIME", key).str(), "0")
				pair[1].mustDo(t, "RESTORE", key, at, pair[0].mustDo(t, "DUMP", key).str(), "REPLACE", "ABSTTL")
			}
			pair[1].mustDo(t, "FUNCTION", "RESTORE", pair[0].mustDo(t, "FUNCTION", "DUMP").str(), "FLUSH")
			says(t, pair[1], ":42$", "FCALL", "answer", "0")
		}
		mustBeEqual(t, content(t, node.addr), want)
		mustBeEqual(t, content(t, ref.addr), want)
	})

	t.Run("a back-up through a pipe", func(t *testing.T) {
		other := startNode(t, nodeOptions{noRace: true, requirepass: "secret"})
		pipe := exec.CommandContext(t.Context(), "sh", "-c", `"$0" backup - --from "$1" | "$0" restore - --to "$2"`, nodeBinary(t, false), url, other.addr)
		pipe.Env = append(childEnv(), "RLDB_REQUIREPASS=secret")
		if out, err := pipe.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		mustMove(t, 0, "import", file, "--compare", "--to", "redis://:secret@"+other.addr)
	})

	t.Run("differences", func(t *testing.T) {
		sendAll(t, to, []string{"DEL s1", "SET l1 x", "HSET h1 f x", "EXPIRE z2 99", "SET extra x"})
		out := mustMove(t, 1, "import", urlOf(ref.addr), "--compare", "--to", url)
		for _, line := range []string{`"s1": it is missing`, `"l1": its type is list, but string`, `"h1": its value differs`,
			`"z2": it expires never, but at`, `"extra": only rldb has it`, "differences: 5"} {
			if !strings.Contains(out, line) {
				t.Errorf("%s is not in\n%s", line, out)
			}
		}
	})

	t.Run("damage", func(t *testing.T) {
		to.mustDo(t, "FLUSHALL")
		b, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(file, b[:len(b)-100], 0o600))
		if out := mustMove(t, 2, "import", file, "--to", url); !strings.Contains(out, "ends too early") {
			t.Error(out)
		}
		pipe := exec.CommandContext(t.Context(), nodeBinary(t, false), "import", "-", "--to", url)
		pipe.Env, pipe.Stdin = childEnv(), bytes.NewReader(b[:len(b)-100])
		if out, err := pipe.CombinedOutput(); err == nil {
			t.Errorf("through a pipe: %s", out)
		}
		says(t, to, ":0$", "DBSIZE")
	})

	t.Run("no password is shown", func(t *testing.T) {
		for _, source := range []string{"redis://:/s3cret@" + ref.addr, "redis://:?s3cret@" + ref.addr, ":s3cret@" + ref.addr} {
			if out := mustMove(t, 2, "import", source, "--to", url); strings.Contains(out, "s3cret") {
				t.Error(out)
			}
		}
	})

	t.Run("append-only log", func(t *testing.T) {
		sendAll(t, from, []string{"CONFIG SET appendonly yes appendfsync always aof-timestamp-enabled yes"})
		eventually(t, agreeTimeout, "the log is written", func() error {
			if info := from.mustDo(t, "INFO", "persistence").str(); !strings.Contains(info, "aof_rewrite_in_progress:0") {
				return fmt.Errorf("%.300s", info)
			}
			return nil
		})
		sendAll(t, from, []string{"MULTI", "RENAME l2 renamed", "SUNIONSTORE union t1 t2", "SET brief 1 PX 50", "INCR brief", "PERSIST brief",
			"EXEC", "XADD x1 MAXLEN ~ 9 LIMIT 9 7-7 f v", "MOVE h2 3", "SELECT 3", "SET late v EX 5000", "SELECT 0"})
		want := content(t, ref.addr)
		logs, _ := filepath.Glob(filepath.Join(dir, "appendonlydir", "*.incr.aof"))
		f, err := os.OpenFile(logs[len(logs)-1], os.O_APPEND|os.O_WRONLY, 0)
		must(t, err)
		_, err = f.Write(append(appendCommand(appendCommand(nil, "MULTI"), "DEL", "s1"), "*2\r\n$3"...))
		must(t, err)
		must(t, f.Close())
		if out := mustMove(t, 0, "import", filepath.Dir(logs[0]), "--to", url); !strings.Contains(out, "which is left out") {
			t.Error(out)
		}
		mustBeEqual(t, content(t, node.addr), want)
	})

	t.Run("a node names the command", func(t *testing.T) {
		if log := startMustFail(t, nodeOptions{noRace: true, dir: dir, engine: "bitcask"}); !strings.Contains(log, "rldb import "+file) {
			t.Error(log)
		}
	})
}

// writeLoad sends commands that a function makes, in pipelines, until the returned function is called.
func writeLoad(t *testing.T, addr string, next func(i int) []string, acked func(i int)) (stop func()) {
	c := mustDial(t, addr)
	c.timeout = time.Minute
	var over atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for i := 0; !over.Load(); i++ {
			var b []byte
			commands := next(i)
			for _, text := range commands {
				b = appendCommand(b, strings.Fields(text)...)
			}
			replies, err := c.pipeline(b, len(commands))
			if err != nil {
				t.Error(err)
				return
			}
			if !slices.ContainsFunc(replies, func(f frame) bool { return f.isError() }) {
				acked(i)
			}
			<-tick.C
		}
	})
	stop = func() {
		over.Store(true)
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// mixedWrites returns writes of all types. Some use several slots, and some renew keys that are about to expire.
func mixedWrites(i int) (all []string) {
	kinds := strings.Split("INCR s#;SET s# 5 EX 90000;RPUSH l# @;LPOP l#;LMOVE l# l% LEFT RIGHT;SADD t# @;SPOP t#;SUNIONSTORE t# t# t%;"+
		"HINCRBY h# n 3;HDEL h# f;ZINCRBY z# 0.1 a;ZPOPMIN z#;XADD x# * f @;DEL s# h%;MSET s# 1 s% 2;RENAME z# z%;COPY h# h% DB 3 REPLACE;"+
		"RPUSH largel @;XREADGROUP GROUP g ann COUNT 1 STREAMS smallx >;EXPIRE t# 90000;PERSIST t#;ZUNIONSTORE z# 2 z# z%", ";")
	all = []string{fmt.Sprint("SELECT ", 3*(i%4/3)), "INCR session", "PEXPIRE session 300"}
	for range 20 {
		n := func() string { return strconv.Itoa(rand.IntN(50) + 1) }
		all = append(all, strings.NewReplacer("#", n(), "%", n(), "@", strconv.Itoa(i)).Replace(kinds[rand.IntN(len(kinds))]))
	}
	return all
}

// TestMoveAndBackUp moves a running Redis to three nodes as docs/migration.md says. It backs these up under load, and restores
// the back-up into five.
func TestMoveAndBackUp(t *testing.T) {
	t.Parallel()
	skipIfRedis(t)
	keys := 6000
	if soak() {
		keys = 1_000_000
	}
	ref := startRedis(t, nodeOptions{flags: []string{"--repl-diskless-sync-delay", "0", "--repl-backlog-size", "64mb"}})
	from := mustDial(t, ref.addr)
	sendAll(t, from, sampleData(keys))
	from.mustDo(t, "FUNCTION", "LOAD", sampleLibrary)
	options := clusterOptions{engine: "bitcask", longTimeout: true, flags: forwarding}
	c := startCluster(t, 3, options)
	url := urlOf(c.nodes[0].addr())

	stop := writeLoad(t, ref.addr, mixedWrites, func(int) {})
	var out logBuffer
	cmd := exec.CommandContext(t.Context(), nodeBinary(t, false), "import", urlOf(ref.addr), "--to", url)
	cmd.Env, cmd.Stdout, cmd.Stderr = childEnv(), &out, &out
	must(t, cmd.Start())
	printed := func(text string) {
		t.Helper()
		eventually(t, time.Minute+time.Duration(keys)*time.Millisecond/5, "the import says "+text, func() error {
			if !strings.Contains(out.String(), text) {
				return fmt.Errorf("it has said %.2000s", out.String())
			}
			return nil
		})
	}
	printed("caught up")
	says(t, from, ":1$", "CLIENT", "KILL", "TYPE", "replica")
	printed("connecting again")
	c.nodes[1].kill()
	printed("following")
	c.nodes[1].start()
	stop()
	sendAll(t, from, []string{"PERSIST session", "SELECT 3", "PERSIST session", "XADD read 1-1 f v", "XADD read 1-2 f v",
		"XGROUP CREATE read g 0", "XREADGROUP GROUP g ann COUNT 1 STREAMS read >", "CLIENT PAUSE 600000 WRITE"})
	began := time.Now()
	must(t, cmd.Process.Signal(syscall.SIGINT))
	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v: %s", err, out.String())
	}
	t.Logf("the import has ended %v after the last write: %s", time.Since(began), out.String())
	c.waitHealthy(c.nodes...)
	want := content(t, ref.addr)
	mustBeEqual(t, c.content(), want)
	t.Log(mustMove(t, 0, "import", urlOf(ref.addr), "--compare", "--to", url))

	_, missing := fetchRDB(t, ref.addr)
	for _, n := range c.nodes {
		_, keys := fetchRDB(t, n.addr())
		missing -= keys
	}
	if missing != 0 {
		t.Errorf("the RDB files of the nodes lack %d keys", missing)
	}

	dir, acked := filepath.Join(t.TempDir(), "backups"), sync.Map{}
	stop = writeLoad(t, c.nodes[2].addr(), func(i int) []string {
		return []string{fmt.Sprint("SET new:s", i, " v"), fmt.Sprint("RPUSH new:l", i, " v")}
	}, func(i int) { acked.Store(i, true) })
	t.Log(mustMove(t, 0, "backup", dir, "--from", url))
	sendAll(t, mustDial(t, c.nodes[0].addr()), []string{"DEL largez", "SET smallt other", "HSET largeh new v", "DEL s60", "PERSIST smallx"})
	want = c.content()
	var before []string
	acked.Range(func(i, _ any) bool {
		before = append(before, fmt.Sprint("0 new:s", i, " GET #"), fmt.Sprint("0 new:l", i, " LRANGE # 0 -1"))
		return true
	})
	c.nodes[2].mustDo("FUNCTION", "LOAD", strings.NewReplacer("sample", "other", "answer", "alone").Replace(sampleLibrary))
	c.nodes[1].kill() // one may be away
	second := mustMove(t, 0, "backup", dir, "--from", url)
	t.Log(second)
	if !strings.Contains(second, "deleted: 2") {
		t.Error("the second back-up has not noted two deletions")
	}
	stop()
	c.nodes[0].kill()
	c.nodes[2].kill()
	first, _ := os.Stat(filepath.Join(dir, "000001.rdb"))
	if next, _ := os.Stat(filepath.Join(dir, "000002.rdb")); next.Size() > first.Size()/2 {
		t.Errorf("the second back-up has %d bytes, the first %d", next.Size(), first.Size())
	}

	five := startCluster(t, 5, options)
	url = urlOf(five.nodes[0].addr())
	mustMove(t, 2, "restore", filepath.Join(dir, "000002.rdb"), "--to", url)
	t.Log(mustMove(t, 0, "restore", dir, "--to", url))
	got := five.content()
	for _, name := range before {
		if got[name] == "" {
			lostWrite(t, "%s is not in the back-up", name)
		}
	}
	for _, all := range []map[string]string{got, want} {
		for name := range all {
			if strings.Contains(name, " new:") {
				delete(all, name)
			}
		}
	}
	mustBeEqual(t, got, want)
	says(t, five.nodes[4].connectTo(0), ":42$", "FCALL", "answer", "0")
	says(t, five.nodes[4].connectTo(0), ":42$", "FCALL", "alone", "0")
	five.stopAll()
	for _, n := range five.nodes {
		mustMove(t, 0, "check", "--dir", n.dir)
	}
}

// content is that of all nodes. Each lists only the keys of database 0 whose primary it is.
func (c *testCluster) content() map[string]string {
	all := map[string]string{}
	for _, n := range c.nodes {
		for name, value := range content(c.t, n.addr()) {
			all[name] = value
		}
	}
	return all
}
