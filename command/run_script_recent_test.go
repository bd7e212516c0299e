package command

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"
)

// TestRecentNames looks each command up twice, so that names meet others in the same place.
func TestRecentNames(t *testing.T) {
	table, _ := newTable()
	var recent recentCalls
	all := [][][]byte{{[]byte("")}, {[]byte("nosuch")}, {[]byte("config"), []byte("nosuch")}}
	table.eachRow(func(r *row) { all = append(all, bytes.Split([]byte(r.full), []byte("|"))) })
	for _, words := range all {
		want, wantKnown := table.lookup(words)
		for range 2 {
			if got, known := recent.lookup(table, words); got != want || known != wantKnown {
				t.Fatalf("%q has another row", words)
			}
		}
	}
}

// TestTimesOfCalls checks which calls of scripts are timed.
func TestTimesOfCalls(t *testing.T) {
	table, _ := newTable()
	synctest.Test(t, func(t *testing.T) {
		var recent recentCalls
		call := func(name string, takes time.Duration) time.Duration {
			timing := recent.begin(table.find([]byte(name)))
			<-time.After(takes)
			return timing.end()
		}
		for i := range 2 * (untimedCalls + 1) {
			takes := time.Duration(1 + i)
			quick, slow, other := call("get", takes), call("hget", quickCall+takes), call("lrange", takes)
			if quick != time.Duration(1+i-i%(untimedCalls+1)) || slow != quickCall+takes || other != takes {
				t.Fatalf("calls %d count as %v, %v and %v", i, quick, slow, other)
			}
		}
	})
}
