package console

import (
	"slices"

	"github.com/rldb/rldb/internal/overview"
)

const (
	mostSlow    = 20  // slow commands in a frame
	longestText = 400 // bytes of a command, a name or an error
)

// frame is what a page shows for one second. It is no interface for other programs.
type frame struct {
	Time       int64             `json:"time"` // in Unix milliseconds
	Self       string            `json:"self"` // the ID of the console's node
	Standalone bool              `json:"standalone"`
	User       string            `json:"user"`
	Missing    map[string]string `json:"missing"` // says for each part that is left out why; the keys are those of needs

	State  *overview.Cluster `json:"state,omitempty"` // without Ranges and Slow
	Ring   *ring             `json:"ring,omitempty"`  // only if it has changed
	P99    int64             `json:"p99,omitempty"`   // microseconds within which 99 % of the commands since the last frame have ended
	Slow   []slowCommand     `json:"slow,omitempty"`
	Unread []string          `json:"unread,omitempty"` // the members whose slow log is not in Slow
	Events []event           `json:"events,omitempty"`
}

type slowCommand struct {
	Time    int64  `json:"time"`
	Micros  int64  `json:"micros"`
	Command string `json:"command"`
	Member  string `json:"member"`
	Client  string `json:"client"`
	Name    string `json:"name"`
}

func (f *frame) shows(part string) bool { return f.Missing[part] == "" }

// fail leaves out the parts that come from the members.
func (f *frame) fail(err error) {
	for part := range needs {
		if part != "events" && f.shows(part) {
			f.Missing[part] = "The console cannot ask its node: " + visible(err.Error(), longestText)
		}
	}
}

// take adds the parts of a state that the frame shows.
func (f *frame) take(state *overview.Cluster) {
	if f.shows("ring") {
		f.Ring = ringOf(state)
	}
	for _, s := range state.Slow[:min(len(state.Slow), mostSlow)] {
		f.Slow = append(f.Slow, slowCommand{
			Time: s.Time.UnixMilli(), Micros: s.Micros, Command: commandLine(s.Args, longestText),
			Member: s.Member, Client: s.Client, Name: visible(s.ClientName, longestText),
		})
	}
	for _, m := range state.Members {
		if m.Error != "" || m.SlowError != "" {
			f.Unread = append(f.Unread, m.Address)
		}
	}
	rest := *state
	rest.Ranges, rest.Slow = nil, nil
	f.State = &rest
}

// ring is a short form of the ranges of a cluster, which may be thousands.
type ring struct {
	Members []string `json:"members"` // their IDs
	Runs    [][]int  `json:"runs"`    // the first slot, the last one, and indexes in Members: the primary, then other owners
}

func ringOf(state *overview.Cluster) *ring {
	r := new(ring)
	index := map[string]int{}
	for i, m := range state.Members {
		r.Members = append(r.Members, m.ID)
		index[m.ID] = i
	}
	for _, x := range state.Ranges {
		run := []int{x.From, x.To}
		for _, id := range slices.Concat([]string{x.Primary}, x.Owners) {
			if i, known := index[id]; known && !slices.Contains(run[2:], i) {
				run = append(run, i)
			}
		}
		r.Runs = append(r.Runs, run)
	}
	return r
}

func (r *ring) equal(other *ring) bool {
	return slices.Equal(r.Members, other.Members) && slices.EqualFunc(r.Runs, other.Runs, slices.Equal)
}
