package integration

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"testing"
	"time"
)

// never is the end of a command that may still take effect at any time.
const never = time.Duration(math.MaxInt64)

// writeKind is what a command does to its key.
type writeKind byte

const (
	writeSet writeKind = iota
	writeDelete
	writeIncr
)

// A clientWrite is a write command, and what its client knows of it. All times are since the start of the test.
type clientWrite struct {
	kind  writeKind
	key   string
	value string // of a writeSet; every write has its own value
	// began is when the client sent the last attempt, which is the acknowledged one, if any.
	began time.Duration
	// ended is when the command had taken effect for certain: the time of the acknowledgement. It is never if the
	// outcome of an attempt is unknown.
	ended time.Duration
	acked bool
	sent  int   // attempts that may have taken effect: all but the refused ones
	count int64 // the reply to an acknowledged writeIncr
}

// finalValue is what a key holds at the end of a test.
type finalValue struct {
	exists bool
	get    string   // the reply to GET
	values []string // those of RLDB.GET
}

// verdict is the result of checkWrites.
type verdict struct {
	writes, acked, unknown, refused int
	siblings                        int      // keys with more than one value
	lost                            []string // descriptions of lost writes
	wrong                           []string // descriptions of other errors
}

// checkWrites compares the writes of clients with what the keys hold at the end:
//
//   - An acknowledged SET is visible, or another write replaced it. The last write that may have replaced it ended
//     after this SET began, and it is a delete or its value is visible.
//   - The value that GET returns was not written before another acknowledged SET began.
//   - No visible value was written before an acknowledged delete began.
//   - A client wrote every visible value, and was not told that the write was refused.
//   - A counter is at least the number of acknowledged INCRs, and at most the number of attempts. No two INCRs got the
//     same reply.
//
// The second and the third rule hold only if no more than one node fails at a time.
func checkWrites(writes []clientWrite, final map[string]finalValue) verdict {
	var v verdict
	byKey := map[string][]clientWrite{}
	for _, w := range writes {
		v.writes++
		switch {
		case w.acked:
			v.acked++
		case w.sent > 0:
			v.unknown++
		default:
			v.refused++
		}
		byKey[w.key] = append(byKey[w.key], w)
	}
	for key, f := range final {
		if len(f.values) > 1 {
			v.siblings++
		}
		if f.exists != (len(f.values) > 0) || (f.exists && !slices.Contains(f.values, f.get)) {
			v.addWrong(key, "GET and RLDB.GET return different values: %+v", f)
		}
		if len(byKey[key]) == 0 && f.exists {
			v.addWrong(key, "it exists, and no client wrote it: %+v", f)
		}
	}
	for key, history := range byKey {
		if history[0].kind == writeIncr {
			v.checkCounter(key, history, final[key])
		} else {
			v.checkKey(key, history, final[key])
		}
	}
	return v
}

func (v *verdict) addLost(key, format string, args ...any) {
	v.lost = append(v.lost, key+": "+fmt.Sprintf(format, args...))
}

func (v *verdict) addWrong(key, format string, args ...any) {
	v.wrong = append(v.wrong, key+": "+fmt.Sprintf(format, args...))
}

// checkKey checks a key that clients set and delete.
func (v *verdict) checkKey(key string, history []clientWrite, f finalValue) {
	const none = time.Duration(-1)
	lastSet, lastDelete := none, none // when the last acknowledged ones began
	lastEnd := none                   // of a delete, or of a write whose value is visible
	writeOf := map[string]clientWrite{}
	for _, w := range history {
		if w.kind == writeSet {
			writeOf[w.value] = w
		}
		if w.acked && w.kind == writeSet {
			lastSet = max(lastSet, w.began)
		}
		if w.acked && w.kind == writeDelete {
			lastDelete = max(lastDelete, w.began)
		}
		if w.sent > 0 && (w.kind == writeDelete || slices.Contains(f.values, w.value)) {
			lastEnd = max(lastEnd, w.ended)
		}
	}
	for _, value := range f.values {
		w, known := writeOf[value]
		switch {
		case !known:
			v.addWrong(key, "no client wrote its value %q", value)
		case w.sent == 0:
			v.addWrong(key, "its value is %q, but that write was refused", value)
		case w.ended < lastDelete:
			v.addWrong(key, "its value %q, written until %v, is back after a delete that began at %v", value, w.ended,
				lastDelete)
		}
	}
	if w, known := writeOf[f.get]; f.exists && known && w.ended < lastSet {
		v.addWrong(key, "GET returns %q, written until %v, but a later write, which began at %v, was acknowledged",
			f.get, w.ended, lastSet)
	}
	for _, w := range history {
		if w.kind == writeSet && w.acked && w.began > lastEnd && !slices.Contains(f.values, w.value) {
			v.addLost(key, "the write of %q at %v was acknowledged; its values are %.200q, written until %v",
				w.value, w.began, f.values, lastEnd)
		}
	}
}

// checkCounter checks a key that clients only increment.
func (v *verdict) checkCounter(key string, history []clientWrite, f finalValue) {
	acked, sent := int64(0), int64(0)
	replies := map[int64]bool{}
	for _, w := range history {
		sent += int64(w.sent)
		if !w.acked {
			continue
		}
		acked++
		if replies[w.count] {
			v.addWrong(key, "two INCRs got the reply %d", w.count)
		}
		replies[w.count] = true
	}
	var n int64
	if f.exists {
		var err error
		n, err = strconv.ParseInt(f.get, 10, 64)
		if err != nil {
			v.addWrong(key, "the counter is %.100q, want a number", f.get)
			return
		}
	}
	if n < acked {
		v.addLost(key, "the counter is %d, but %d INCRs were acknowledged", n, acked)
	}
	if n > sent {
		v.addWrong(key, "the counter is %d, but clients sent only %d INCRs", n, sent)
	}
}

func (v verdict) String() string {
	return fmt.Sprintf("%d writes: %d acknowledged, %d unknown, %d refused; %d keys with siblings; %d lost, %d wrong",
		v.writes, v.acked, v.unknown, v.refused, v.siblings, len(v.lost), len(v.wrong))
}

// report logs the verdict, and fails the test if a write is lost or something is wrong.
func (v verdict) report(t *testing.T) {
	t.Helper()
	t.Log(v)
	for _, list := range [][]string{v.lost, v.wrong} {
		slices.Sort(list)
		for _, text := range list[:min(10, len(list))] {
			lostWrite(t, "%s", text)
		}
	}
	if len(v.lost) > 0 {
		lostWrite(t, "%d acknowledged writes in all", len(v.lost))
	}
	if v.acked == 0 {
		t.Error("no write was acknowledged")
	}
}
