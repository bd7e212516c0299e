package command

import (
	"testing"
)

func TestStreams(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"XADD s 1-1 a 1", `"1-1"`},
		{"XADD s 1-* a 2 b 3", `"1-2"`},
		{"XADD s 5 a 4", `"5-0"`},
		{"XADD s 5 a 4", "-ERR The ID specified in XADD is equal or smaller than the target stream top item"},
		{"XLEN s", ":3"},
		{"TYPE s", "+stream"},
		{"XRANGE s - +", `[["1-1" ["a" "1"]] ["1-2" ["a" "2" "b" "3"]] ["5-0" ["a" "4"]]]`},
		{"XRANGE s 1 1", `[["1-1" ["a" "1"]] ["1-2" ["a" "2" "b" "3"]]]`},
		{"XRANGE s (1-1 (5-0", `[["1-2" ["a" "2" "b" "3"]]]`},
		{"XREVRANGE s + - COUNT 2", `[["5-0" ["a" "4"]] ["1-2" ["a" "2" "b" "3"]]]`},
		{"XDEL s 1-2 1-3", ":1"},
		{"XTRIM s MAXLEN 1", ":1"},
		{"XRANGE s - +", `[["5-0" ["a" "4"]]]`},
		{"XDEL s 5", ":1"},
		{"XLEN s", ":0"},
		{"EXISTS s", ":1"}, // unlike other collections, a stream exists without entries
		{"XADD s 5 a 4", "-ERR The ID specified in XADD is equal or smaller than the target stream top item"},
		{"XADD s MINID 7 6 a 4", `"6-0"`},
		{"XLEN s", ":0"},
		{"XADD missing NOMKSTREAM * a 1", "nil"},
		{"EXISTS missing", ":0"},
	})
}

func TestConsumerGroups(t *testing.T) {
	const noGroup = "-NOGROUP No such key 's' or consumer group 'other'"
	playInOneSlot(t, []genericStep{
		{"XGROUP CREATE s g $", "-ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to " +
			"use the MKSTREAM option to create an empty stream automatically."},
		{"XGROUP CREATE s g $ MKSTREAM", "+OK"},
		{"XGROUP CREATE s g 0", "-BUSYGROUP Consumer Group name already exists"},
		{"XADD s 1 a 1", `"1-0"`},
		{"XADD s 2 a 2", `"2-0"`},
		{"XADD s 3 a 3", `"3-0"`},
		{"XINFO GROUPS s", `[["name" "g" "consumers" :0 "pending" :0 "last-delivered-id" "0-0" "entries-read" nil "lag" :3]]`},
		{"XCLAIM s g c 0 1 3 4 FORCE JUSTID", `["1-0" "3-0"]`},
		{"XPENDING s g", `[:2 "1-0" "3-0" [["c" "2"]]]`},
		{"XDEL s 3", ":1"},
		{"XAUTOCLAIM s g d 0 0", `["0-0" [["1-0" ["a" "1"]]] ["3-0"]]`},
		{"XPENDING s g", `[:1 "1-0" "1-0" [["d" "1"]]]`},
		{"XPENDING s g IDLE 1000000 - + 10", "[]"},
		{"XACK s g 1 2", ":1"},
		{"XGROUP CREATECONSUMER s g c", ":0"},
		{"XGROUP DELCONSUMER s g c", ":0"},
		{"XPENDING s other", noGroup},
		{"XCLAIM s other c 0 1", noGroup},
		{"XACK s other 1", ":0"},
		{"XGROUP DESTROY s g", ":1"},
		{"XGROUP DESTROY s g", ":0"},
	})
}

// TestXRead needs the form of RESP2, in which the reply is no map.
func TestXRead(t *testing.T) {
	inOneSlot(t)
	playIn(t, 2, []genericStep{
		{"XADD s 1 a 1", `"1-0"`},
		{"XADD s 2 a 2", `"2-0"`},
		{"XADD t 3 a 3", `"3-0"`},
		{"XREAD STREAMS s t missing 1 0 0", `[["s" [["2-0" ["a" "2"]]]] ["t" [["3-0" ["a" "3"]]]]]`},
		{"XREAD COUNT 1 STREAMS s t 0 $", `[["s" [["1-0" ["a" "1"]]]]]`},
		{"XREAD STREAMS s $", "*-1"},
		{"XGROUP CREATE s g 0", "+OK"},
		{"XREADGROUP GROUP g c COUNT 1 STREAMS s >", `[["s" [["1-0" ["a" "1"]]]]]`},
		{"XREADGROUP GROUP g d NOACK STREAMS s >", `[["s" [["2-0" ["a" "2"]]]]]`},
		{"XREADGROUP GROUP g c STREAMS s >", "*-1"},
		{"XREADGROUP GROUP g c STREAMS s 0", `[["s" [["1-0" ["a" "1"]]]]]`},
		{"XREADGROUP GROUP g d STREAMS s 0", `[["s" []]]`},
		{"XDEL s 1", ":1"},
		{"XREADGROUP GROUP g c STREAMS s 0", `[["s" [["1-0" *-1]]]]`},
		{"XREADGROUP GROUP other c STREAMS s >", "-NOGROUP No such key 's' or consumer group 'other' in XREADGROUP with " +
			"GROUP option"},
	})
}
