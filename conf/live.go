package conf

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/glob"
)

// Files are the functions with which [Live.Rewrite] reads and writes the config file.
type Files struct {
	Read func(name string) ([]byte, error)
	// Replace replaces the content of a file. After a failure, or if the machine stops, the file has
	// its old content or the new one.
	Replace func(name string, data []byte) error
}

// Live is the configuration of a running node. Any goroutine may call its methods. Reading takes no
// lock.
type Live struct {
	files   Files
	current atomic.Pointer[Config]
	shown   atomic.Pointer[shownTexts] // nil until Get is called

	mu struct {
		sync.Mutex
		onChange []func(old, new *Config)
		changed  map[string]string // by key: texts that CONFIG SET has set since the last Rewrite
	}
	// setting is held during a change, also while a guard waits for a disk. It is locked before mu.
	setting sync.Mutex
	guard   func(old, new *Config) error              // see Guard
	load    func(new *Config) (use func(), err error) // see LoadFiles
	checks  map[string]func(new *Config) error        // by key; setting guards it; see Check

	// rewriting is held during Rewrite. Rewrite does not hold mu during file I/O.
	rewriting sync.Mutex
}

// NewLive returns a Live that begins with c, which must not change any more.
func NewLive(c *Config, files Files) *Live {
	l := &Live{files: files}
	l.current.Store(c)
	l.mu.changed = map[string]string{}
	return l
}

// Config returns the current configuration. It never changes, and the caller must not change it.
func (l *Live) Config() *Config { return l.current.Load() }

// OnChange calls f after each successful change, in order and one call at a time. Other changes wait for
// f, so it should be fast. It must not call Set or OnChange.
func (l *Live) OnChange(f func(old, new *Config)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.onChange = append(l.mu.onChange, f)
}

// Guard calls f before each change that waits for a disk takes effect, one call at a time. If f returns
// an error, the change is rejected. Guard must be called once, before any change.
func (l *Live) Guard(f func(old, new *Config) error) { l.guard = f }

// LoadFiles calls f before each change of a TLS key, to read the files that these keys name. It does so
// even if the name stays the same, because the file may be new. If f returns an error, the change is
// rejected. Otherwise use is called when the change has taken effect. LoadFiles must be called once,
// before any change.
func (l *Live) LoadFiles(f func(new *Config) (use func(), err error)) { l.load = f }

// Check calls f for each change of key to a valid value, before anything changes. If f returns an error,
// the change is rejected, and the client gets the error's text. f must not wait, and must not call Live.
func (l *Live) Check(key string, f func(new *Config) error) {
	l.setting.Lock()
	defer l.setting.Unlock()
	if l.checks == nil {
		l.checks = map[string]func(new *Config) error{}
	}
	l.checks[key] = f
}

// Get returns the keys and values whose names match a pattern, as CONFIG GET does: in the order of the
// table, ignoring case, each name once. A key with an alias appears under both names. If a pattern is a
// name, the result has the caller's spelling.
func (l *Live) Get(patterns ...string) [][2]string {
	if len(patterns) == 1 {
		if text, ok := l.texts()[patterns[0]]; ok {
			return [][2]string{{patterns[0], text}}
		}
	}
	var found [][2]string
	for r := range rows(tableOf(l.Config())) {
		for _, name := range []string{r.name, r.alias} {
			if shown, ok := matchAny(patterns, name); ok && name != "" {
				found = append(found, [2]string{shown, r.kind.text()})
			}
		}
	}
	return found
}

// shownTexts has the values of a configuration by name. It never changes.
type shownTexts struct {
	of     *Config
	byName map[string]string
}

// texts returns the current values by name. INFO asks for several, and making the table costs more than the rest of it.
func (l *Live) texts() map[string]string {
	c := l.Config()
	if s := l.shown.Load(); s != nil && s.of == c {
		return s.byName
	}
	byName := map[string]string{}
	for r := range rows(tableOf(c)) {
		byName[r.name] = r.kind.text()
		byName[r.alias] = r.kind.text()
	}
	delete(byName, "")
	l.shown.Store(&shownTexts{c, byName})
	return byName
}

// matchAny reports whether a pattern matches name, and how to spell the name.
func matchAny(patterns []string, name string) (string, bool) {
	for _, p := range patterns {
		if strings.EqualFold(p, name) {
			return p, true
		}
		if glob.MatchFold([]byte(p), []byte(name)) {
			return name, true
		}
	}
	return "", false
}

// Set sets all pairs of key and text, or none. It may wait for a disk. The error's text is the reply of
// CONFIG SET, without "-ERR ".
func (l *Live) Set(pairs [][2]string) error {
	l.setting.Lock()
	defer l.setting.Unlock()
	targets, next, err := l.prepare(pairs)
	if err != nil {
		return err
	}
	use := func() {}
	if r := first(targets, func(r *row) bool { return strings.HasPrefix(r.name, "tls-") }); r != nil && l.load != nil {
		use, err = l.load(next)
		if err != nil {
			return setError(r.name, err.Error())
		}
	}
	if r := first(targets, (*row).mustWait); r != nil && l.guard != nil {
		if err := l.guard(l.Config(), next); err != nil {
			return setError(r.name, err.Error())
		}
	}
	l.apply(targets, next, true)
	use()
	return nil
}

// TrySet is Set, but returns false and does nothing if it would have to wait.
func (l *Live) TrySet(pairs [][2]string) (done bool, err error) {
	if !l.setting.TryLock() {
		return false, nil
	}
	defer l.setting.Unlock()
	targets, next, err := l.prepare(pairs)
	if err != nil {
		return true, err
	}
	if first(targets, (*row).mustWait) != nil && (l.guard != nil || l.load != nil) {
		return false, nil
	}
	l.apply(targets, next, true)
	return true, nil
}

// Adjust is Set for what the node changes by itself, without waiting: Rewrite does not write it.
func (l *Live) Adjust(pairs [][2]string) error {
	l.setting.Lock()
	defer l.setting.Unlock()
	targets, next, err := l.prepare(pairs)
	if err == nil {
		l.apply(targets, next, false)
	}
	return err
}

// prepare returns the keys that the pairs name, and the configuration that they lead to.
func (l *Live) prepare(pairs [][2]string) ([]*row, *Config, error) {
	targets, err := settable(pairs)
	if err != nil {
		return nil, nil, err
	}
	next := *l.Config() // slices in it are replaced, and never changed
	for i, r := range targets {
		if err := r.of(&next).set(pairs[i][1]); err != nil {
			return nil, nil, setError(r.name, err.Error())
		}
	}
	if err := fitting(&next, targets); err != nil {
		return nil, nil, err
	}
	for _, r := range targets {
		if check := l.checks[r.name]; check != nil {
			if err := check(&next); err != nil {
				return nil, nil, setError(r.name, err.Error())
			}
		}
	}
	return targets, &next, nil
}

func (r *row) mustWait() bool { return r.waits }

// first returns the first row for which ok is true, or nil.
func first(rows []*row, ok func(*row) bool) *row {
	if i := slices.IndexFunc(rows, ok); i >= 0 {
		return rows[i]
	}
	return nil
}

// apply replaces the current configuration. With keep, Rewrite writes the targets. The caller must hold setting.
func (l *Live) apply(targets []*row, next *Config, keep bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	old := l.Config()
	l.current.Store(next)
	for r := range rows(tableOf(next)) {
		if keep && !r.isFixed() && slices.ContainsFunc(targets, r.sharesField) {
			l.mu.changed[r.name] = r.kind.text()
		}
	}
	for _, f := range l.mu.onChange {
		f(old, next)
	}
}

// settable returns the rows of the pairs. As in Redis, all names are checked before any value.
func settable(pairs [][2]string) ([]*row, error) {
	targets := make([]*row, 0, len(pairs))
	for _, pair := range pairs {
		r := find(strings.ToLower(pair[0]))
		switch {
		case r == nil:
			return nil, fmt.Errorf("Unknown option or number of arguments for CONFIG SET - '%s'", pair[0])
		case !r.live:
			return nil, setError(pair[0], errImmutable.Error())
		case slices.Contains(targets, r):
			return nil, setError(pair[0], "duplicate parameter")
		}
		targets = append(targets, r)
	}
	return targets, nil
}

// fitting checks the targets together with the other keys.
func fitting(next *Config, targets []*row) error {
	for _, clash := range clashes(next) {
		if r := first(targets, func(r *row) bool { return slices.Contains(clash.keys, r.name) }); r != nil {
			return setError(r.name, clash.reason)
		}
	}
	return nil
}

func setError(key, why string) error {
	return fmt.Errorf("CONFIG SET failed (possibly related to argument '%s') - %s", key, why)
}
