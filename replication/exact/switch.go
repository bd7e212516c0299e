package exact

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// The logs are off until all members have them, because older versions do not know that a key can be logged. Once they
// are on, the data directories have a format that those versions refuse. So a cluster that was upgraded switches them
// on only when a command needs them, and can be downgraded until then. A new one also does so for commands on strings.

// level says how far a member is with that.
type level uint8

const (
	unknown level = iota
	absent        // its version has no logs
	held          // its directory is from such a version
	willing
	on
	levels
)

var levelNames = [levels]string{held: "held", willing: "willing", on: "on"}

// saved is what the Keeper has, as one line: its fields, separated by spaces.
type saved struct {
	level    level
	used     bool   // the logs have been on in this directory
	member   string // the cluster and this node in it; "": none yet
	decision uint64 // this node promises nothing by older ones
}

func memberOf(v *View) string { return v.Cluster.String() + "/" + v.Self.String() }

func (s *saved) encode() []byte {
	return fmt.Appendf(nil, "%s %t %s %d\n", levelNames[s.level], s.used, s.member, s.decision)
}

func decodeSaved(b []byte) (s saved, err error) {
	var name string
	_, err = fmt.Sscanf(strings.TrimSpace(string(b)), "%s %t %s %d", &name, &s.used, &s.member, &s.decision)
	i := slices.Index(levelNames[:], name)
	if err != nil || i < int(held) {
		return saved{}, fmt.Errorf("%.100q is no state of the logs", b)
	}
	s.level = level(i)
	return s, nil
}

// Used reports whether the content of a Keeper says that its directory may have logs.
func Used(kept []byte) (bool, error) {
	if kept == nil {
		return false, nil
	}
	s, err := decodeSaved(kept)
	return s.used, err
}

// load reads the Keeper. It reports whether the directory may have lost something, whatever Options.Lost says.
func (l *Log) load() (lost bool) {
	s, member := saved{level: willing}, l.o.Upgraded
	if l.o.Upgraded {
		s.level = held
	}
	if l.o.Keeper != nil {
		b, err := l.o.Keeper.Load()
		if err == nil && b != nil {
			var kept saved
			kept, err = decodeSaved(b)
			if err == nil {
				s, member = kept, true
			}
		}
		lost = err != nil
		if lost {
			l.o.Log.Error("cannot read the state of the logs", "err", err)
		}
	}
	if l.o.Needed {
		s.level = max(s.level, willing)
	}
	l.saved.Store(&s)
	// Repair asks whether a directory is an old copy only if it has entries.
	return lost || member && l.o.Store.Stats().Keys == 0
}

// On reports whether the logs are in use.
func (l *Log) On() bool { return l.saved.Load().level == on }

// TakesStrings reports whether commands on strings that look before they write must use the logs.
func (l *Log) TakesStrings() bool { return l.On() || l.agreed.Load() }

// Excludes reports whether a member must get nothing from this node, because it does not know the logs that are in use.
func (l *Log) Excludes(id ring.ID) bool {
	old := l.old.Load()
	return old != nil && slices.Contains(*old, id) && l.On()
}

// usable reports whether this node can take part in the logs. If they are off, it has them switched on.
func (l *Log) usable() bool {
	if l.On() {
		return l.ready.Load() && !l.closed() && l.now() != 0
	}
	l.wanted.Store(true)
	l.tickNow.Set()
	return false
}

// maySwitchOn returns an error unless the logs are on, or all members have them.
func (l *Log) maySwitchOn(v *View) error {
	if l.On() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var err error
	for _, id := range v.Members {
		switch level := l.levels[id]; {
		case id == v.Self || level > absent:
		case level == absent:
			return &Error{fmt.Sprintf("ERR this command works when all members are upgraded; %s runs an older version", id)}
		case !l.up(v, id):
			err = &Error{fmt.Sprintf("CLUSTERDOWN member %s must answer once before the first command of this kind, "+
				"because it may run an older version; nothing was applied", id)}
		case err == nil:
			err = errRetry
		}
	}
	return err
}

// heard notes the level of a member.
func (l *Log) heard(id ring.ID, level level) {
	l.mu.Lock()
	before := l.levels[id]
	l.levels[id] = level
	l.mu.Unlock()
	if level == on {
		l.usable()
	}
	if level == before {
		return
	}
	l.agree()
	if l.Excludes(id) {
		l.o.Log.Error("a member runs a version that cannot serve this cluster's data, and gets none: upgrade it", "id", id.String())
	}
}

// agree sums up the levels of the members.
func (l *Log) agree() {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.view.Load()
	if v == nil {
		return
	}
	agreed, old := l.saved.Load().level >= willing, []ring.ID(nil)
	for _, id := range v.Members {
		// If strings need the logs, they must wait for a member that has not answered yet: see maySwitchOn.
		awaited := l.o.Needed && l.levels[id] == unknown && !l.up(v, id)
		agreed = agreed && (id == v.Self || l.levels[id] >= willing || awaited)
		if l.levels[id] == absent {
			old = append(old, id)
		}
	}
	l.agreed.Store(agreed)
	l.old.Store(&old)
}

// prepare loads the states of the slots when the store can be used, and saves what has changed. Only the ticks call it.
func (l *Log) prepare() {
	v := l.view.Load()
	if v == nil || v.Cluster.IsZero() || l.o.Store.Sealed() {
		return
	}
	was := l.saved.Load()
	s, loads := *was, !l.ready.Load()
	if loads {
		if l.o.Tasks.Now() < l.loadAt {
			return
		}
		if err := l.loadStates(v, s.member); err != nil {
			l.o.Log.Error("cannot load the logs of the slots", "err", err)
			l.loadAt = l.o.Tasks.Now() + loadPause
			return
		}
	}
	if s.member != memberOf(v) {
		if s.member != "" && s.level == on && !v.Alone {
			s.level = willing
			l.wanted.Store(false)
		}
		s.member, s.decision = memberOf(v), 0
	}
	s.decision = max(s.decision, v.Decision)
	if l.wanted.Load() {
		s.level, s.used = on, true
	}
	if s != *was {
		if l.o.Keeper != nil && l.o.Keeper.Save(s.encode()) != nil {
			return // the next tick tries again; the directory's failure is logged elsewhere
		}
		l.saved.Store(&s)
		if s.level == on && was.level != on {
			l.o.Log.Info("the logs of the slots are in use: version 0.1.0 can no longer be a member")
			l.o.Store.Status().SetUnsure(l.Lost())
		}
	}
	if loads && memberOf(l.view.Load()) == s.member {
		l.ready.Store(true)
	}
	if loads || s != *was {
		l.surveyNow.Set()
	}
}

// loadPause is the pause after a failed attempt to load the states.
const loadPause = time.Second

// loadStates loads the states of the slots. If they are from another membership than that of the view, their terms mean
// nothing here. A node that has founded this cluster then keeps the entries. Any other node has their keys set aside, and
// drops them.
func (l *Log) loadStates(v *View, member string) error {
	t := l.o.Tasks
	var foreign []*slot
	for n := range uint16(engine.Slots) {
		if !l.logged.Used(n) {
			continue
		}
		s := l.slot(n)
		s.takeTurn(t)
		state, err := s.storedState(t)
		if err == nil {
			s.restart(state)
			err = s.loadBackout(t, state)
		}
		s.endTurn()
		if err != nil {
			return err
		}
		if member != "" && member != memberOf(v) && state.Promised != 0 {
			foreign = append(foreign, s)
		}
	}
	if len(foreign) > 0 && !v.Alone && l.o.SetAside != nil {
		if err := l.setAside(foreign, member); err != nil {
			return fmt.Errorf("the keys of the former cluster cannot be set aside: %w", err)
		}
	}
	for _, s := range foreign {
		s.takeTurn(t)
		err := s.drop(t, v.Alone)
		s.endTurn()
		if err != nil {
			return err
		}
	}
	return nil
}

// setAside has the keys of a former cluster's slots set aside. It first takes unfinished copies back, because half a
// copy is no state that a log ever had.
func (l *Log) setAside(foreign []*slot, former string) error {
	t := l.o.Tasks
	for _, s := range foreign {
		s.takeTurn(t)
		err := s.endBackout(t, true)
		s.endTurn()
		if err != nil {
			return err
		}
	}
	return l.o.SetAside(l.ctx, former)
}

// BelongsTo reports whether the logs are loaded for a cluster and a member of it. Those of a former cluster are gone then.
func (l *Log) BelongsTo(cluster, self ring.ID) bool {
	v := l.view.Load()
	return v != nil && v.Cluster == cluster && v.Self == self && l.ready.Load()
}

// storedState returns the state that belongs to the entries. The caller must have the turn.
func (s *slot) storedState(t task.Tasks) (slotlog.State, error) {
	if s.l.logged.KeepsStates() {
		return await(t, func(done func(slotlog.State, error)) { s.l.logged.State(s.n, done) })
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state, nil
}
