package integration

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
)

// parseTxns parses transactions like "10-20 x+a=1 y=bc". This one was sent at 10 and answered at 20. It appended a to x,
// which then had the length 1, and it found b and c in y. A first word "refused" or "unknown" is its fate, and "then"
// makes it follow the previous one in a pipeline.
func parseTxns(t *testing.T, lines []string) (history []*listTxn) {
	for _, line := range lines {
		x, words := &listTxn{}, strings.Fields(line)
		for ; !strings.Contains(words[0], "-"); words = words[1:] {
			if words[0] == "then" {
				x.follows = history[len(history)-1]
			} else {
				x.fate = map[string]fate{"refused": fateRefused, "unknown": fateUnknown}[words[0]]
			}
		}
		var sent, received time.Duration
		_, err := fmt.Sscanf(words[0], "%d-%d", &sent, &received)
		must(t, err)
		x.sent, x.received = sent, received
		for _, word := range words[1:] {
			command, reply, _ := strings.Cut(word, "=")
			var s listStep
			s.key, s.element, _ = strings.Cut(command, "+")
			if s.element == "" {
				s.read = strings.Split(reply, "")
			} else {
				s.length, _ = strconv.Atoi(reply)
			}
			x.steps = append(x.steps, s)
		}
		history = append(history, x)
	}
	return history
}

func TestCheckAppends(t *testing.T) {
	const cycle = "no order explains"
	for _, tt := range []struct {
		name    string
		history []string
		x, y    string // the final lists
		want    string // in the error; "": none
	}{
		{"one after another", []string{"1-2 x+a=1 y+b=1", "3-4 x=a y=b x+c=2 x=ac"}, "ac", "b", ""},
		{"a read during a write is before it", []string{"1-4 x+a=1 y+b=1", "2-3 x= y="}, "a", "b", ""},
		{"a read during a write is after it", []string{"2-4 x+a=1 y+b=1", "1-3 x=a y=b"}, "a", "b", ""},
		{"a write in doubt has no effect", []string{"unknown 1-2 x+a y+b", "3-4 x= y="}, "", "", ""},
		{"a write in doubt takes effect late", []string{"unknown 1-2 x= x+a y+b", "3-4 x= y="}, "a", "b", ""},
		{"a read between two commands of a pipeline", []string{"1-9 x+a=1", "then 1-9 y+b=1", "2-3 x=a y="}, "a", "b", ""},

		{"a lost write", []string{"1-2 x+a=1 y+b=1"}, "a", "", "are lost"},
		{"a write takes effect twice", []string{"1-2 x+a=1"}, "aa", "", "twice"},
		{"an element from nowhere", []string{"1-2 x+a=1"}, "a", "a", "no client has appended"},
		{"a refused write takes effect", []string{"refused 1-2 x+a"}, "a", "", "refused appends"},
		{"half of a write in doubt", []string{"unknown 1-2 x+a y+b"}, "", "b", "only 1 of 2"},
		{"a wrong length", []string{"1-4 x+a=1", "2-3 x+b=1"}, "ab", "", "is element 2"},
		{"a read of an undone write", []string{"unknown 1-2 x+a", "3-4 x=a"}, "", "", "no beginning"},
		{"a read in another order", []string{"1-2 x+a=1", "3-4 x+b=2", "5-6 x=ba"}, "ab", "", "no beginning"},
		{"a write inside a transaction", []string{"1-4 x= x+b=2", "2-3 x+a=1"}, "ab", "", "changed inside"},
		{"a transaction misses its own write", []string{"1-2 x+a=1 x="}, "a", "", "changed inside"},
		{"a read inside a transaction", []string{"1-4 x+a=1 x+b=2", "2-3 x=a"}, "ab", "", cycle},
		{"half of a transaction is read", []string{"1-4 x+a=1 y+b=1", "2-3 x=a y="}, "a", "b", cycle},
		{"two lists have different orders", []string{"1-4 x+a=1 y+b=2", "2-3 x+c=2 y+d=1"}, "ac", "db", cycle},
		{"write skew", []string{"1-4 x= y+b=1", "2-3 y= x+a=1"}, "a", "b", cycle},
		{"two readers see different orders", []string{"1-9 x+a=1", "1-9 y+b=1", "1-9 x=a y=", "1-9 x= y=b"}, "a", "b", cycle},
		{"a stale read", []string{"1-2 x+a=1", "3-4 y+b=1", "5-6 x="}, "a", "b", cycle},
		{"a read of a later write", []string{"1-2 x=a", "unknown 3-4 x+a"}, "a", "", cycle},
		{"a read goes back", []string{"unknown 1-2 x+a", "3-4 x=a", "5-6 x="}, "a", "", cycle},
		{"writes against the order of time", []string{"1-2 x+a=1", "3-4 y+b=1", "0-9 x= y=b"}, "a", "b", cycle},
		{"writes against their pipeline", []string{"1-9 x+a=1", "then 1-9 y+b=1", "2-3 x= y=b"}, "a", "b", cycle},
		{"reads against their pipeline", []string{"1-9 x+a=1 y+b=1", "1-9 x=a", "then 1-9 y="}, "a", "b", cycle},
		{"a read overtakes a write of its pipeline",
			[]string{"1-9 x+a=1", "then 1-9 y=", "1-9 y+b=1", "then 1-9 x="}, "a", "b", cycle},
	} {
		t.Run(tt.name, func(t *testing.T) {
			final := map[string][]string{"x": strings.Split(tt.x, ""), "y": strings.Split(tt.y, "")}
			err := checkAppends(parseTxns(t, tt.history), final)
			if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("the error is %v, want %q", err, tt.want)
			}
		})
	}
}
