package command

import "time"

// recentCalls is what an interpreter remembers of the commands that its scripts have called. Finding the row and reading
// the clock twice would take as long as a simple command itself.
type recentCalls struct {
	names [32]recentName
	times []callTime // by the index of the row
	began time.Time  // when the first call was timed
}

// recentName is the row for a name in the spelling of a script.
type recentName struct {
	name string
	row  *row
}

// lookup is table.lookup.
func (r *recentCalls) lookup(t *table, words [][]byte) (_ *row, known bool) {
	name := words[0]
	if len(name) < 2 {
		return t.lookup(words)
	}
	x := &r.names[(len(name)+int(name[0])*5+int(name[1])*3+int(name[len(name)-1]))%len(r.names)]
	if x.name == string(name) {
		return x.row, true
	}
	found, known := t.lookup(words)
	if found != nil && found.parent == nil && found.table == nil {
		x.name, x.row = string(name), found
	}
	return found, known
}

// A command with the flag fast that has taken less than quickCall is not timed at its next untimedCalls calls. They count with the
// same time.
const (
	quickCall    = 2 * time.Microsecond
	untimedCalls = 7
)

// callTime is the time of the last call of a command that was timed.
type callTime struct {
	took    time.Duration
	untimed int // calls that may still count with it
}

// timing measures one call.
type timing struct {
	calls *recentCalls
	row   *row
	began time.Duration // since calls.began; negative if the call is not timed
}

// begin must be called before a command runs.
func (r *recentCalls) begin(of *row) timing {
	if r.times == nil {
		r.began = time.Now()
	}
	for len(r.times) <= of.index {
		r.times = append(r.times, callTime{})
	}
	last := &r.times[of.index]
	if last.untimed > 0 {
		last.untimed--
		return timing{r, of, -1}
	}
	return timing{r, of, time.Since(r.began)}
}

// end returns the time of the call.
func (t timing) end() time.Duration {
	last := &t.calls.times[t.row.index]
	if t.began >= 0 {
		last.took = time.Since(t.calls.began) - t.began
		if last.took < quickCall && t.row.has(fast) {
			last.untimed = untimedCalls
		}
	}
	return last.took
}
