package command

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestUndeclaredKeys checks that a script on a standalone node can use keys that it has not
// declared, and commands on all keys.
func TestUndeclaredKeys(t *testing.T) {
	notByCoordinator(t, "scripts cannot flush")
	c := startAdminNode(t).dial(2)
	c.do("MSET", "a", "1", "b", "2", "c", "3")
	for _, tc := range []struct{ script, want string }{
		{"return redis.call('incr', 'a') + redis.call('incr', 'b')", ":5\r\n"},
		{"redis.call('set', 'new', 'x') return redis.call('get', 'new')", "$1\r\nx\r\n"},
		{"return redis.call('dbsize')", ":4\r\n"},
		{"local n = 0 for _, k in ipairs(redis.call('keys', '*')) do n = n + redis.call('del', k) end return n", ":4\r\n"},
		{"for i = 1, 1000 do redis.call('set', 'k' .. i, i) end return redis.call('get', 'k1000')", "$4\r\n1000\r\n"},
		{"return #redis.call('mget', 'k1', 'k2', 'nosuch')", ":3\r\n"},
		{"return #redis.call('scan', 0)[2] > 0", ":1\r\n"},
		{"redis.call('flushall') return redis.call('dbsize')", ":0\r\n"},
		{"redis.call('sadd', 's', 'c', 'a', 'b') return redis.call('sort', 's', 'by', 'nosort')", "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n"},
		{"return redis.call('del', 's')", ":1\r\n"},
		{"return redis.pcall('xread', 'block', 0, 'streams', 's', 0)", "-ERR xread command is not allowed with BLOCK option from scripts\r\n"},
		{"return redis.pcall('xreadgroup', 'group', 'block', 'c', 'streams', 's', 0)", "-NOGROUP "},
	} {
		if got := c.do("EVAL", tc.script, "0"); !strings.HasPrefix(got, tc.want) {
			t.Errorf("%s\n got %q\nwant %q", tc.script, got, tc.want)
		}
	}
	c.do("SET", "a", "1")
	c.do("MULTI")
	c.do("INCR", "a")
	c.do("EVAL", "return redis.call('incr', 'a') + redis.call('incr', 'b')", "0")
	c.do("GET", "a")
	if got := c.do("EXEC"); got != "*3\r\n:2\r\n:4\r\n$1\r\n3\r\n" {
		t.Errorf("EXEC: %q", got)
	}
}

// TestScriptsInTransactions checks that scripts in an EXEC can do what others can: take long, use
// undeclared keys, and call commands on all keys.
func TestScriptsInTransactions(t *testing.T) {
	inOneSlot(t)
	const long = "for i = 1, 300000 do end "
	n := startAdminNode(t)
	c := n.dial(2)
	for _, tc := range []struct {
		queue []string
		want  string
	}{
		{[]string{"SET a 1", "EVAL " + long + "redis.call('incr','b') return redis.call('incr','a')", "GET b"}, "*3\r\n+OK\r\n:2\r\n$1\r\n1\r\n"},
		{[]string{"EVAL " + long + "return redis.call('incr','b')", "EVAL redis.call('incr','b') error('x')", "GET b"},
			"*3\r\n:2\r\n-ERR user_script:1: x script: " + luaSHA("redis.call('incr','b') error('x')") + ", on @user_script:1.\r\n$1\r\n3\r\n"},
		{[]string{"EVAL return #redis.call('keys','*')"}, "*1\r\n:2\r\n"},
		{[]string{"EVAL return redis.call('set','c','x')", "DBSIZE"}, "*2\r\n+OK\r\n:3\r\n"},
		{[]string{"SET a 5", "EVAL return string.rep('x', 1e10)", "SET a 6"},
			"-ERR the script was ended, because it used more than 256 MB of memory\r\n"},
	} {
		c.do("MULTI")
		for _, line := range tc.queue {
			if script, ok := strings.CutPrefix(line, "EVAL "); ok {
				c.do("EVAL", script, "0")
			} else {
				c.do(strings.Fields(line)...)
			}
		}
		if got := c.do("EXEC"); got != tc.want {
			t.Errorf("%q\n got %q\nwant %q", tc.queue, got, tc.want)
		}
	}
	if got := c.do("GET", "a"); got != "$1\r\n2\r\n" {
		t.Errorf("an EXEC whose script was ended has changed the key: %q", got)
	}
}

// TestScriptsAreAtomic lets clients increment keys by scripts that conflict with each other.
func TestScriptsAreAtomic(t *testing.T) {
	inOneSlot(t)
	n := startAdminNode(t)
	const clients, runs = 8, 50
	var wg sync.WaitGroup
	for i := range clients {
		wg.Go(func() {
			c := n.dial(2)
			for range runs {
				script := "local a, b = redis.call('incr', 'a'), redis.call('incr', KEYS[1]) return a - b"
				if i%2 == 0 { // a long one
					script = "for i = 1, 20000 do end " + script
				}
				if got := c.do("EVAL", script, "1", "b"); got != ":0\r\n" {
					t.Errorf("the keys differ: %q", got)
				}
			}
		})
	}
	wg.Wait()
	if got := n.dial(2).do("GET", "a"); got != fmt.Sprintf("$3\r\n%d\r\n", clients*runs) {
		t.Errorf("a: %q", got)
	}
}

// haveWritten reports whether a running script has called a command that writes.
func (r *running) haveWritten() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for x := range r.all {
		if x.wrote.Load() {
			return true
		}
	}
	return false
}

// TestScriptKill checks that a busy script delays nobody, and can be killed until it writes.
func TestScriptKill(t *testing.T) {
	notByCoordinator(t, "a long script keeps its slot to itself")
	n := startAdminNode(t, func(s *Settings) { s.ScriptTime = time.Second })
	busy, other := n.dial(2), n.dial(2)
	other.do("SET", "k", "v")
	for _, tc := range []struct{ before, kill, want string }{
		{"", "+OK\r\n", "-ERR Error running script: Script killed by user with SCRIPT KILL...\r\n"},
		{"redis.call('set', KEYS[1], 'x')", "-UNKILLABLE ", "-ERR the script was ended, because it took too long\r\n"},
	} {
		busy.send("EVAL", tc.before+" while true do end", "1", "k")
		for tc.before != "" && !n.srv.admin.scripts.running.haveWritten() { // until then it can be killed
			other.do("PING")
		}
		kill := "-NOTBUSY "
		for strings.HasPrefix(kill, "-NOTBUSY ") {
			if got := other.do("GET", "k"); got != "$1\r\nv\r\n" {
				t.Errorf("GET: %q", got)
			}
			kill = other.do("SCRIPT", "KILL")
		}
		if !strings.HasPrefix(kill, tc.kill) {
			t.Errorf("SCRIPT KILL: %q, want %q", kill, tc.kill)
		}
		if got, err := busy.read(); got != tc.want {
			t.Errorf("the script: %q, %v, want %q", got, err, tc.want)
		}
	}
	if got := other.do("GET", "k"); got != "$1\r\nv\r\n" {
		t.Errorf("a script that was ended has changed the key to %q", got)
	}
}

// TestScriptPublishes checks that a message of a script arrives once, even if the script runs again.
func TestScriptPublishes(t *testing.T) {
	inOneSlot(t)
	n := startAdminNode(t)
	subscriber, c := n.dial(2), n.dial(2)
	subscriber.do("SUBSCRIBE", "news")
	if got := c.do("EVAL", "local n = redis.call('publish', 'news', 'a') redis.call('set', 'undeclared', '1') return n", "0"); got != ":1\r\n" {
		t.Errorf("EVAL: %q", got)
	}
	c.do("PUBLISH", "news", "b")
	for _, want := range []string{"a", "b"} {
		if got, err := subscriber.read(); !strings.HasSuffix(got, "\r\n"+want+"\r\n") {
			t.Errorf("message %q, %v, want %q", got, err, want)
		}
	}
}

// TestFunctions checks the life of a library.
func TestFunctions(t *testing.T) {
	const code = `#!lua name=mylib
local function get(keys, args) return redis.call('get', keys[1]) end
redis.register_function('set1', function(keys, args) return redis.call('set', keys[1], args[1]) end)
redis.register_function{function_name='get1', callback=get, flags={'no-writes'}, description='reads'}`
	c := startAdminNode(t).dial(2)
	steps := []struct {
		words []string
		want  string
	}{
		{[]string{"FUNCTION", "LOAD", code}, "$5\r\nmylib\r\n"},
		{[]string{"FUNCTION", "LOAD", code}, "-ERR Library 'mylib' already exists\r\n"},
		{[]string{"FUNCTION", "LOAD", "REPLACE", code}, "$5\r\nmylib\r\n"},
		{[]string{"FUNCTION", "LOAD", strings.Replace(code, "mylib", "other", 1)}, "-ERR Function "},
		{[]string{"FCALL", "set1", "1", "k", "v"}, "+OK\r\n"},
		{[]string{"FCALL", "get1", "1", "k"}, "$1\r\nv\r\n"},
		{[]string{"FCALL_RO", "get1", "1", "k"}, "$1\r\nv\r\n"},
		{[]string{"FCALL_RO", "set1", "1", "k", "v"}, "-ERR Can not execute a script with write flag using *_ro command.\r\n"},
		{[]string{"FCALL", "nosuch", "0"}, "-ERR Function not found\r\n"},
		{[]string{"FUNCTION", "LIST", "LIBRARYNAME", "my*"}, "*1\r\n*6\r\n$12\r\nlibrary_name\r\n$5\r\nmylib\r\n"},
		{[]string{"FUNCTION", "DELETE", "mylib"}, "+OK\r\n"},
		{[]string{"FCALL", "get1", "1", "k"}, "-ERR Function not found\r\n"},
	}
	var dump string
	for _, step := range steps {
		if step.words[1] == "DELETE" {
			dump = c.text("FUNCTION", "DUMP")
		}
		if got := c.do(step.words...); !strings.HasPrefix(got, step.want) {
			t.Errorf("%.60q: %q, want %q", step.words, got, step.want)
		}
	}
	for _, want := range []string{"+OK\r\n", "-ERR Library mylib already exists\r\n"} {
		if got := c.do("FUNCTION", "RESTORE", dump); got != want {
			t.Errorf("FUNCTION RESTORE: %q, want %q", got, want)
		}
	}
	if got := c.do("FCALL", "get1", "1", "k"); got != "$1\r\nv\r\n" {
		t.Errorf("FCALL after RESTORE: %q", got)
	}
}

// memoryFile is a File in memory.
type memoryFile struct {
	mu   sync.Mutex // guards the field below
	data []byte
}

func (f *memoryFile) Load() ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.data, nil
}

func (f *memoryFile) Save(data []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.data = data
	return nil
}

// TestKeepFunctions checks that the next start of a node finds the libraries.
func TestKeepFunctions(t *testing.T) {
	var f memoryFile
	for i, step := range []struct{ command, want string }{
		{"FUNCTION LOAD " + "#!lua\u00a0name=a\nredis.register_function('f',function()return(5)end)", "$1\r\na\r\n"},
		{"FCALL f 0", ":5\r\n"}, {"FUNCTION FLUSH", "+OK\r\n"}, {"FCALL f 0", "-ERR Function not found\r\n"},
	} {
		n := startAdminNode(t)
		if err := n.srv.KeepFunctions(&f); err != nil {
			t.Fatal(err)
		}
		words := adminWords(step.command)
		words[len(words)-1] = strings.ReplaceAll(words[len(words)-1], "\u00a0", " ")
		if got := n.dial(2).do(words...); got != step.want {
			t.Errorf("step %d: %q, want %q", i, got, step.want)
		}
	}
	damaged, _ := f.Load()
	_ = f.Save(damaged[:len(damaged)-1])
	if err := startAdminNode(t).srv.KeepFunctions(&f); err == nil {
		t.Error("a damaged file was accepted")
	}
}
