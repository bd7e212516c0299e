package lua

import (
	"strings"
	"testing"
	"time"
)

// shown runs the body of a function, and returns its results as text, or "error: " and the error.
func shown(t *testing.T, s *State, body string) string {
	t.Helper()
	got, err := runText(s, "local function show(ok, ...) local all = {...} for i = 1, select('#', ...) do "+
		"all[i] = tostring(all[i]) end return {ok = (ok and '' or 'error: ') .. table.concat(all, ' ')} end "+
		"return show(pcall(function(...) "+body+"\nend))", time.Minute)
	if err != nil {
		t.Errorf("%s: %v", body, err)
	}
	return strings.ReplaceAll(strings.TrimSpace(strings.TrimPrefix(got, "+")), "user_script:", "")
}

// TestLanguage compares results with those of redis-server 7.0.15.
func TestLanguage(t *testing.T) {
	s := NewState()
	for _, c := range []struct{ body, want string }{
		{"local sum = 0 for _, v in next, {10, 20, 30, 40} do sum = sum + v end return sum", "100"},
		{"local t = {'p', 'q', name = tostring(7)} return #t, t.name", "2 7"},
		{"local sum = 0 for _, v in ipairs{2, 6} do if false then sum = -1 end sum = sum + v end return sum", "8"},
		{"local type = function(v) return type(v) .. '?' end return type(3)", "number?"},
		{"local t = loadstring('return {' .. ('7,'):rep(50) .. 'type(1)}')() return #t, t[1], t[51]", "51 7 number"},
		{"return #loadstring('return {' .. ('0,'):rep(30000) .. '}')()", "30000"},
		{"local goto = {goto = 4} return goto.goto", "4"},
		{"return math.log10(1e15) == 15, math.log10(1000) == 3, math.log10(0)", "true true -inf"},

		{"return (function(...) return arg.n, arg[2] end)(5, 6, nil)", "3 6"},
		{"return (function(...) return arg, ... end)(5)", "nil 5"},
		{"local function f(n) if n == 0 then return 'done' end return f(n - 1) end return f(1e5)", "done"},
		{"return loadstring('local a = 1 return a' .. ('+a'):rep(1e5))()", "100001"},
		{"local t = {} t.t = t return loadstring('return (...)' .. ('.t'):rep(1e5))(t) == t", "true"},
		{"return #{1, 2, nil, 4}, #{nil, nil, 3}, #{1, nil}, #{n = 1}", "4 3 1 0"},
		{"local t = {} t[1], t[2] = 1, 2 t[4] = 4 return #t", "4"},
		{"local t = {x = 1} t[2] = 'b' t[1] = 'a' return next(t)", "1 a"},
		{"local t, n = {1, 2, a = 3, b = 4}, 0 for k, v in pairs(t) do t[k] = nil n = n + v end return n, next(t)", "10 nil"},
		{"local t = {} for i = 1, 100 do t['k' .. i] = i end for k, v in pairs(t) do t[k] = -v end return t.k1, t.k100", "-1 -100"},
		{"local z = 0 local t = {[z] = 'zero'} return t[-z]", "zero"},
		{"local t = setmetatable({}, {__le = function() return 1 end, __len = error}) return t <= t, #t", "true 0"},
		{"local co = coroutine.wrap(function() local n = 1 coroutine.yield(function() n = n + 1 end) return n end) " +
			"co()() return co()", "2"},
		{"local x = 1 local function deep(n) if n > 0 then deep(n - 1) else x = 2 end end deep(5000) return x", "2"},
		{"local f pcall(function() local x = 3 f = function() return x end local function r() r() end r() end) return f()", "3"},
		{"return struct.unpack('>d', '\\127\\243\\0\\0\\0\\0\\0\\0')", "nan 9"},
		{"return type(cmsgpack.unpack('\\203\\127\\243\\0\\0\\0\\0\\0\\0'))", "number"},
		{"return cmsgpack.pack(127, 128, -33, -129, 65536, 2^32):byte(1, 9)", "127 204 128 208 223 209 255 127 206"},
		{"return tonumber('12\\0x'), tonumber('\\0'), tonumber('+-1')", "12 nil nil"},
		{"return xpcall(error, error)", "false error in error handling"},

		{"local t = {} return t.a.b", "error: 1: attempt to index field 'a' (a nil value)"},
		{"local s = {}\nreturn 1 +\ns", "error: 3: attempt to perform arithmetic on local 's' (a table value)"},
		{"local u return (function() return 'x' .. u end)()", "error: 1: attempt to concatenate upvalue 'u' (a nil value)"},
		{"KEYS:nosuch()", "error: 1: attempt to call method 'nosuch' (a nil value)"},
		{"return 1 < '2'", "error: 1: attempt to compare number with string"},
		{"return ('x'):rep{}", "error: 1: bad argument #1 to 'rep' (number expected, got table)"},
		{"local function f() return 1 + f() end f()", "error: 1: stack overflow"},
		{"coroutine.wrap(function() error('x') end)()", "error: 1: 1: x"},
		{"coroutine.yield()", "error: attempt to yield across metamethod/C-call boundary"},
		{"table.sort({3, 1, 2, 4, 5}, function() return true end)", "error: 1: invalid order function for sorting"},
		{"table.insert(math, 1)", "error: Attempt to modify a readonly table"},
		{"getmetatable('').__index = nil", "error: 1: Attempt to modify a readonly table"},
	} {
		if got := shown(t, s, c.body); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.body, got, c.want)
		}
	}
}

// TestSyntaxErrors compares the texts with those of redis-server 7.0.15.
func TestSyntaxErrors(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{"x", "1: '=' expected near '<eof>'"},
		{"return 1..2", "1: malformed number near '1..2'"},
		{"return 'a\nb'", "1: unfinished string near ''a'"},
		{`return "\300"`, `1: escape sequence too large near '"'`},
		{"break", "1: no loop to break near '<eof>'"},
		{"f\n(1)", "2: ambiguous syntax (function call x new statement) near '('"},
		{"if x then\r\n\r\n", "3: 'end' expected (to close 'if' at line 1) near '<eof>'"},
		{"return function() return ... end", "1: cannot use '...' outside a vararg function near '...'"},
		{strings.Repeat("local a ", 201), "1: main function has more than 200 local variables"},
	} {
		if _, err := Compile(c.script, "s"); err == nil || err.Error() != "s:"+c.want {
			t.Errorf("%.40q\n got %v\nwant s:%s", c.script, err, c.want)
		}
	}
}

// FuzzScripts checks that no text makes the compiler or the machine panic, and that the State works afterwards.
func FuzzScripts(f *testing.F) {
	for _, seed := range []string{
		"local a, b = ... for i = 1, 3 do a, b = {i, x = a, ...}, function() return a, i end end return b()",
		"local t = setmetatable({}, {__index = function(t, k) return k .. 1 end, __call = next}) return t.x, t(), #t",
		"local c = coroutine.wrap(function(...) for k, v in pairs(arg or {}) do coroutine.yield(k) end end) c(1) return c()",
		"repeat local x = not KEYS[1] or 2 ^ -1 % 3 if x >= 0 then break elseif x then else end until x == [[a]]",
		"local t = {3, 1, 2} table.sort(t, function(a, b) t[#t + 1] = a return a > b end) return unpack(t, -1, 5)",
		"return xpcall(function() return ('a b'):gsub('(%w)', {a = 1}):format(1) end, loadstring('error(..., 2)'))",
		"local function f(n, ...) collectgarbage() while n > 0 do return f(n - 1, n, ...) end end return pcall(f, 9)",
		"return cjson.encode(cmsgpack.unpack(cmsgpack.pack(redis.call('echo', 1.5, ARGV[1]))))",
	} {
		f.Add(seed)
	}
	s := NewState()
	f.Fuzz(func(t *testing.T, text string) {
		if script, err := Compile(text, "user_script"); err == nil {
			runWithin(s, script, 1<<20, 5*time.Millisecond)
		}
		if got, err := runText(s, "return #KEYS", time.Minute); got != ":1\r\n" {
			t.Errorf("after the script: %q, %v", got, err)
		}
	})
}
