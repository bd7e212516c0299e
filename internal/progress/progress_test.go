package progress

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLine(t *testing.T) {
	for _, tt := range []struct {
		unit        string
		done, total int64
		want        string
	}{
		{"keys", 0, 0, "x 0 keys, 0 keys/s"},
		{"keys", 50, 0, "x 50 keys, 25 keys/s"},
		{"keys", 0, 10, "x [------------------------]   0% 0 keys, 0 keys/s"},
		{"keys", 999, 1000, "x [#######################-]  99% 999 keys, 499 keys/s, 1s left"},
		{"keys", 12, 10, "x [########################] 100% 12 keys, 6 keys/s"},
		{Bytes, 1_500_000, 6_100_000, "x [#####-------------------]  24% 1.5 MB, 750.0 kB/s, 7s left"},
	} {
		if got := line("x", tt.unit, tt.done, tt.total, 2*time.Second); got != tt.want {
			t.Errorf("%d of %d: %q, want %q", tt.done, tt.total, got, tt.want)
		}
	}
}

func TestBar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		b := start(&out, "copy", "keys", func() int { return 12 })
		tick := func() {
			<-time.After(drawTime)
			synctest.Wait()
		}
		b.Add(7)
		tick()
		fmt.Fprint(b.Above(&out), "half a")
		tick()
		fmt.Fprintln(b.Above(&out), " line")
		b.Add(1)
		tick()
		b.Close()
		b.Close()
		tick()
		want := "^copy 7 keys^half a line\n^copy 8 keys^"
		if got := strings.ReplaceAll(out.String(), eraseLine, "^"); got != want {
			t.Errorf("the terminal gets %q, want %q", got, want)
		}
	})
}

func TestNoBarOnPipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	b := Start(w, "copy", "keys")
	defer b.Close()
	b.Set(1, 2)
	b.Add(1)
	if b != nil || b.Above(w) != w {
		t.Error("a pipe gets a bar")
	}
}
