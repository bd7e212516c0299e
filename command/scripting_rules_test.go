package command

import (
	"strings"
	"testing"

	"github.com/rldb/rldb/command/internal/datatype"
)

// TestScriptFlags checks what the flags of a script allow while maxmemory is exceeded.
func TestScriptFlags(t *testing.T) {
	const set = "return redis.call('set', KEYS[1], 'v')"
	c := startAdminNode(t, func(s *Settings) { s.MaxMemory = 1 }).dial(2)
	for _, tc := range []struct{ name, script, want string }{
		{"EVAL", "return 1", ":1\r\n"},
		{"EVAL", set, "-" + datatype.ErrOOM + " script: "},
		{"EVAL", "#!lua\nreturn 1", "-" + datatype.ErrOOM + "\r\n"},
		{"EVAL", "#!lua flags=\nreturn 1", "-" + datatype.ErrOOM + "\r\n"},
		{"EVAL", "#!lua flags=allow-oom\n" + set, "+OK\r\n"},
		{"EVAL", "#!lua flags=no-writes\nreturn redis.call('get', KEYS[1])", "$1\r\nv\r\n"},
		{"EVAL", "#!lua flags=no-writes,allow-oom\n" + set, "-ERR Write commands are not allowed from read-only scripts. "},
		{"EVAL_RO", "#!lua flags=allow-oom\nreturn 1", "-ERR Can not execute a script with write flag using *_ro command.\r\n"},
		{"EVAL", "#!lua flags=no-write\nreturn 1", "-ERR Unexpected flag in script shebang: no-write\r\n"},
		{"EVAL", "#!lua flags\nreturn 1", "-ERR Unknown lua shebang option: flags\r\n"},
		{"EVAL", "#!lua flags='no-writes\nreturn 1", "-ERR Invalid script shebang\r\n"},
	} {
		if got := c.do(tc.name, tc.script, "1", "k"); !strings.HasPrefix(got, tc.want) {
			t.Errorf("%s %q: %q, want %q", tc.name, tc.script, got, tc.want)
		}
	}
}

// TestLibraryHeaders checks the names of libraries and of functions.
func TestLibraryHeaders(t *testing.T) {
	c := startAdminNode(t).dial(2)
	load := func(header, function string) string {
		return c.do("FUNCTION", "LOAD", "#!"+header+"\nredis.register_function('"+function+"', function() return 7 end)")
	}
	for _, tc := range []struct{ header, function, want string }{
		{"Lua NAME=one", "First", "$3\r\none\r\n"},
		{"lua name=two", "fIRST", "-ERR Function fIRST already exists\r\n"},
		{`lua name="two"`, "second", "$3\r\ntwo\r\n"},
		{"lua name=a name=b", "third", "-ERR Invalid metadata value, name argument was given multiple times\r\n"},
		{"lua name='a", "third", "-ERR Invalid library metadata\r\n"},
		{"lua", "third", "-ERR Library name was not given\r\n"},
		{"python name=a", "third", "-ERR Engine 'python' not found\r\n"},
	} {
		if got := load(tc.header, tc.function); got != tc.want {
			t.Errorf("%s: %q, want %q", tc.header, got, tc.want)
		}
	}
	_, f := infoOf(t, c.text("INFO", "memory"))
	if f["number_of_libraries"] != "2" || f["number_of_functions"] != "2" || f["used_memory_functions"] == "0" {
		t.Errorf("INFO: %s libraries, %s functions, %s bytes", f["number_of_libraries"], f["number_of_functions"], f["used_memory_functions"])
	}
	if got := c.do("FCALL", "FIRST", "0"); got != ":7\r\n" {
		t.Errorf("FCALL: %q", got)
	}
	if got := c.do("FUNCTION", "LIST", "LIBRARYNAME", "ON*"); !strings.HasPrefix(got, "*1\r\n") {
		t.Errorf("FUNCTION LIST: %q", got)
	}
}

// TestLoadingLibrary checks that a library can register functions and write to the log while it is being
// loaded, and nothing else.
func TestLoadingLibrary(t *testing.T) {
	c := startAdminNode(t).dial(2)
	const missing = "-ERR Error registering functions: ERR user_function:2: Script attempted to access nonexistent global variable '"
	for _, tc := range []struct{ code, want string }{
		{"redis.call('ping')", missing + "call'\r\n"},
		{"local t = math.random()", missing + "math'\r\n"},
		{"setmetatable({}, {})", missing + "setmetatable'\r\n"},
		{"local t = _G", missing + "_G'\r\n"},
		{"redis.log(redis.LOG_NOTICE, redis.REDIS_VERSION) redis.register_function('f', function() return math.abs(-4) end)",
			"$1\r\na\r\n"},
	} {
		if got := c.do("FUNCTION", "LOAD", "#!lua name=a\n"+tc.code); got != tc.want {
			t.Errorf("%s\n got %q\nwant %q", tc.code, got, tc.want)
		}
	}
	if got := c.do("FCALL", "f", "0"); got != ":4\r\n" {
		t.Errorf("FCALL: %q", got)
	}
}
