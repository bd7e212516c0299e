package command

import (
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"time"
)

// With forward, clients take any member for the whole database. They may change a setting at one member, and then use
// a key that another one leads. So these members share the settings that decide how keys behave. The latest CONFIG SET
// of each wins.

// sharedNames are the shared settings, each with a function that returns its value.
var sharedNames = map[string]func(*Server) string{
	"notify-keyspace-events": func(s *Server) string { return s.Settings().Events }, // CONFIG GET may hide a letter
	"maxmemory-policy":       func(s *Server) string { return s.setting("maxmemory-policy", "") },
}

// sharedSettings has the latest values that this node knows of. They are stored only with forward all.
type sharedSettings struct {
	file File // nil if there is none; it is set before clients connect

	saving sync.Mutex             // is held while the file is written, and guards saved. It comes before mu
	saved  map[string]sharedValue // what the file has

	mu     sync.Mutex // guards the field below
	values map[string]sharedValue
}

// sharedValue is the result of a CONFIG SET.
type sharedValue struct {
	Stamp int64 // the cluster's time in ms, or more than the previous stamp
	Text  string
}

func (v sharedValue) after(w sharedValue) bool {
	return v.Stamp > w.Stamp || v.Stamp == w.Stamp && v.Text > w.Text
}

// actsAsOne reports whether this node is a member that shows the cluster to its clients as one server.
func (s *Server) actsAsOne() bool { return s.cluster != nil && s.Settings().Forward }

// sharedAmong returns the names of the settings in a CONFIG SET that this node shares, and the other names.
func (s *Server) sharedAmong(pairs [][2]string) (shared, own []string) {
	for _, p := range pairs {
		if name := firstNames.Replace(strings.ToLower(p[0])); s.shares(name) {
			shared = append(shared, name)
		} else {
			own = append(own, name)
		}
	}
	return shared, own
}

// unshare notes that this node has changed some settings alone. It takes the members' values when it shares them again.
func (s *Server) unshare(names []string) {
	x := &s.shared
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, name := range names {
		delete(x.values, name)
	}
}

// share makes this node's values of some settings the latest ones, and waits for the members that can be reached.
func (s *Server) share(names []string) error {
	x, now := &s.shared, s.store.Now(time.Now())
	x.mu.Lock()
	for _, name := range names {
		x.values[name] = sharedValue{max(x.values[name].Stamp+1, now), s.sharedText(name)}
	}
	x.mu.Unlock()
	s.cluster.ShareSettings()
	if s.sharesAll() {
		return notEverywhere(s.exchangeSettings())
	}
	return nil
}

// SharedSettings returns the shared values for MergeSettings of another member, or nil if there are none.
func (s *Server) SharedSettings() []byte {
	x := &s.shared
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.values) == 0 || !s.actsAsOne() {
		return nil
	}
	text, _ := json.Marshal(x.values) // numbers and strings cannot fail
	return text
}

// MergeSettings takes those values of another member that are later than its own. It does not wait: while a client
// changes the settings it takes nothing, because members repeat their values.
func (s *Server) MergeSettings(shared []byte) error {
	var theirs map[string]sharedValue
	if err := json.Unmarshal(shared, &theirs); err != nil || !s.actsAsOne() {
		return err
	}
	_, err := s.mergeValues(theirs)
	return err
}

// mergeValues takes the values that are later than this node's. It returns false if a client's change was in the way.
func (s *Server) mergeValues(theirs map[string]sharedValue) (all bool, refused error) {
	x := &s.shared
	x.mu.Lock()
	defer x.mu.Unlock()
	all = true
	for name, v := range theirs {
		if !v.after(x.values[name]) || !s.shares(name) {
			continue
		}
		done, err := s.config.TrySet([][2]string{{name, v.Text}})
		all, refused = all && done, errors.Join(refused, err)
		if done && err == nil {
			x.values[name] = v
		}
	}
	return all, refused
}
