package transfer

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/maphash"
	"io"
	"strings"
	"testing"
)

func commandOf(text string) *command {
	return &command{name: strings.ToUpper(strings.Fields(text)[0]), words: bytes.Fields([]byte(text))}
}

func TestPostponeExpiry(t *testing.T) {
	const ms, s = "35000000000007", "35000000007"
	for text, want := range map[string]string{
		"PEXPIREAT k # GT": ms, "EXPIREAT k #": s, "EXPIRE k #": s, "pexpire k #": ms, "SETEX k # v": s, "PSETEX k # v": ms,
		"SET k PX pxat #": ms, "SET k v NX EX #": s, "SET k v IFEQ EX PX #": ms, "GETEX k EXAT #": s, "INCREX k BYINT 7 PXAT #": ms,
		"MSETEX 2 PX 7 EX 7 NX PXAT #": ms, "RESTORE k # payload ABSTTL": ms, "RESTORE k # payload": ms,
		"RESTORE k 0 payload": "", "SET k PXAT 7": "", "MSETEX 1 PXAT 7": "", "MSETEX -9 k": "", "MSETEX 99 k v PX 7": "",
		"PEXPIREAT k soon": "", "EXPIRE k -1": "", "SET k v PX": "", "EXPIRE k": "", "RPUSH k PXAT 7": "",
	} {
		c := commandOf(strings.ReplaceAll(text, "#", "7"))
		c.postponeExpiry()
		if got := string(bytes.Join(c.words, []byte(" "))); got != strings.ReplaceAll(text, "#", want) {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}

func TestParsePosition(t *testing.T) {
	for want, reply := range map[string]any{
		"{7 false false}":     []any{"master", int64(7), []any{}},
		"{7 true false}":      []any{"slave", "h", int64(1), "connected", int64(7)},
		"{-1 true true}":      []any{"slave", "h", int64(1), "connect", int64(-1)},
		"{8 true true}":       "role:slave\r\nmaster_link_status:down\r\nmaster_repl_offset:8\r\n",
		"{8 false false}":     "role:master\r\nmaster_repl_offset:8\r\n",
		"no master_repl_offs": "role:slave\r\nmaster_repl_offset:-1\r\n",
		"ROLE has returned":   []any{"sentinel"},
	} {
		if got := fmt.Sprint(parsePosition(reply)); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", reply, got, want)
		}
	}
}

func TestParseShard(t *testing.T) {
	const other = "b :3@4 master - 0 0 1 connected 10-19 [7-<-a]\nc :5@6 master - 0 0 1 connected 20-22\n"
	for own, want := range map[string]string{
		"myself,master - 0 0 1 connected 0-5 9":       "7 slots",
		"myself,master - 0 0 1 connected":             "0 slots",
		"myself,slave c 0 0 1 connected":              "3 slots",
		"myself,master - 0 0 1 connected 0-9 [7->-b]": "moves slot 7",
		"myself,slave gone 0 0 1 connected":           "does not list",
		"master - 0 0 1 connected":                    "does not list",
	} {
		s, err := parseShard(other + "a :1@2 " + own + "\n")
		if got := fmt.Sprint(cmp.Or(s, new(shard)).size(), " slots ", err); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", own, got, want)
		}
	}
}

// TestRenewalAfterACopyFromAReplica: a replica hides a key that has expired by its clock. Its primary may have renewed it.
func TestRenewalAfterACopyFromAReplica(t *testing.T) {
	for _, replica := range []bool{false, true} {
		m := &mirror{
			loader: loader{report: NewReport(io.Discard, io.Discard)}, seed: maphash.MakeSeed(), offset: 9,
			expiries: map[uint64]int64{}, ahead: map[place]int64{}, stale: map[place]bool{},
		}
		p := place{0, "k"}
		if err := m.store(p, keyCopy{position{offset: 5, replica: replica}, []any{nil, int64(-2)}}); err != nil {
			t.Fatal(err)
		}
		m.plan(commandOf("PERSIST k"), []place{p})
		if m.stale[p] != replica {
			t.Errorf("replica: %v; the key is copied again: %v", replica, m.stale[p])
		}
	}
}
