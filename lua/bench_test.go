package lua

import (
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/resp"
)

// fixedHost answers every command with the same string.
type fixedHost struct{ testHost }

var fixedReply = []byte("$2\r\n17\r\n")

func (*fixedHost) Call(int, [][]byte) ([]byte, error) { return fixedReply, nil }

var benchmarkScripts = []struct{ name, text string }{
	{"trivial", "return 1"},
	{"lock", "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end"},
	{"loop", "local x = 0 for i = 1, 10000 do x = (x * 31 + i) % 1000003 end return x"},
	{"calls", "local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end return fib(18)"},
	{"natives", "local n = 0 for i = 1, 3000 do n = n + math.floor(i / 3) + tonumber(ARGV[1]) end return n"},
	{"tables", "local t, n = {}, 0 for i = 1, 1000 do t[#t + 1] = {id = i, n = 2} end " +
		"for _, v in ipairs(t) do for _, x in pairs(v) do n = n + x end end return n"},
	{"strings", "local t, all = {}, {} for i = 1, 1000 do local k = 'job:' .. i t[k] = k:sub(3) all[i] = k:match('%d+') end " +
		"return #table.concat(all, ',')"},
	{"sort", "local t = {} for i = 1, 1000 do t[i] = i * 7919 % 1009 end table.sort(t, function(a, b) return a > b end)"},
	{"cjson", `local d = cjson.decode('[` + strings.Repeat(`{"id":"abcdef","n":12345,"tags":["a","b"]},`, 300) +
		`{}]') d[1].n = 0 return #cjson.encode(d)`},
}

func BenchmarkRun(b *testing.B) {
	s := NewState()
	for _, script := range benchmarkScripts {
		b.Run(script.name, func(b *testing.B) {
			out := resp.NewWriter(2, nil)
			r := Run{Script: mustCompile(b, script.text), Keys: [][]byte{[]byte("key")}, Args: [][]byte{[]byte("17")},
				Host: new(fixedHost), Out: out, Limit: time.Minute, Late: errLate}
			b.ReportAllocs()
			for b.Loop() {
				out.Truncate(0)
				if err := s.Run(&r); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkNewState(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		NewState()
	}
}

func BenchmarkCompile(b *testing.B) {
	text := strings.Repeat("do "+benchmarkScripts[5].text+" end ", 100)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		mustCompile(b, text)
	}
}
