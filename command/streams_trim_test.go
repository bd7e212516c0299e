package command

import (
	"strconv"
	"testing"
)

// TestRoughTrim checks that XTRIM with ~ deletes whole blocks, whose size is a setting.
func TestRoughTrim(t *testing.T) {
	inOneSlot(t)
	n := newGenericNode(t, 2)
	set := *n.srv.Settings()
	set.BlockEntries = 10
	n.srv.SetSettings(set)
	c := dialGeneric(t, n.addr)
	for i := range 2005 {
		c.do("XADD", "s", strconv.Itoa(i+1), "field", "value")
	}
	for _, x := range []genericStep{
		{"XTRIM s MAXLEN ~ 1999", ":0"},
		{"XTRIM s MAXLEN ~ 1990", ":10"},
		{"XTRIM s MAXLEN ~ 0 LIMIT 9", ":0"},
		{"XTRIM s MAXLEN ~ 0 LIMIT 25", ":20"},
		{"XTRIM s MINID ~ 50", ":10"},
		{"XTRIM s MAXLEN ~ 0", ":1000"}, // 100 blocks
		{"XTRIM s MAXLEN 3", ":962"},
	} {
		if got := c.do(x.words(t)...); got != x.want {
			t.Errorf("%s replies %s, want %s", x.cmd, got, x.want)
		}
	}
}
