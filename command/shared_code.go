package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/resp"
)

// With forward all, the members share their scripts and libraries. Each has a ledger of them, and fetches the new entries
// of the others: regularly, before it changes something, and before it says that it lacks a script. After a change it
// has the others fetch it. The cache of scripts and the installed libraries follow the ledger.

// sharedCode is this node's ledger, and what it knows of those of other members.
type sharedCode struct {
	file   File                   // keeps the entries of libraries; nil if nothing is kept. It is set before clients connect
	active atomic.Pointer[string] // the ID of the cluster for which activate has run, or nil
	pulls  atomic.Uint64          // counts the wishes to fetch entries

	// changing is held while libraries are compiled and saved, never on a connection loop. It comes before mu.
	changing sync.Mutex
	behind   bool   // the libraries or the file lag behind the ledger; changing guards it
	cluster  string // the ID of the cluster in which the entries have got their stamps; changing guards it

	mu      sync.Mutex // guards the fields below; it comes before the lock of the cache
	ledger  ledger
	cursors map[string]*cursor // by the member's ID
}

// cursor says how far this node has fetched the ledger of a member.
type cursor struct {
	turn chan struct{} // has an element while entries are fetched; that guards the fields below

	life, number uint64
	covers       uint64 // the last fetch began after this many wishes
	err          error  // of that fetch
}

var errNotShared = errors.New("does not use forward all")

const errScriptTooLong = "ERR with forward all a stored script may have 64 MB at most"

// absent reports whether an error says that a member takes no part at present. It catches up when it does.
func absent(err error) bool {
	return errors.Is(err, ErrNoAnswer) || errors.Is(err, ErrOldMember) || errors.Is(err, errNotShared)
}

// refusals returns the errors of the members that are not absent.
func refusals(answers []memberAnswer) error {
	var texts []string
	for i := range answers {
		if err := answers[i].err; err != nil && !absent(err) {
			texts = append(texts, err.Error())
		}
	}
	if texts == nil {
		return nil
	}
	return errors.New(strings.Join(texts, "; "))
}

// notEverywhere returns the error for a change that was made, but could not be saved or was refused by a member.
func notEverywhere(cause error) error {
	if cause == nil {
		return nil
	}
	return fmt.Errorf("the change has taken effect, but not everywhere and for good: %w", cause)
}

// activate makes the ledger describe the scripts and libraries that this node has, when it begins to share them with a
// cluster. What it has changed alone, or in another cluster, must not undo anything here. So the ledger forgets its
// removals, and its libraries count as older than every change of the members.
func (s *Server) activate() {
	x, all := &s.code, &s.admin.scripts
	if isOf(&x.active, s.topology.Load()) {
		return
	}
	x.changing.Lock()
	defer x.changing.Unlock()
	view := s.topology.Load()
	if isOf(&x.active, view) {
		return
	}
	defer x.active.Store(&view.Cluster)
	x.behind = true
	installed, texts := all.libraries.sorted(), map[string]string{}
	for _, l := range installed {
		texts[l.name] = l.text
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.cursors = map[string]*cursor{}
	if !view.placeholder && view.Cluster != x.cluster {
		x.cluster, x.ledger = view.Cluster, ledger{number: x.ledger.number}
	}
	x.ledger.forget(func(e entry) bool {
		return e.kind == scriptEntry && all.find([]byte(e.name)) == nil || e.kind == libraryEntry && e.text != texts[e.name]
	})
	for _, cached := range all.list() {
		if _, known := x.ledger.entries[entryKey{scriptEntry, cached.sha}]; !known {
			s.putScript(cached, s.stamp())
		}
	}
	for _, l := range installed {
		x.ledger.put(entry{entryKey: entryKey{libraryEntry, l.name}, text: l.text, stamp: 1})
	}
}

// stamp returns the stamp for a new change. The caller must hold s.code.mu.
func (s *Server) stamp() uint64 { return s.code.ledger.stamp(s.store.Now(time.Now())) }

// putScript adds a script to the ledger and the cache, if it is news. The caller must hold s.code.mu.
func (s *Server) putScript(x *script, stamp uint64) {
	e := entry{entryKey: entryKey{scriptEntry, x.sha}, text: x.text, stamp: stamp}
	if x.size > maxScriptBytes || !s.code.ledger.wants(e) {
		return
	}
	s.admin.scripts.remove(s.code.ledger.put(e))
	if e.stamp > s.code.ledger.floor {
		s.admin.scripts.insert(x)
	}
}

// keepScript stores a script that a client has sent. With forward all it then counts as new, also if it was there.
func (s *Server) keepScript(x *script) {
	if !s.sharesAll() {
		s.admin.scripts.insert(x)
		return
	}
	s.code.mu.Lock()
	defer s.code.mu.Unlock()
	s.putScript(x, s.stamp())
}

// flushScripts removes all scripts. With forward all the other members learn of that.
func (s *Server) flushScripts() {
	x := &s.code
	x.mu.Lock()
	defer x.mu.Unlock()
	if s.sharesAll() {
		x.ledger.put(entry{entryKey: entryKey{kind: flushEntry}, stamp: s.stamp()})
	}
	s.admin.scripts.flush()
}

// editLibraries runs a change of this node's libraries, and spreads it with forward all. It waits for disks and members.
func (s *Server) editLibraries(change func() error) error {
	if !s.sharesAll() {
		return change()
	}
	if err := s.recordLibraries(change); err != nil {
		return err
	}
	return notEverywhere(cmp.Or(s.take(nil), s.spreadCode()))
}

// recordLibraries runs a change of the libraries, and notes its result in the ledger.
func (s *Server) recordLibraries(change func() error) error {
	x := &s.code
	s.activate()
	x.changing.Lock()
	defer x.changing.Unlock()
	if err := s.install(); err != nil {
		return err
	}
	before := s.admin.scripts.libraries.sorted()
	if err := change(); err != nil {
		return err
	}
	x.behind = true
	installed, texts := s.admin.scripts.libraries.sorted(), map[string]string{}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, e := range x.ledger.libraries() {
		if e.text != "" {
			texts[e.name] = ""
		}
	}
	for _, l := range installed {
		texts[l.name] = l.text
		if slices.Contains(before, l) { // a library that was loaded again is another one, even with the same text
			delete(texts, l.name)
		}
	}
	stamp := s.stamp()
	for name, text := range texts {
		x.ledger.put(entry{entryKey: entryKey{libraryEntry, name}, text: text, stamp: stamp})
	}
	return nil
}

// install makes the libraries those of the ledger, and saves both. The caller must hold s.code.changing.
func (s *Server) install() error {
	x, all := &s.code, &s.admin.scripts
	if !x.behind {
		return nil
	}
	x.mu.Lock()
	entries := x.ledger.libraries()
	x.mu.Unlock()
	wanted, err := s.librariesOf(entries)
	if err == nil && !slices.Equal(sortedLibraries(wanted), all.libraries.sorted()) {
		err = all.libraries.replace(func(byName map[string]*library) error {
			clear(byName)
			for name, l := range wanted {
				byName[name] = l
			}
			return nil
		})
	}
	if err == nil && x.file != nil && len(entries) > 0 {
		err = x.file.Save(encodeLedger(x.cluster, entries))
	}
	x.behind = err != nil
	return err
}

// librariesOf compiles the libraries of entries, which are sorted by age. Members may have accepted libraries that do not
// fit together, because they have a function in common or are too large. Then the older ones are left out.
func (s *Server) librariesOf(entries []entry) (map[string]*library, error) {
	all, present := &s.admin.scripts, map[string]*library{}
	for _, l := range all.libraries.sorted() {
		present[l.name] = l
	}
	wanted, owners, size := map[string]*library{}, map[string]bool{}, 0
	for _, e := range slices.Backward(entries) {
		if e.text == "" {
			continue
		}
		l := present[e.name]
		if l == nil || l.text != e.text {
			var err error
			l, err = all.compileLibrary(e.text, loader{s.log})
			if err != nil {
				return nil, fmt.Errorf("this node cannot load the cluster's library %s: %w", e.name, err)
			}
		}
		var names []string
		for i := range l.functions {
			names = append(names, strings.ToLower(l.functions[i].Name))
		}
		if size+len(l.text) > maxLibraryBytes || slices.ContainsFunc(names, func(name string) bool { return owners[name] }) {
			s.log.Warn("a library is left out, because it does not fit together with newer ones", "library", l.name)
			continue
		}
		for _, name := range names {
			owners[name] = true
		}
		wanted[l.name], size = l, size+len(l.text)
	}
	return wanted, nil
}

// take adds the entries of another member, and brings the libraries and their files up to date.
func (s *Server) take(entries []entry) error {
	x := &s.code
	x.changing.Lock()
	defer x.changing.Unlock()
	for _, e := range entries {
		x.mu.Lock()
		news := x.ledger.wants(e)
		if news && e.kind != scriptEntry {
			s.admin.scripts.remove(x.ledger.put(e))
			x.behind = x.behind || e.kind == libraryEntry
		}
		x.mu.Unlock()
		if news && e.kind == scriptEntry {
			s.takeScript(e)
		}
	}
	return s.install()
}

func (s *Server) takeScript(e entry) {
	compiled := s.admin.scripts.find([]byte(e.name))
	if compiled == nil {
		compiled, _ = compileScript([]byte(e.text), []byte(e.name)) // only a member of another version accepts other scripts
	}
	if compiled != nil {
		s.code.mu.Lock()
		defer s.code.mu.Unlock()
		s.putScript(compiled, e.stamp)
	}
}

// pull fetches all entries that a member had when pull was called. Calls that overlap share their requests.
func (s *Server) pull(ctx context.Context, member string) error {
	x := &s.code
	s.activate()
	wish := x.pulls.Add(1)
	x.mu.Lock()
	at := x.cursors[member]
	if at == nil {
		at = &cursor{turn: make(chan struct{}, 1)}
		x.cursors[member] = at
	}
	x.mu.Unlock()
	at.turn <- struct{}{}
	defer func() { <-at.turn }()
	if at.covers < wish {
		at.covers = x.pulls.Load()
		at.err = s.fetch(ctx, member, at)
	}
	return at.err
}

// fetch moves a cursor to the end that the member's ledger has now.
func (s *Server) fetch(ctx context.Context, member string, at *cursor) (failure error) {
	for end, first := uint64(0), true; first || at.number < end; first = false {
		in := newMessage()
		in.putNumber(at.life)
		in.putNumber(at.number)
		a, err := s.ask(ctx, member, askEntries, in)
		if err != nil {
			return err
		}
		if !a.flag() {
			return errNotShared
		}
		life, next, last := a.number(), a.number(), a.number()
		entries := a.entries()
		if err := a.end(); err != nil {
			return err
		}
		if first || life != at.life {
			end = last
		}
		failure = s.take(entries) // the ledger has them anyway
		at.life, at.number = life, next
	}
	return failure
}

// answerEntries answers askEntries.
func (s *Server) answerEntries(_ context.Context, in, out *message) error {
	life, number, shares := in.number(), in.number(), s.sharesAll()
	out.put(bit(shares))
	if err := in.end(); err != nil || !shares {
		return err
	}
	if life != s.life {
		number = 0
	}
	x := &s.code
	s.activate()
	x.mu.Lock()
	page, next := x.ledger.since(number)
	last := x.ledger.number
	x.mu.Unlock()
	out.putNumber(s.life)
	out.putNumber(next)
	out.putNumber(last)
	out.putEntries(page)
	return nil
}

// pullAll calls pull for all other members, and returns the results by their IDs.
func (s *Server) pullAll(view *Topology) map[string]error {
	s.activate()
	errs := make([]error, len(view.Members))
	var all sync.WaitGroup
	for i := range view.Members {
		if i != view.me {
			all.Go(func() { errs[i] = s.pull(s.one.ctx, view.Members[i].ID) })
		}
	}
	all.Wait()
	results := map[string]error{}
	for i, err := range errs {
		if i != view.me {
			results[view.Members[i].ID] = err
		}
	}
	s.code.mu.Lock()
	defer s.code.mu.Unlock()
	for id := range s.code.cursors {
		if _, member := results[id]; !member {
			delete(s.code.cursors, id)
		}
	}
	return results
}

// spreadCode has the members fetch this node's entries, and waits for those that answer.
func (s *Server) spreadCode() error {
	view, in := s.topology.Load(), newMessage()
	in.putWord([]byte(view.Self.ID))
	return refusals(s.askAll(s.one.ctx, view, askPull, in))
}

// answerPull answers askPull. A member that cannot reach the asking node is absent, like one that cannot be reached.
func (s *Server) answerPull(ctx context.Context, in, _ *message) error {
	member := string(in.word())
	if err := in.end(); err != nil || !s.sharesAll() || member == s.topology.Load().Self.ID {
		return err
	}
	if err := s.pull(ctx, member); !absent(err) {
		return err
	}
	return nil
}

// changeScripts runs a quick change of the scripts, which writes the reply. With forward all, the reply waits for the members.
func (c *call) changeScripts(change func(w *resp.Writer)) {
	srv := c.srv
	if !srv.sharesAll() {
		change(c.W)
		return
	}
	r := c.delayReply(true)
	change(c.W)
	if c.exec != nil {
		r.spreads = true
	} else {
		srv.spreadScripts(r)
	}
	r.done()
}

// spreadScripts runs spreadCode in the background, and has a reply wait for that.
func (s *Server) spreadScripts(r *receipts) {
	r.add()
	s.background.wg.Go(func() {
		defer r.done()
		_ = s.spreadCode() // members fail only to install libraries
	})
}
