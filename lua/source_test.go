package lua

import (
	"runtime"
	"strings"
	"testing"

	"github.com/rldb/rldb/lua/internal/syntax"
)

// TestHostileSource checks that a source which would need much memory is refused early.
func TestHostileSource(t *testing.T) {
	const deep, long = "too many syntax levels", "too many tokens"
	for _, x := range []struct{ part, want string }{
		{"(", deep}, {"{", deep}, {"f(", deep}, {"a[", deep}, {"{a=1,", deep}, {"function() return ", deep},
		{"- ", deep}, {"not ", deep}, {"#", deep}, {"a..", deep}, {"a^", deep}, {"a^(a)^", deep}, {"1+", long}, {"1,", long},
	} {
		text := "return " + strings.Repeat(x.part, 600_000)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Compile(text, "user_script")
		runtime.ReadMemStats(&after)
		size := after.TotalAlloc - before.TotalAlloc
		if err == nil || !strings.Contains(err.Error(), x.want) || size > 100<<20 {
			t.Errorf("%q repeated: %d MB, %v", x.part, size>>20, err)
		}
	}
	if _, err := Compile("--"+strings.Repeat("x", syntax.MaxSource), "user_script"); err == nil {
		t.Error("a source above syntax.MaxSource was compiled")
	}
}

// TestLongSource checks that what only follows one another does not count as nested.
func TestLongSource(t *testing.T) {
	for _, part := range []string{
		"a = -a .. a ", "if -a then f(-a) elseif -a then end ", "while -a do end ", "repeat until -a ", "f'(((' --[[ ((( ]] ",
	} {
		if _, err := Compile("local a, f "+strings.Repeat(part, 10_001), "user_script"); err != nil {
			t.Errorf("%q repeated: %v", part, err)
		}
	}
}

// TestManyFunctions checks that functions are bounded and kept small.
func TestManyFunctions(t *testing.T) {
	const part = "a = function() end "
	if _, err := Compile(strings.Repeat(part, 10_001), "user_script"); err == nil || !strings.Contains(err.Error(), "too many functions") {
		t.Errorf("10,001 functions: %v", err)
	}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	script, err := Compile(strings.Repeat(part, 1000), "user_script")
	runtime.GC()
	runtime.ReadMemStats(&after)
	if size := int64(after.HeapAlloc - before.HeapAlloc); err != nil || size > 4<<20 {
		t.Errorf("1000 functions keep %d KB: %v", size>>10, err)
	}
	runtime.KeepAlive(script)
}
