package acl

import (
	"slices"
	"sync"
	"time"
)

// Denial is an entry of the Log.
type Denial struct {
	Reason  Reason
	Context string // "toplevel", "multi" or "lua"
	Object  string // the command, the key or the channel
	User    string

	Client string // describes the last client
	At     time.Time
	Count  int64
}

// Log has the last denials. Any goroutine may call its methods.
type Log struct {
	mu      sync.Mutex // guards entries
	entries []Denial   // the newest one is the last
}

// A denial that equals one of the last recentDenials, within groupTime, only counts in that entry.
const (
	recentDenials = 10
	groupTime     = time.Minute
)

// longestObject bounds the names in an entry, in bytes. Anybody who can connect can cause one.
const longestObject = 1024

// Add adds a denial, and keeps at most limit entries.
func (l *Log) Add(d Denial, limit int) {
	d.Object, d.User, d.Count = shorten(d.Object), shorten(d.User), 1
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := len(l.entries) - 1; i >= max(len(l.entries)-recentDenials, 0); i-- {
		e := &l.entries[i]
		if e.Reason == d.Reason && e.Context == d.Context && e.Object == d.Object && e.User == d.User && d.At.Sub(e.At) <= groupTime {
			d.Count += e.Count
			l.entries = slices.Delete(l.entries, i, i+1)
			break
		}
	}
	l.entries = append(l.entries, d)
	l.entries = l.entries[max(len(l.entries)-limit, 0):]
}

func shorten(s string) string {
	if len(s) <= longestObject {
		return s
	}
	return s[:longestObject] + "..."
}

// Last returns up to n entries, the newest one first.
func (l *Log) Last(n int) []Denial {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := slices.Clone(l.entries[len(l.entries)-min(n, len(l.entries)):])
	slices.Reverse(last)
	return last
}

// Reset removes all entries.
func (l *Log) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
}
