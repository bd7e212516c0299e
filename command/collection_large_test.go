package command

import (
	"strconv"
	"strings"
	"testing"
)

// TestCopyOfLargeCollection checks that a copy has pages of its own, like the original. The larger hash is copied
// without locks.
func TestCopyOfLargeCollection(t *testing.T) {
	inOneSlot(t)
	for _, fields := range []int{2000, 50_000} {
		n := newGenericNode(t, 2)
		c := dialGeneric(t, n.addr)
		words := []string{"HSET", "h"}
		for i := range fields {
			words = append(words, strconv.Itoa(i), strings.Repeat("v", 100))
		}
		c.do(words...)
		entries := n.store.Stats().Keys
		payload, err := strconv.Unquote(c.do("DUMP", "h"))
		if err != nil {
			t.Fatal(err)
		}
		for i, copied := range [][]string{{"COPY", "h", "copy"}, {"RESTORE", "restored", "0", payload}} {
			if got := c.do(copied...); strings.HasPrefix(got, "-") {
				t.Fatalf("%s of %d fields: %s", copied[0], fields, got)
			}
			key := copied[2-i]
			if got, want := c.do("HLEN", key), ":"+strconv.Itoa(fields); got != want {
				t.Errorf("after %s, HLEN is %s, want %s", copied[0], got, want)
			}
			if got := c.do("HGET", key, "7"); got != c.do("HGET", "h", "7") {
				t.Errorf("after %s, a field is %s", copied[0], got)
			}
			if now, want := n.store.Stats().Keys, entries*int64(i+2); now < want*9/10 {
				t.Errorf("after %s there are %d entries, want about %d", copied[0], now, want)
			}
		}
	}
}
