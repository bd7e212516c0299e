package command

import (
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/lua"
)

// script is a script that EVALSHA can run.
type script struct {
	sha      string
	size     int
	text     string
	code     *lua.Script
	function string // the function to call, if this is a library
	rules    rules
	habit    *habit
}

// rules are what the flags of a script or a function say. Without a header, a script has no flags.
type rules struct {
	stated    bool // it has flags, or could have
	readOnly  bool // it must not write
	allowOOM  bool // it may write when maxmemory is exceeded
	noCluster bool // it must not run in a cluster
}

func rulesOf(flags []string) rules {
	has := func(flag string) bool { return slices.Contains(flags, flag) }
	return rules{stated: true, readOnly: has("no-writes"), allowOOM: has("allow-oom"), noCluster: has("no-cluster")}
}

// refuse returns the reason why a script must not run now, or "".
func (r *rules) refuse(c *call) string {
	switch {
	case !r.stated:
	case r.noCluster && c.srv.coordinator != nil:
		return "ERR Can not run script on cluster, 'no-cluster' flag is set."
	case r.readOnly:
	case !r.allowOOM && c.srv.outOfMemory(0):
		return datatype.ErrOOM
	case c.row.has(readonly):
		return "ERR Can not execute a script with write flag using *_ro command."
	}
	return ""
}

const (
	shaLen = 40
	// maxScripts and maxScriptBytes bound the cache. A client whose script was dropped gets NOSCRIPT
	// and sends the text again.
	maxScripts     = 10_000
	maxScriptBytes = 64 << 20
	// quickScript is the length of the longest text that a connection loop compiles.
	quickScript = 8 << 10
	// maxInterpreters is the most interpreters that are kept for reuse.
	maxInterpreters = 16
)

// scripts finds compiled scripts by their SHA-1, and has the interpreters that run them.
type scripts struct {
	keep func(*script) // stores a new script

	mu    sync.RWMutex // guards the fields below
	known map[string]*script
	bytes int // length of their texts

	running   running
	libraries libraries

	freeMu sync.Mutex // guards the field below
	free   []*interpreter
}

// counts returns the number of scripts for EVALSHA, and the length of their texts.
func (s *scripts) counts() (scripts, size int) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.known), s.bytes
}

func (s *scripts) flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known, s.bytes = nil, 0
}

// find returns the script with a SHA-1, or nil.
func (s *scripts) find(sha []byte) *script {
	if len(sha) != shaLen {
		return nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if x := s.known[string(sha)]; x != nil {
		return x
	}
	return s.known[strings.ToLower(string(sha))]
}

// shaOf returns the SHA-1 of a script as its clients know it.
func shaOf(text []byte) []byte {
	sum := sha1.Sum(text)
	return hex.AppendEncode(make([]byte, 0, shaLen), sum[:])
}

// learn compiles a script, unless it is known, and stores it. The error is for the reply.
func (s *scripts) learn(text, sha []byte) (*script, error) {
	if x := s.find(sha); x != nil {
		return x, nil
	}
	x, err := compileScript(text, sha)
	if err == nil {
		s.keep(x)
	}
	return x, err
}

// compileScript compiles a script. The error is for the reply.
func compileScript(text, sha []byte) (*script, error) {
	header, body, err := lua.ParseHeader(string(text), false)
	if err != nil {
		return nil, errors.New("ERR " + datatype.Clean([]byte(err.Error())))
	}
	code, err := lua.Compile(body, "user_script")
	if err != nil {
		return nil, errors.New("ERR Error compiling script (new function): " + datatype.Clean([]byte(err.Error())))
	}
	x := &script{sha: string(sha), size: len(text), text: string(text), code: code, habit: new(habit)}
	if header.Present {
		x.rules = rulesOf(header.Flags)
	}
	return x, nil
}

// insert adds a script to the cache, unless it is there.
func (s *scripts) insert(x *script) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known[x.sha] != nil {
		return
	}
	s.makeRoom(x.size)
	if s.known == nil {
		s.known = map[string]*script{}
	}
	s.known[x.sha] = x
	s.bytes += x.size
}

// remove removes scripts from the cache.
func (s *scripts) remove(shas []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sha := range shas {
		if x := s.known[sha]; x != nil {
			delete(s.known, sha)
			s.bytes -= x.size
		}
	}
}

func (s *scripts) list() []*script {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Collect(maps.Values(s.known))
}

// makeRoom drops scripts until another one fits.
func (s *scripts) makeRoom(size int) {
	for sha, x := range s.known {
		if len(s.known) < maxScripts && s.bytes+size <= maxScriptBytes {
			return
		}
		delete(s.known, sha)
		s.bytes -= x.size
	}
}

// interpreter returns an interpreter. free takes it back.
func (s *scripts) interpreter() *interpreter {
	s.freeMu.Lock()
	defer s.freeMu.Unlock()
	n := len(s.free)
	if n == 0 {
		return newInterpreter()
	}
	x := s.free[n-1]
	s.free = s.free[:n-1]
	return x
}

func (s *scripts) release(x *interpreter) {
	s.freeMu.Lock()
	defer s.freeMu.Unlock()
	if len(s.free) < maxInterpreters {
		s.free = append(s.free, x)
	}
}

// runsReader reports whether the command runs a script or a function whose flags say that it only reads.
func (c *call) runsReader() bool {
	if c.row.group != "scripting" || !c.row.keyed() {
		return false
	}
	all := &c.srv.admin.scripts
	switch c.row.name {
	case "eval":
		h, _, err := lua.ParseHeader(string(c.Args[1]), false)
		return err == nil && slices.Contains(h.Flags, "no-writes")
	case "evalsha":
		s := all.find(c.Args[1])
		return s != nil && s.rules.readOnly
	case "fcall":
		f := all.libraries.function(c.Args[1])
		return f != nil && slices.Contains(f.Flags, "no-writes")
	}
	return false
}
