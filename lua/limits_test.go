package lua

import (
	"errors"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/lua/internal/vm"
	"github.com/rldb/rldb/resp"
)

// runWithin runs a script with less memory than usual, and returns its first result.
func runWithin(s *State, script *Script, memory int, limit time.Duration) (result vm.Value, err error) {
	bounds := limits(limit, errLate)
	bounds.Memory = memory
	s.host, s.proto, s.json = new(testHost), 2, defaultJSON
	s.l.Begin(bounds, vm.Nil, 0)
	err = s.outcome(s.l.Run(func() { result = s.l.Apply(script.main) }))
	return result, err
}

func mustCompile(t testing.TB, text string) *Script {
	t.Helper()
	script, err := Compile(text, "user_script")
	if err != nil {
		t.Fatal(err)
	}
	return script
}

// allocations are expressions that allocate in different ways. They may use the number i and the string big.
var allocations = map[string]string{
	"table":     "{i, i, i, x = i}",
	"string":    "big .. i",
	"substring": "(big .. i):sub(1, 48)",
	"closure":   "(function() local a, b = i, i return function() return a, b end end)()",
	"iterator":  "(big .. i):gmatch('x')",
	"coroutine": "coroutine.create(function() end)",
	"suspended": "coroutine.wrap(function(s) coroutine.yield(function() return i end, s) end)(big .. i)",
	"stack":     "coroutine.wrap(function(s, n) coroutine.yield(function() return n end) end)(big .. i)",
	"metatable": "setmetatable({}, {big .. i})",
	"key":       "{[big .. i] = true}",
	"code":      "loadstring('return \"' .. big .. '\"')",
	"JSON":      "cjson.decode('[{\"a\":\"' .. big .. '\"}]')",
	"reply":     "redis.call('echo', big)",
}

// TestMemory checks that what a script keeps counts, and that its garbage does not. One State runs all scripts.
func TestMemory(t *testing.T) {
	s := NewState()
	for name, value := range allocations {
		loop := "local t, big = {}, ('x'):rep(300) for i = 1, 20000 do t[i % size + 1] = " + value + " end"
		if _, err := runWithin(s, mustCompile(t, "local size = 1e9 "+loop), 1<<20, time.Minute); err != ErrMemory {
			t.Errorf("%s, kept: %v", name, err)
		}
		if _, err := runWithin(s, mustCompile(t, "local size = 10 "+loop), 1<<20, time.Minute); err != nil {
			t.Errorf("%s, as garbage: %v", name, err)
		}
	}
	for script, want := range map[string]error{
		"local s, t = ('x'):rep(9e5), {} for i = 1, 1000 do t[i] = s end collectgarbage()":               nil,
		"for i = 1, 20 do local s = ('x'):rep(9e5) end":                                                  nil,
		"local s = ('x'):rep(6e5) pcall(string.upper, s)":                                                ErrMemory,
		"cjson.decode('[' .. ('[],'):rep(3e4) .. '1]')":                                                  ErrMemory,
		"cmsgpack.unpack('\\220\\255\\255' .. ('\\144'):rep(65535))":                                     ErrMemory,
		"local s = ('x'):rep(1e5) .. 'y' local function f() s:gsub('y', f) end f()":                      ErrMemory,
		"local function f(...) return 1 + f(1, ...) end pcall(f)":                                        ErrMemory,
		"local function f() local s = ('x'):rep(1e5) coroutine.resume(coroutine.create(f)) end pcall(f)": ErrMemory,
	} {
		if _, err := runWithin(s, mustCompile(t, script), 1<<20, time.Minute); err != want {
			t.Errorf("%s: %v, want %v", script, err, want)
		}
	}
}

// TestMemoryIsExact compares the meter with Go's heap.
func TestMemoryIsExact(t *testing.T) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	s := NewState()
	for name, value := range allocations {
		script := mustCompile(t, "local t, big = {}, ('x'):rep(300) for i = 1, 4096 do t[i] = "+value+" end collectgarbage() return t")
		before := heap()
		kept, err := runWithin(s, script, MaxMemory, time.Minute)
		ratio := float64(s.l.Used()) / float64(heap()-before)
		if err != nil || ratio < 0.8 || ratio > 1.2 {
			t.Errorf("%s: the meter counts %.2f of the heap; %v", name, ratio, err)
		}
		runtime.KeepAlive(kept)
	}
}

// weighingHost notes the size of Go's heap at each command.
type weighingHost struct {
	testHost
	heap []uint64
}

func (h *weighingHost) Call(proto int, words [][]byte) ([]byte, error) {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	h.heap = append(h.heap, stats.HeapAlloc)
	return h.testHost.Call(proto, words)
}

// TestDroppedTablesKeepNothing checks that the tables which a machine lends keep no memory that the meter does not see.
func TestDroppedTablesKeepNothing(t *testing.T) {
	host := new(weighingHost)
	script := mustCompile(t, "redis.call('null') for i = 1, 40 do local t = {('x'):rep(1e6)} end collectgarbage() redis.call('null')")
	err := NewState().Run(&Run{Script: script, Host: host, Out: resp.NewWriter(2, nil), Limit: time.Minute})
	if err != nil || host.heap[1] > host.heap[0]+20e6 {
		t.Errorf("the heap has these sizes: %d; %v", host.heap, err)
	}
}

// TestMemoryOfLibrary checks that a library cannot collect memory over many calls.
func TestMemoryOfLibrary(t *testing.T) {
	library := mustCompile(t, "local kept = {} redis.register_function('f', function() kept[#kept + 1] = ('x'):rep(1e8) end)")
	s := NewState()
	for call, want := range []error{nil, nil, ErrMemory, nil} {
		err := s.Run(&Run{Script: library, Function: "f", Host: new(testHost), Out: resp.NewWriter(2, nil), Limit: time.Minute})
		if err != want {
			t.Errorf("call %d: %v, want %v", call, err, want)
		}
	}
}

// killingHost kills the script at its first command.
type killingHost struct {
	testHost
	s *State
}

func (h *killingHost) Call(proto int, words [][]byte) ([]byte, error) {
	h.s.Kill()
	return h.testHost.Call(proto, words)
}

// TestKill checks that each kind of long work counts as steps: the script is killed before the work, and must not
// complete it. No clock is involved. One State runs all scripts.
func TestKill(t *testing.T) {
	const prepare = "local s, t, empty = ('x'):rep(1e6), {}, {} for i = 1, 1e5 do t[i] = i empty[i] = i end " +
		"for i = 1, 1e5 do empty[i] = nil end local copy, json = s:upper():lower(), cjson.encode(t) redis.call('ok') "
	s := NewState()
	for _, work := range []string{
		"for i = 1, 1e5 do end", "local i = 0 while i < 1e5 do i = i + 1 end", "local i = 0 repeat i = i + 1 until i > 1e5",
		"for _ in pairs(t) do end", "for _ in ipairs(t) do end", "next(empty)", "pcall(function() for i = 1, 1e5 do end end)",
		"local function f(n) if n > 0 then return f(n - 1) end end f(1e5)",
		"coroutine.resume(coroutine.create(function() for i = 1, 1e5 do end end))",
		"local _ = s == copy", "local _ = s < copy", "local _ = t[s]", "local _ = s .. s", "tonumber(s)", "tonumber(s, 36)",
		"s:find('y', 1, true)", "s:find('%d')", "s:gsub('y', '')", "s:gmatch('y')()", "s:rep(2)", "s:upper()", "s:reverse()",
		"s:sub(2)", "string.format('%q', s)", "s:format()", "table.sort(t)", "table.concat(t)", "table.insert(t, 1, 0)",
		"table.remove(t, 1)", "table.maxn(t)", "unpack(t, 1, 7000)", "cjson.encode(t)", "cjson.decode(json)", "cmsgpack.pack(t)",
		"struct.size(s)", "redis.sha1hex(s)", "loadstring(s)", "collectgarbage()", "return t",
	} {
		err := s.Run(&Run{Script: mustCompile(t, prepare+work), Host: &killingHost{s: s}, Out: resp.NewWriter(2, nil), Limit: time.Hour})
		if !errors.Is(err, ErrKilled) || !s.Ended() {
			t.Errorf("%s: %v", work, err)
		}
	}
	if got, err := runText(s, "return 1", time.Minute); got != ":1\r\n" || s.Ended() {
		t.Errorf("afterwards: %q, %v", got, err)
	}
}

// TestTableWork checks that ways to use a table take a number of steps that is linear. It counts them by the memory
// that resizing allocates.
func TestTableWork(t *testing.T) {
	for _, script := range []string{
		"local t = {} for i = 1, 1024 do t[-i] = i end for i = 1025, 20000 do t[1024 - i] = nil t[-i] = i end",
		"local t = {} for i = 1, 20000 do t[i] = i t[i - 1000] = nil end",
		"local t = {} for i = 20000, 1, -1 do t[i] = i end",
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := runText(NewState(), script, time.Minute)
		runtime.ReadMemStats(&after)
		if size := after.TotalAlloc - before.TotalAlloc; err != nil || size > 8<<20 {
			t.Errorf("%s: %d MB, %v", script, size>>20, err)
		}
	}
}

// TestAllocations checks that nothing is allocated for a script that calculates, calls functions and makes a small table.
func TestAllocations(t *testing.T) {
	s, out := NewState(), resp.NewWriter(2, nil)
	r := &Run{Script: mustCompile(t, "local n = 0 for i = 1, 100 do n = math.max(n, i % 7) end return {n}"), Out: out, Limit: time.Minute}
	if n := testing.AllocsPerRun(100, func() {
		out.Truncate(0)
		s.Run(r)
	}); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

// TestTablesBeginEmpty runs a script twice, which fills its small tables and more than the machine lends.
func TestTablesBeginEmpty(t *testing.T) {
	s := NewState()
	for range 2 {
		_, err := runText(s, `
			assert(KEYS.x == nil and #KEYS == 1 and getmetatable(KEYS) == nil)
			KEYS.x = 1
			local all = setmetatable(KEYS, {})
			for i = 1, 2100 do
				local t = {i, nil, a = i}
				assert(t[2] == nil and t.b == nil)
				t[2], t.b, all[i] = -i, -i, t
			end
			for i, t in ipairs(all) do assert(t[1] == i and t[2] == -i and t.a == i and t.b == -i) end`, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestLibrariesCountMemory gives scripts little memory and much time, so that only the count of memory can end them.
func TestLibrariesCountMemory(t *testing.T) {
	for name, script := range map[string]string{
		"doubling": "local s = 'x' while true do s = s .. s end",
		"format":   "local s = string.rep('x', 3e6) return string.format('%s%s', s, s)",
		"gsub":     "return string.gsub(string.rep('x', 1e4), 'x', string.rep('y', 1e4))",
		"concat":   "local t, s = {}, string.rep('x', 1e5) for i = 1, 1000 do t[i] = s end return table.concat(t)",
		"table":    "local t = {} for i = 1, 1e7 do t[i] = {i} end",
	} {
		if _, err := runWithin(NewState(), mustCompile(t, script), 8<<20, time.Hour); err != ErrMemory {
			t.Errorf("%s: error %v, want %v", name, err, ErrMemory)
		}
	}
}

// TestJoinedNumbersKeepNoRoom keeps strings that were joined from many short numbers. They must not use much more
// memory than is counted for them.
func TestJoinedNumbersKeepNoRoom(t *testing.T) {
	script := mustCompile(t, "local t, n = {}, 1 for i = 1, 20000 do t[i] = "+strings.Repeat("n..", 149)+"n end return t")
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	result, err := runWithin(NewState(), script, 8<<20, time.Hour)
	runtime.GC()
	runtime.ReadMemStats(&after)
	runtime.KeepAlive(result)
	if grown := int64(after.HeapAlloc - before.HeapAlloc); err != nil || grown > 16<<20 {
		t.Errorf("the result keeps %d bytes, error %v", grown, err)
	}
}

// logKiller kills the script that calls it, and counts the calls.
type logKiller struct {
	testHost
	state *State
	lines int
}

func (h *logKiller) Log(int, string) {
	h.state.Kill()
	h.lines++
}

// TestKillWhileCallsReturn kills a script at the bottom of a recursion. The long code after each call must not run.
func TestKillWhileCallsReturn(t *testing.T) {
	s := NewState()
	host := &logKiller{state: s}
	script := mustCompile(t, "local function f(n) if n > 0 then f(n - 1) end local x, y = 1.5 "+
		strings.Repeat("y = x * x ", 20000)+" redis.log(0, 'returns') end f(1000)")
	err := s.Run(&Run{Script: script, Host: host, Limit: time.Hour})
	if err != ErrKilled || host.lines > 2 {
		t.Errorf("error %v after %d returns", err, host.lines)
	}
}

// TestCancelBeforeStart checks that a script and a function see a flag that was set before they began.
func TestCancelBeforeStart(t *testing.T) {
	const loop = "for i = 1, 1e5 do end"
	var cancel atomic.Bool
	s := NewState()
	for _, r := range []Run{
		{Script: mustCompile(t, loop)},
		{Script: mustCompile(t, "redis.register_function('f', function() "+loop+" end)"), Function: "f"},
	} {
		r.Host, r.Out = new(testHost), resp.NewWriter(2, nil)
		r.Limit, r.Cancel = time.Hour, &cancel
		for _, want := range []error{ErrKilled, nil} {
			cancel.Store(want != nil)
			if err := s.Run(&r); err != want {
				t.Errorf("function %q: error %v, want %v", r.Function, err, want)
			}
		}
	}
}
