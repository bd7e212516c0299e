package cli

import (
	"encoding/json"
	"flag"
	"fmt"
	"strings"
	"testing"
	"unicode"

	"github.com/rldb/rldb/internal/overview"
)

func TestStatusText(t *testing.T) {
	yes, no := &overview.Signal{Yes: true}, &overview.Signal{}
	state := &overview.Cluster{
		Name: "shop", N: 3, R: 2, W: 2, Verdict: overview.Degraded, Problems: []string{"c:1 is down: no answer"},
		Change: &overview.Change{State: "moving", Slots: 1, SlotsOf: 3, Bytes: 2500, Seconds: 2, SecondsLeft: 61},
		Members: []overview.Member{
			{
				ID: "0123456789", Address: "a:1", Zone: "east", Role: "leaving", Health: overview.Up, Version: "0.3.0", Ready: yes, SafeToStop: no,
				Keys: new(int64(7)), Memory: new(int64(1_500_000)), Disk: new(int64(9)), Lag: &overview.Lag{Hints: 2},
				Rates: &overview.Rates{Commands: 10.4, Latency: new(1500.0)},
			},
			{ID: "old", Address: "b:1", Health: overview.Up, Version: "0.1.0", Engine: "memory", Rates: &overview.Rates{}, Lag: &overview.Lag{}},
			{ID: "dead", Address: "c:1", Role: "active", Health: overview.Down, Error: "no answer"},
		},
	}
	const want = `Cluster shop is degraded: 2 of 3 members up, N=3 R=2 W=2

ADDRESS  ID        ZONE  VERSION  HEALTH       READY  SAFE TO STOP  KEYS  MEMORY  DISK  OPS/S  LATENCY  LAG
a:1      01234567  east  0.3.0    up, leaving  yes    no            7     1.5 MB  9 B   10     1.5 ms   2 hints
b:1      old       ?     0.1.0    up           ?      ?             ?     ?       -     0      -        none
c:1      dead      -     ?        down         ?      ?             ?     ?       ?     ?      ?        ?

Change: [##########--------------------]  33% 1 of 3 slots, 2.5 kB in 2s, about 1m1s left

! c:1 is down: no answer
`
	if got := statusText(state); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestServersTextStaysText(t *testing.T) {
	const bad = "\x1b[2J\r\n\t\x7f\u009b\u202e\U000e0001\xff"
	state := &overview.Cluster{Name: bad, Problems: []string{bad}, Members: []overview.Member{
		{ID: bad, Address: bad, Zone: bad, Role: bad, Version: bad},
	}}
	var lists tops
	lists.addHot(overview.Hot{Keys: []overview.HotKey{{Key: bad}}}, nil)
	lists.addBig(overview.Big{Keys: []overview.BigKey{{Key: bad, Type: bad}}}, nil)
	lists.addSlow([]overview.SlowCommand{{Member: bad, Args: []string{bad}, ClientName: bad}}, 1)
	var asJSON strings.Builder
	if err := writeJSON(&asJSON, state); err != nil {
		t.Fatal(err)
	}
	for text, lines := range map[string]int{statusText(state): 6, lists.text(): 11, asJSON.String(): 1} {
		unprintable := func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }
		if strings.ContainsFunc(text, unprintable) || strings.Count(text, "\n") != lines {
			t.Errorf("got %q, want %d printable lines", text, lines)
		}
	}
	var back overview.Cluster
	if err := json.Unmarshal([]byte(asJSON.String()), &back); err != nil || back.Name != strings.ToValidUTF8(bad, "\ufffd") {
		t.Errorf("the name comes back as %q, with the error %v", back.Name, err)
	}
}

func TestQuoted(t *testing.T) {
	for s, want := range map[string]string{"a:é": "a:é", "": `""`, "a b": `"a b"`, `\x00"`: `"\\x00\""`, "\x00\xff": `"\x00\xff"`} {
		if got := quoted(s); got != want {
			t.Errorf("%q: got %s, want %s", s, got, want)
		}
	}
}

func TestCutFlags(t *testing.T) {
	for line, want := range map[string]string{
		"a --json b --count 3":           "[a b] [] true 3",
		"a --port 1 --count=4 --cluster": "[a] [--port 1 --cluster] false 4",
		"--json=false -h":                "[] [-h] false 0",
		"--count":                        "--count needs a value",
		"--count x":                      `--count cannot be "x"`,
	} {
		set := flag.NewFlagSet("", flag.ContinueOnError)
		asJSON, count := set.Bool("json", false, ""), set.Int("count", 0, "")
		args, rest, err := cutFlags(strings.Fields(line), set)
		got := fmt.Sprint(args, rest, *asJSON, *count)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}
