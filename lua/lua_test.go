package lua

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/resp"
)

// testHost answers every command with its own words, but for a few that have other replies.
type testHost struct{ logged []string }

var errHost = errors.New("the host has ended the script")

func (h *testHost) Call(proto int, words [][]byte) ([]byte, error) {
	w := resp.NewWriter(proto, nil)
	switch string(words[0]) {
	case "fail":
		w.Error("WRONG thing")
	case "end":
		return nil, errHost
	case "null":
		w.Null()
	case "map":
		w.Map(1)
		w.BulkString("a")
		w.Int(1)
	case "set":
		w.Set(1)
		w.BulkString("a")
	case "double":
		w.Double(1.5)
	case "bool":
		w.Bool(true)
	case "verbatim":
		w.Verbatim("txt", "some text")
	case "ok":
		w.OK()
	default:
		w.Array(len(words))
		for _, word := range words {
			w.Bulk(word)
		}
	}
	return w.Bytes(), nil
}

func (h *testHost) Allows(words [][]byte) (allowed, known bool) {
	return len(words) == 1, string(words[0]) != "fail"
}

func (h *testHost) Log(_ int, text string) { h.logged = append(h.logged, text) }

var errLate = errors.New("too late")

// runText runs a script, and returns its reply or the error.
func runText(s *State, text string, limit time.Duration) (string, error) {
	script, err := Compile(text, "user_script")
	if err != nil {
		return "", err
	}
	out := resp.NewWriter(2, nil)
	err = s.Run(&Run{Script: script, Keys: [][]byte{[]byte("key")}, Args: [][]byte{[]byte("7"), []byte("b")},
		Host: new(testHost), Out: out, Limit: limit, Late: errLate})
	return string(out.Bytes()), err
}

// TestScripts compares results with those of redis-server 7.0.15.
func TestScripts(t *testing.T) {
	s := NewState()
	for _, c := range []struct{ script, want string }{
		{"return 1.9", ":1\r\n"},
		{"return {1, 'a', {true, false}}", "*3\r\n:1\r\n$1\r\na\r\n*2\r\n:1\r\n$-1\r\n"},
		{"return {1, nil, 3}", "*1\r\n:1\r\n"},
		{"return {ok='fine'}", "+fine\r\n"},
		{"return redis.error_reply('My error')", "-My error\r\n"},
		{"return {KEYS[1], ARGV[1] + 1, #ARGV}", "*3\r\n$3\r\nkey\r\n:8\r\n:2\r\n"},
		{"return tostring(0.1+0.2)", "$3\r\n0.3\r\n"},
		{"return 'a' .. 1e15 .. 10/4", "$9\r\na1e+152.5\r\n"},
		{"return '010' + 010", ":20\r\n"},
		{"local n = 0 for i = 1, ARGV[1] do n = n + i end return n", ":28\r\n"},
		{"return redis.call('echo', 0.1, 1e17, 5)",
			"*4\r\n$4\r\necho\r\n$19\r\n0.10000000000000001\r\n$5\r\n1e+17\r\n$1\r\n5\r\n"},
		{"return {redis.acl_check_cmd('ok'), redis.acl_check_cmd('ok', 1)}", "*2\r\n:1\r\n$-1\r\n"},
		{"return redis.call('ok')", "+OK\r\n"},
		{"return redis.pcall('fail').err", "$11\r\nWRONG thing\r\n"},
		{"return redis.call('null') == false", ":1\r\n"},
		{"redis.setresp(3) return redis.call('null') == nil and 2", ":2\r\n"},
		{"redis.setresp(3) return redis.call('map').map.a", ":1\r\n"},
		{"redis.setresp(3) return redis.call('set').set.a and 2", ":2\r\n"},
		{"redis.setresp(3) return redis.call('double').double * 2", ":3\r\n"},
		{"redis.setresp(3) return redis.call('verbatim').verbatim_string.string", "$9\r\nsome text\r\n"},
		{"return cjson.encode({1, 'a/b', {x=1.5}, cjson.null})", "$25\r\n[1,\"a\\/b\",{\"x\":1.5},null]\r\n"},
		{"return cjson.decode('[1,{\"a\":[2]}]')[2].a[1]", ":2\r\n"},
		{"return {cmsgpack.unpack(cmsgpack.pack({1, 'x', -5}))}", "*1\r\n*3\r\n:1\r\n$1\r\nx\r\n:-5\r\n"},
		{"return {struct.unpack('>I2c3', struct.pack('>I2c3', 258, 'abc'))}", "*3\r\n:258\r\n$3\r\nabc\r\n:6\r\n"},
		{"return bit.bor(1, 6)", ":7\r\n"},
		{"return string.format('%.17g %.17g %.17g', 1e17 % 7, 1 % 0.1, 5.3 % -2)", "$24\r\n0 0 -0.70000000000000018\r\n"},
		{"local f pcall(function() local x = 42 f = function() return x end error('e') end) local a, b, c = 1, 2, 3 return f()", ":42\r\n"},
		{"local f xpcall(function() local x = 42 f = function() return x end error('e') end, function() error('again') end) " +
			"local a, b, c = 1, 2, 3 return f()", ":42\r\n"},
		{"local n = 0 local function inc() n = n + 1 end pcall(function() pcall(inc) error('e') end) inc() return n", ":2\r\n"},
		{"return coroutine.wrap(function() local n = 0 local function inc() n = n + 1 end " +
			"pcall(function() pcall(inc) error('e') end) inc() return n end)()", ":2\r\n"},
		{"return {xpcall(function() error({}) end, function(e) return type(e) end)}", "*2\r\n$-1\r\n$5\r\ntable\r\n"},
		{"local f for i = 1, 3 do if i == 2 then local y = 77 f = function() return y end break end end " +
			"local a, b, c, d, e, g = 1, 2, 3, 4, 5, 6 return f()", ":77\r\n"},
		{"local f while true do do local y = 77 f = function() return y end break end end local a, b = 1, 2 return f()", ":77\r\n"},
		{"local f repeat do local y = 77 f = function() return y end break end until false local a, b = 1, 2 return f()", ":77\r\n"},
		{"local f for _ in pairs({1}) do do local y = 77 function f() return y end break end end " +
			"local a, b, c, d, e, g = 1, 2, 3, 4, 5, 6 return f()", ":77\r\n"},
		{"local a, b = 1, 2 a, b = b, a return {a, b}", "*2\r\n:2\r\n:1\r\n"},
		{"local a, b = 48, 18 while b ~= 0 do a, b = b, a % b end return a", ":6\r\n"},
		{"local t, v = {}, 1 v = t.a and t.a.b return v == nil", ":1\r\n"},
		{"local n, seen = 0, {} local function add(v) n, seen[v] = n + 1, true end add('x') return n", ":1\r\n"},
		{"local function f(s) s = (s:gsub(' ', '')) return s end return f('a b')", "$2\r\nab\r\n"},
		{"local function f(...) local a, b = 1, 2 a = (...) return b end return f(5)", ":2\r\n"},
		{"local p, l = nil, {v=1, next={v=2}} while l do l, l.next, p = l.next, p, l end return {p.v, p.next.v}", "*2\r\n:2\r\n:1\r\n"},
		{"local i, t, x = 0, {} local function n() i = i + 1 return i end t[n()], x = n(), 0 return t[1]", ":2\r\n"},
		{"local co co = coroutine.create(function() local ok, e = coroutine.wrap(function() return coroutine.resume(co) end)() return e end) " +
			"return {coroutine.resume(co)}", "*2\r\n:1\r\n$30\r\ncannot resume normal coroutine\r\n"},
		{"local t = {} for i = 1, 70000 do t[i] = i end return table.getn(t)", ":70000\r\n"},
		{"local a, b, c a, b, c = (function() return 1, 2 end)() return {a, b, c == nil}", "*3\r\n:1\r\n:2\r\n:1\r\n"},
		{"local i, a = 1, {} i, a[i] = i + 1, 20 return {i, a[1]}", "*2\r\n:2\r\n:20\r\n"},
		{"cjson.encode_max_depth(2147483647) local t = {} t.a = t return {pcall(function() return cjson.encode(t) end)}", "*2\r\n$-1\r\n$57\r\nuser_script:1: Cannot serialise, excessive nesting (4000)\r\n"},
		{"local function f(n) if n > 0 then pcall(f, n-1) else coroutine.wrap(f)(900) end end f(900) return 1", ":1\r\n"},
		{"local t = {} for i = 1, 60000 do t[i] = i end while #t > 0 do table.remove(t) end return #t", ":0\r\n"},
		{"local co = coroutine.wrap(function() local x = coroutine.yield(1) return x == nil end) co() return co()", ":1\r\n"},
		{"local co, n = coroutine.create(function() return coroutine.yield(1) end), 0 " +
			"while coroutine.status(co) ~= 'dead' and n < 9 do coroutine.resume(co) n = n + 1 end return n", ":2\r\n"},
		{"local t = {} t[100] = 'x' return {#t, table.concat(t)}", "*2\r\n:0\r\n$0\r\n\r\n"},
		{"return {'17' % 5, -7 % 3, tostring(5 % 0), tostring(5 % math.huge)}", "*4\r\n:2\r\n:2\r\n$4\r\n-nan\r\n$4\r\n-nan\r\n"},
		{"return 5 % setmetatable({}, {__mod = function(a) return a + 1 end})", ":6\r\n"},
		{"local t = {} for i = 1, 7999 do t[i] = i end return select('#', unpack(t))", ":7999\r\n"},
		{"return string.gfind('a-b', '%-.')()", "$2\r\n-b\r\n"},
		{"return {loadstring(string.dump(function() return 1 end)) == nil}", "*1\r\n:1\r\n"},
		{"local n = 0 for i = 1, 3 do n = n + string.len(KEYS[1]) end return n", ":9\r\n"},
		{"local string = {len = function() return 5 end} local n = 0 for i = 1, 3 do n = n + string.len('') end return n", ":15\r\n"},
		{"return (function(KEYS) return KEYS[1] end)({'mine'})", "$4\r\nmine\r\n"},
		{"for i = 1, 2 do KEYS[i] = KEYS[1] .. i end return KEYS", "*2\r\n$4\r\nkey1\r\n$5\r\nkey12\r\n"},
		{"for i = 1, 2 do if not pcall(function() redis.call = 1 end) then return redis.call('ok') end end", "+OK\r\n"},
		{"for i = 1, 2 do if not pcall(function() function redis.call() end end) then return redis.call('ok') end end", "+OK\r\n"},
		{"while string.nosuch do end return loadstring('for i = 1, 2 do return KEYS[1] end')()", "$3\r\nkey\r\n"},
	} {
		if got, err := runText(s, c.script, time.Minute); got != c.want || err != nil {
			t.Errorf("%s\n got %q, %v\nwant %q", c.script, got, err, c.want)
		}
	}
}

// TestErrors checks the errors of scripts, and that a State works after them.
func TestErrors(t *testing.T) {
	s := NewState()
	for _, c := range []struct{ script, want string }{
		{"error('x')", "ERR user_script:1: x"},
		{"\nerror({err='MY text'})", "MY text"},
		{"return redis.call('fail')", "WRONG thing"},
		{"x = 1", "ERR user_script:1: Attempt to modify a readonly table"},
		{"getmetatable(_G).__index = nil", "ERR user_script:1: Attempt to modify a readonly table"},
		{"return {} % 5", "ERR user_script:1: attempt to perform arithmetic on a table value"},
		{"local t = {} for i = 1, 8000 do t[i] = i end return unpack(t)", "ERR user_script:1: too many results to unpack"},
		{"string.rep = 1", "ERR user_script:1: Attempt to modify a readonly table"},
		{"rawset(_G, 'x', 1)", "ERR Attempt to modify a readonly table"},
		{"return x", "ERR user_script:1: Script attempted to access nonexistent global variable 'x'"},
		{"return redis.call('end')", errHost.Error()},
		{"pcall(redis.call, 'end') return 1", errHost.Error()},
		{"return (", "user_script:1: unexpected symbol near '<eof>'"},
	} {
		if got, err := runText(s, c.script, time.Minute); err == nil || err.Error() != c.want {
			t.Errorf("%s\n got %q, %v\nwant %s", c.script, got, err, c.want)
		}
	}
	if got, err := runText(s, "return 1", time.Minute); got != ":1\r\n" {
		t.Errorf("after the errors: %q, %v", got, err)
	}
}

// TestLimits checks that each way to use too much ends with an error.
func TestLimits(t *testing.T) {
	for name, script := range map[string]string{
		"loop":              "while true do end",
		"caught loop":       "while true do pcall(function() while true do end end) end",
		"loop in coroutine": "coroutine.wrap(function() while true do end end)()",
		"pattern":           "return string.find(string.rep('a', 30000), string.rep('a?', 5000) .. 'b')",
		"slow pattern":      "return string.rep('a', 100000):find('.-.-.-.-b')",
		"sort":              "local t = {} for i = 1, 3e5 do t[i] = i % 1000 end while true do table.sort(t) end",
		"doubling":          "local s = 'x' while true do s = s .. s end",
		"rep":               "return string.rep('x', 1e10)",
		"format":            "local s = string.rep('x', 2e8) return string.format('%s%s', s, s)",
		"gsub":              "return string.gsub(string.rep('x', 1e6), 'x', string.rep('y', 1e6))",
		"concat":            "local t = {} for i = 1, 1000 do t[i] = string.rep('x', 1e6) end return table.concat(t)",
		"table":             "local t = {} for i = 1, 1e10 do t[i] = {i} end",
		"sparse table":      "local t = {} for i = 1, 1e10 do t[i] = {[60000000 + i] = 1} end",
		"recursion":         "local function f(n) return 1 + f(n + 1) end return f(1)",
		"deep result":       "local t = {} for i = 1, 2000 do t = {t} end return t",
		"cyclic result":     "local t = {} t[1] = t t[2] = t return t",
		"cyclic JSON":       "local t = {} t.a = t return cjson.encode(t)",
		"unpack":            "return unpack({}, 1, 1e9)",
		"metatables":        "local t = {} setmetatable(t, {__index = function(t, k) return t[k + 1] end}) return t[1]",
	} {
		t.Run(name, func(t *testing.T) {
			got, err := runText(NewState(), script, 100*time.Millisecond)
			if err == nil {
				t.Errorf("no error, but %.100q", got)
			}
		})
	}
}

// TestSyntaxLimits checks that the compiler survives deeply nested code.
func TestSyntaxLimits(t *testing.T) {
	for _, script := range []string{
		"return " + strings.Repeat("(", 1e5) + "1" + strings.Repeat(")", 1e5),
		"return " + strings.Repeat("{", 1e5) + strings.Repeat("}", 1e5),
		strings.Repeat("do ", 1e5) + strings.Repeat("end ", 1e5),
		"return " + strings.Repeat("-", 1e5) + "1",
		"local x " + strings.Repeat("if x then else", 1e4) + " if x then " + strings.Repeat("end ", 1e4+1),
		"return 1" + strings.Repeat("+1", 1e5),
	} {
		_, err := Compile(script, "user_script")
		t.Logf("%.20s: %v", script, err)
	}
	long := "return 'x'" + strings.Repeat("..'x'", 150)
	if got, err := runText(NewState(), long, time.Minute); got != "$151\r\n"+strings.Repeat("x", 151)+"\r\n" {
		t.Errorf("151 strings: %q, %v", got, err)
	}
}

// FuzzDecoders checks that no input makes the decoders fail in other ways than with an error.
func FuzzDecoders(f *testing.F) {
	for _, seed := range []string{`[1,{"a":"\u00e9"}]`, "\x93\x01\xa1x\xc0", "\xdf\xff\xff\xff\xff", ">I2c0", `"\ud83d\ude00"`, "i33"} {
		f.Add(seed, seed)
	}
	s := NewState()
	script, err := Compile(`
		for _, f in ipairs({cjson.decode, cmsgpack.unpack, struct.size}) do pcall(f, ARGV[1]) end
		pcall(struct.unpack, ARGV[1], ARGV[2])
		pcall(string.find, ARGV[2], ARGV[1])
		pcall(string.format, ARGV[1], ARGV[2], 1, 2)
		local ok, v = pcall(cjson.decode, ARGV[1])
		if ok and v ~= nil then
			local text = cjson.encode(v)
			if cjson.encode(cjson.decode(text)) ~= text then error('cjson: ' .. text) end
			return 1
		end`, "user_script")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		err := s.Run(&Run{Script: script, Args: [][]byte{[]byte(a), []byte(b)}, Host: new(testHost), Out: resp.NewWriter(2, nil),
			Limit: time.Minute, Late: errLate})
		var failed *Error
		if errors.As(err, &failed) && !strings.Contains(failed.Text, "must not be NaN or Inf") {
			t.Errorf("%q, %q: %v", a, b, err)
		}
	})
}

// TestLongStrings: a script ends in time although each of its instructions compares long strings.
func TestLongStrings(t *testing.T) {
	from := time.Now()
	_, err := runText(NewState(), "local a = string.rep('x', 1e8) repeat until a < a", 100*time.Millisecond)
	if took := time.Since(from); !errors.Is(err, errLate) || took > 20*time.Second {
		t.Errorf("after %s: error %v, want %v", took, err, errLate)
	}
}
