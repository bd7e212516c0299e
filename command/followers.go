package command

import (
	"sync"
	"time"
)

// Follower identifies clients by their address and library. Such clients have asked a member for
// its slot map, so they understand MOVED.
type Follower struct {
	Host    string // without a port
	Library string // from CLIENT SETINFO; may be empty
}

// Bounds for the memory of followers.
const (
	maxFollowers  = 10_000
	followerBytes = 256              // of a host or of a library's name; longer ones are ignored
	tellEvery     = 60 * time.Second // resend to the members, because new ones may have joined
)

// followers are those that any member has seen. If there are too many, the oldest is removed.
type followers struct {
	mu    sync.Mutex // guards the fields below
	told  map[Follower]time.Time
	order []Follower // a ring buffer once it is full
	next  int
}

func (f *followers) has(x Follower) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, ok := f.told[x]
	return ok
}

// note stores a follower, and reports whether the other members must be told.
func (f *followers) note(x Follower, now time.Time) bool {
	if len(x.Host) > followerBytes || len(x.Library) > followerBytes {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	at, ok := f.told[x]
	if ok && now.Sub(at) < tellEvery {
		return false
	}
	f.add(x, now)
	return true
}

// add stores a follower. told is the time at which the other members were told.
func (f *followers) add(x Follower, told time.Time) {
	if f.told == nil {
		f.told = map[Follower]time.Time{}
	}
	if _, ok := f.told[x]; !ok {
		if len(f.order) < maxFollowers {
			f.order = append(f.order, x)
		} else {
			delete(f.told, f.order[f.next])
			f.order[f.next] = x
			f.next = (f.next + 1) % maxFollowers
		}
	}
	f.told[x] = told
}

// Follows stores a follower that another member has reported.
func (s *Server) Follows(x Follower) {
	if len(x.Host) > followerBytes || len(x.Library) > followerBytes {
		return
	}
	s.followers.mu.Lock()
	defer s.followers.mu.Unlock()
	if _, ok := s.followers.told[x]; !ok {
		s.followers.add(x, time.Time{})
	}
}

// follows stores the client as a follower, because it has asked for the slot map. library says that
// only libraries ask in this way. Otherwise a client without a library name is ignored, because it
// may be a tool that a person uses.
func (c *call) follows(library bool) {
	x := Follower{c.cl.remoteHost(), c.cl.library()}
	if !library && x.Library == "" {
		return
	}
	if c.srv.followers.note(x, c.Wall) {
		c.srv.cluster.Tell(x)
	}
}

// library returns the library name that the client has sent.
func (cl *client) library() string {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.libName
}
