package command

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/zeebo/xxh3"
	"pgregory.net/rapid"

	"github.com/rldb/rldb/engine"
)

// TestPartsOfLargeValues changes parts of strings that are too large to be copied each time, and compares
// them with slices. DIGEST also finds a wrong checksum.
func TestPartsOfLargeValues(t *testing.T) {
	c := dialGeneric(t, startNode(t).addr)
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{0, 5000, 5000, 200_000, 200_000, engine.Large + 5}).Draw(t, "size")
		v := []byte(strings.Repeat("7", size))
		c.do("SET", "k", string(v))
		ends := func(end int) {
			v = append(v, make([]byte, max(end-len(v), 0))...)
		}
		for range rapid.IntRange(1, 10).Draw(t, "commands") {
			var got, want string
			do := func(words ...any) {
				got = c.do(strings.Fields(fmt.Sprintln(words...))...)
			}
			at := rapid.IntRange(0, len(v)).Draw(t, "at")
			beyond := at + rapid.SampledFrom([]int{0, 0, 0, 9, 9, 100_000, engine.Large}).Draw(t, "beyond")
			text := strings.Repeat("x", rapid.SampledFrom([]int{1, 30, 9000}).Draw(t, "length"))
			switch rapid.IntRange(0, 6).Draw(t, "command") {
			case 0:
				do("APPEND", "k", text)
				v = append(v, text...)
				want = fmt.Sprint(":", len(v))
			case 1:
				do("SETRANGE", "k", beyond, text)
				ends(beyond + len(text))
				copy(v[beyond:], text)
				want = fmt.Sprint(":", len(v))
			case 2:
				do("SETBIT", "k", 8*beyond+7, 1)
				ends(beyond + 1)
				want = fmt.Sprint(":", v[beyond]&1)
				v[beyond] |= 1
			case 3:
				do("BITFIELD", "k", "SET", "u8", 8*beyond, 77, "GET", "u8", 8*beyond, "INCRBY", "u8", 8*beyond+8, 1)
				ends(beyond + 2)
				want = fmt.Sprintf("[:%d :77 :%d]", v[beyond], v[beyond+1]+1)
				v[beyond], v[beyond+1] = 77, v[beyond+1]+1
			case 4:
				do("GETRANGE", "k", at, at+5)
				want = strconv.Quote(string(v[at:min(at+6, len(v))]))
			case 5:
				do("GETBIT", "k", 8*at+7)
				want = ":0"
				if at < len(v) {
					want = fmt.Sprint(":", v[at]&1)
				}
			case 6:
				do("STRLEN", "k")
				want = fmt.Sprint(":", len(v))
			}
			if got != want {
				t.Fatalf("got %s, want %s", got, want)
			}
		}
		if got, want := c.do("DIGEST", "k"), fmt.Sprintf(`"%016x"`, xxh3.Hash(v)); got != want {
			t.Fatalf("the value has the hash %s, want %s", got, want)
		}
	})
}
