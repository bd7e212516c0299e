package command

import (
	"strings"
	"testing"
)

func TestLCS(t *testing.T) {
	const matches = "*4 $7 matches |%2 $7 matches "
	// both adds the same end for both protocols
	both := func(tail string) string { return strings.ReplaceAll(matches, " |", " "+tail+"|") + tail }
	playStrings(t, []stringsStep{
		{"MSET a ohmytext b mynewtext", "+OK"},
		{"LCS a b", "$6 mytext"},
		{"LCS a b LEN", ":6"},
		{"LCS a b IDX", both("*2 *2 *2 :4 :7 *2 :5 :8 *2 *2 :2 :3 *2 :0 :1 $3 len :6")},
		{"LCS a b IDX idx", both("*2 *2 *2 :4 :7 *2 :5 :8 *2 *2 :2 :3 *2 :0 :1 $3 len :6")},
		{"LCS a b IDX WITHMATCHLEN", both("*2 *3 *2 :4 :7 *2 :5 :8 :4 *3 *2 :2 :3 *2 :0 :1 :2 $3 len :6")},
		{"LCS a b IDX MINMATCHLEN 4 WITHMATCHLEN", both("*1 *3 *2 :4 :7 *2 :5 :8 :4 $3 len :6")},
		{"LCS a b IDX MINMATCHLEN -4", both("*2 *2 *2 :4 :7 *2 :5 :8 *2 *2 :2 :3 *2 :0 :1 $3 len :6")},
		{"LCS a b IDX MINMATCHLEN 1 MINMATCHLEN 9", both("*0 $3 len :6")},
		{"LCS a a IDX WITHMATCHLEN", both("*1 *3 *2 :0 :7 *2 :0 :7 :8 $3 len :8")},
		{"LCS a b LEN WITHMATCHLEN", ":6"},
		{"LCS a b WITHMATCHLEN", "$6 mytext"},
		{"LCS a none", "$0 "},
		{"LCS none b LEN", ":0"},
		{"LCS none none IDX", both("*0 $3 len :0")},
		{"LCS a b IDX LEN", "-ERR If you want both the length and indexes, please just use IDX."},
		{"LCS a b IDX LEN FOO", "-ERR syntax error"},
		{"LCS a b MINMATCHLEN", "-ERR syntax error"},
		{"LCS a b MINMATCHLEN abc FOO", "-ERR value is not an integer or out of range"},
		{"LCS a", "-ERR wrong number of arguments for 'lcs' command"},
	})
}

func TestLCSMemoryLimit(t *testing.T) {
	n := newStringsNode(t)
	n.do("MSET", "a", strings.Repeat("a", 11584), "b", strings.Repeat("b", 11585))
	const tooMuch = "-ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"
	n.play(t, []stringsStep{
		{"LCS a a LEN", ":11584"},
		{"LCS b b LEN", tooMuch},
		{"LCS b b", tooMuch},
		{"LCS b b LEN IDX", "-ERR If you want both the length and indexes, please just use IDX."},
	})
}
