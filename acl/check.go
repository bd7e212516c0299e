package acl

import (
	"bytes"
	"slices"

	"github.com/rldb/rldb/glob"
)

// Request is what a command needs.
type Request struct {
	Command  int    // its number in the Catalog
	Free     bool   // everybody may send the command
	FirstArg []byte // nil if there is none
	Keys     []Key
	Channels [][]byte
	Patterns bool // Channels are patterns, which must equal one of the selector
}

// Key is a key of a command.
type Key struct {
	Name   []byte
	Access Access
}

// Reason is a reason why something is denied. A greater one is reported in place of a smaller one.
type Reason uint8

// The reasons.
const (
	Allowed Reason = iota
	DeniedCommand
	DeniedKey
	DeniedChannel
	DeniedLogin
)

// String returns the word for ACL LOG.
func (r Reason) String() string { return [...]string{"", "command", "key", "channel", "auth"}[r] }

// Check returns why the user must not do something, or Allowed. index is that of the key or the channel. It
// reports the selector that has come the furthest.
func (u *User) Check(r *Request) (reason Reason, index int) {
	for i := range u.Selectors {
		why, at := u.Selectors[i].check(r)
		if why == Allowed {
			return Allowed, 0
		}
		if why > reason || why == reason && at > index {
			reason, index = why, at
		}
	}
	return reason, index
}

// ReadsAll reports whether a selector that allows the request also lets the user read any key.
func (u *User) ReadsAll(r *Request) bool {
	all := func(k keyPattern) bool { return k.access&Read != 0 && string(k.pattern) == "*" }
	for i := range u.Selectors {
		s := &u.Selectors[i]
		if why, _ := s.check(r); why == Allowed && (s.allKeys || slices.ContainsFunc(s.keys, all)) {
			return true
		}
	}
	return false
}

// Hears reports whether the user may stay subscribed to a channel or a pattern.
func (u *User) Hears(channel []byte, pattern bool) bool {
	for i := range u.Selectors {
		if u.Selectors[i].hasChannel(channel, pattern) {
			return true
		}
	}
	return false
}

func (s *Selector) check(r *Request) (Reason, int) {
	if !r.Free && !s.allowed[r.Command] && !s.hasFirstArg(r) {
		return DeniedCommand, 0
	}
	for i, k := range r.Keys {
		if !s.hasKey(k) {
			return DeniedKey, i
		}
	}
	for i, channel := range r.Channels {
		if !s.hasChannel(channel, r.Patterns) {
			return DeniedChannel, i
		}
	}
	return Allowed, 0
}

func (s *Selector) hasFirstArg(r *Request) bool {
	return slices.ContainsFunc(s.firstArgs, func(f firstArg) bool {
		return f.command == r.Command && len(f.word) == len(r.FirstArg) && f.word == lower(string(r.FirstArg))
	})
}

func (s *Selector) hasKey(k Key) bool {
	return s.allKeys || slices.ContainsFunc(s.keys, func(p keyPattern) bool {
		return p.access&k.Access == k.Access && glob.Match(p.pattern, k.Name)
	})
}

func (s *Selector) hasChannel(channel []byte, pattern bool) bool {
	return s.allChannels || slices.ContainsFunc(s.channels, func(p []byte) bool {
		return pattern && bytes.Equal(p, channel) || !pattern && glob.Match(p, channel)
	})
}
