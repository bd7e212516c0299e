package integration

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"testing"
)

// TestLuaGenerated compares the results of generated programs with those of redis-server. RLDB_SEED is the seed of the
// first program.
func TestLuaGenerated(t *testing.T) {
	t.Parallel()
	programs := 500
	if soak() {
		programs = 100_000
	}
	completed := 0
	compareScripts(t, programs, luaProgram, func(reply frame) {
		if strings.HasSuffix(reply.str(), "\ntrue,nil") {
			completed++
		}
	})
	t.Logf("%d of %d programs ran to their end", completed, programs)
	if completed < programs*9/10 && !t.Failed() {
		t.Error("too many programs end with an error")
	}
}

// TestLuaSyntaxErrors compares the errors of the compilers, for generated programs that have lost or gained some bytes.
func TestLuaSyntaxErrors(t *testing.T) {
	t.Parallel()
	programs := 200
	if soak() {
		programs = 20_000
	}
	compareScripts(t, programs, func(seed uint64) string {
		text := luaProgram(seed)
		strays := []string{"", "", " end ", "(", ")", "'", "=", "...", " break ", "[[", "[=", "1x", ",", "\n", "\\", "~", "--[["}
		at := int(seed * 7919 % uint64(len(text)-3))
		text = text[:at] + strays[seed%uint64(len(strays))] + text[at+int(seed%3):]
		return "return select(2, loadstring([======[" + text + "]======], 'text')) or 'compiled'"
	}, func(frame) {})
}

// compareScripts runs the scripts of n seeds on both servers. note gets each reply that they agree on.
func compareScripts(t *testing.T, n int, script func(seed uint64) string, note func(reply frame)) {
	subject := mustDial(t, startNode(t, nodeOptions{engine: "memory"}).addr)
	redis := mustDial(t, startRedis(t, nodeOptions{}).addr)
	first, _ := strconv.ParseUint(os.Getenv("RLDB_SEED"), 10, 64) // 0 if it is not set
	differences := 0
	for seed := first; seed < first+uint64(n); seed++ {
		text := script(seed)
		request := appendCommand(nil, "EVAL", text, "0")
		must(t, subject.send(request))
		must(t, redis.send(request))
		got, err := subject.read()
		must(t, err)
		want, err := redis.read()
		must(t, err)
		if seed%100 == 0 {
			subject.mustDo(t, "SCRIPT", "FLUSH")
			redis.mustDo(t, "SCRIPT", "FLUSH")
		}
		if bytes.Equal(got.raw, want.raw) {
			note(want)
			continue
		}
		differences++
		if differences == 1 {
			t.Logf("the script of seed %d:\n%s", seed, text)
		}
		if differences <= 10 {
			a, b := firstDifferentLines(got.str(), want.str())
			t.Errorf("seed %d:\n got %.500q\nwant %.500q", seed, a, b)
		}
	}
	if differences > 0 {
		t.Errorf("%d of %d scripts have different results", differences, n)
	}
}

func firstDifferentLines(a, b string) (lineOfA, lineOfB string) {
	for lineOfA == lineOfB && a+b != "" {
		lineOfA, a, _ = strings.Cut(a, "\n")
		lineOfB, b, _ = strings.Cut(b, "\n")
	}
	return lineOfA, lineOfB
}
