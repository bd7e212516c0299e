package acl

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// The members of a cluster share their users. Each change of a user gets a stamp that exceeds all that its node
// has seen. Of two states of a user, the one with the greater stamp wins. So nodes that have merged the same
// changes have the same users, whatever the order was. Users that a node has only from its settings have no
// stamp, and are not shared.

// Changes are states of users, one a line: the stamp, and the user's line in an ACL file. For a deleted user
// the stamp is followed by the word deleted and the name.
type Changes []byte

// mostDeleted is the number of deleted users that are remembered at least.
// A node that has missed a deletion which is forgotten brings the user back.
const mostDeleted = 10_000

// lineOf returns the text of a state.
func lineOf(name string, u *User) string {
	if u == nil {
		return "deleted " + name
	}
	return u.text
}

// change is put for a change that other nodes must learn. It appends that to changes. The caller must hold mu.
func (x *Users) change(changes Changes, name string, u *User) Changes {
	x.put(name, u)
	if x.now == nil {
		return nil
	}
	x.latest = max(x.now(), x.latest+1)
	x.stamps[name] = x.latest
	return x.appendState(changes, name)
}

func (x *Users) appendState(changes Changes, name string) Changes {
	return fmt.Appendf(changes, "%d %s\n", x.stamps[name], lineOf(name, x.user(name)))
}

// forgetDeleted forgets the oldest deletions if there are many. The caller must hold mu.
func (x *Users) forgetDeleted() {
	if len(x.stamps) <= len(x.accounts)+2*mostDeleted {
		return
	}
	var stamps []int64
	for name, stamp := range x.stamps {
		if x.accounts[name] == nil {
			stamps = append(stamps, stamp)
		}
	}
	slices.Sort(stamps)
	oldest := stamps[len(stamps)-mostDeleted]
	maps.DeleteFunc(x.stamps, func(name string, stamp int64) bool { return stamp < oldest && x.accounts[name] == nil })
}

// Shared returns the states of all shared users.
func (x *Users) Shared() (all Changes) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for _, name := range slices.Sorted(maps.Keys(x.stamps)) {
		all = x.appendState(all, name)
	}
	return all
}

// state is a parsed line of Changes.
type state struct {
	stamp int64
	name  string
	user  *User // nil if it was deleted
}

// Merge takes the changes that are newer than what it has, and returns these. It takes all that it can read,
// and reports the first line that it cannot.
func (x *Users) Merge(changes Changes) (news Changes, err error) {
	var states []state
	for line := range strings.Lines(string(changes)) {
		s, wrong := x.parseState(words(line))
		if wrong == nil {
			states = append(states, s)
		} else if err == nil {
			err = wrong
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, s := range states {
		have := x.stamps[s.name]
		if s.stamp > have || s.stamp == have && lineOf(s.name, s.user) > lineOf(s.name, x.user(s.name)) {
			x.put(s.name, s.user)
			x.stamps[s.name], x.latest = s.stamp, max(x.latest, s.stamp)
			news = x.appendState(news, s.name)
		}
	}
	x.forgetDeleted()
	return news, err
}

var errState = errors.New("a line is not the state of a user")

func (x *Users) parseState(all []string) (s state, err error) {
	if len(all) < 3 {
		return s, errState
	}
	s.name = all[2]
	s.stamp, err = strconv.ParseInt(all[0], 10, 63)
	if err != nil || s.stamp <= 0 {
		return s, errState
	}
	if all[1] == "deleted" && len(all) == 3 && s.name != Default {
		return s, nil
	}
	s.user, err = x.catalog.ParseLine(all[1:], false)
	if err != nil {
		return s, fmt.Errorf("user %.128q: %w", s.name, err)
	}
	return s, nil
}
