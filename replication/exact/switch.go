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

// The logs are off until all members have them, because version 0.1.0 does not know that a key can be logged. Once they
// are on, the data directories have a format that 0.1.0 refuses. So a cluster that was upgraded switches them
// on only when a command needs them, and can be downgraded until then. A new one also does so for commands on strings.

// stage says how far a member is on the way to using the logs.
type stage uint8

const (
	unknown  stage = iota
	absent         // it runs version 0.1.0
	held           // its directory is from 0.1.0, so it keeps strings out of the logs
	willing        // it switches the logs on for strings, too
	on             // it uses the logs
	advanced       // it accepts the formats that version 0.2.0 does not know: see advance.go
	stages
)

var stageNames = [stages]string{held: "held", willing: "willing", on: "on", advanced: "advanced"}

// saved is what the Keeper has, as one line: its fields, separated by spaces.
type saved struct {
	stage    stage
	used     bool   // the logs have been on in this directory
	identity string // the cluster and this node in it; "": none yet
	decision uint64 // this node promises nothing by older ones
}

func identityOf(v *View) string { return v.Cluster.String() + "/" + v.Self.String() }

func (s *saved) encode() []byte {
	return fmt.Appendf(nil, "%s %t %s %d\n", stageNames[s.stage], s.used, s.identity, s.decision)
}

func decodeSaved(b []byte) (s saved, err error) {
	var name string
	_, err = fmt.Sscanf(strings.TrimSpace(string(b)), "%s %t %s %d", &name, &s.used, &s.identity, &s.decision)
	i := slices.Index(stageNames[:], name)
	if err != nil || i < int(held) {
		return saved{}, fmt.Errorf("%.100q is no state of the logs", b)
	}
	s.stage = stage(i)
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
	s, wasMember := saved{stage: willing}, l.o.Upgraded
	if l.o.Upgraded {
		s.stage = held
	}
	if l.o.Keeper != nil {
		b, err := l.o.Keeper.Load()
		if err == nil && b != nil {
			var kept saved
			kept, err = decodeSaved(b)
			if err == nil {
				s, wasMember = kept, true
			}
		}
		lost = err != nil
		if lost {
			l.o.Log.Error("cannot read the state of the logs", "err", err)
		}
	}
	if l.o.Needed {
		s.stage = max(s.stage, willing)
	}
	l.saved.Store(&s)
	l.advance()
	// Repair asks whether a directory is an old copy only if it has entries.
	return lost || wasMember && l.o.Store.Stats().Keys == 0
}

// On reports whether the logs are in use.
func (l *Log) On() bool { return l.saved.Load().stage >= on }

// TakesStrings reports whether read-modify-write commands on strings must use the logs.
func (l *Log) TakesStrings() bool { return l.On() || l.agreed.Load() }

// Excludes reports whether a member must get nothing from this node, because it cannot read the logs that are in use.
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
		switch reached := l.stages[id]; {
		case id == v.Self || reached > absent:
		case reached == absent:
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

// heard notes the stage of a member.
func (l *Log) heard(id ring.ID, reached stage) {
	l.mu.Lock()
	before := l.stages[id]
	l.stages[id] = reached
	l.mu.Unlock()
	if reached >= on {
		l.usable()
	}
	if reached == advanced && l.knows(id) {
		l.wantAdvance()
	}
	if reached == before {
		return
	}
	l.agree()
	if reached == absent && l.Excludes(id) {
		l.o.Log.Error("a member runs a version that cannot serve this cluster's data, and gets none: upgrade it", "id", id.String())
	}
}

// agree sums up the stages of the members.
func (l *Log) agree() {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.view.Load()
	if v == nil {
		return
	}
	own := l.saved.Load().stage
	if own == advanced && l.othersAdvanced(v) {
		l.advance()
	}
	agreed, old := own >= willing, []ring.ID(nil)
	for _, id := range v.Members {
		// If strings need the logs, they must wait for a member that has not answered yet: see maySwitchOn.
		awaited := l.o.Needed && l.stages[id] == unknown && !l.up(v, id)
		agreed = agreed && (id == v.Self || l.stages[id] >= willing || awaited)
		if l.stages[id] == absent || l.older[id] && own == advanced {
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
		if err := l.loadStates(v, s.identity); err != nil {
			l.o.Log.Error("cannot load the logs of the slots", "err", err)
			l.loadAt = l.o.Tasks.Now() + loadPause
			return
		}
	}
	if s.identity != identityOf(v) {
		if s.identity != "" && s.stage >= on && !v.Alone {
			s.stage = willing
			l.wanted.Store(false)
			l.wantsAdvance.Store(false)
		}
		s.identity, s.decision = identityOf(v), 0
	}
	s.decision = max(s.decision, v.Decision)
	if l.wanted.Load() {
		s.stage, s.used = max(s.stage, on), true
	}
	if s.stage != advanced && l.wantsAdvance.Load() && awaitErr(l.o.Tasks, l.logged.AdvanceDirectory) == nil {
		s.stage, s.used = advanced, true
	}
	if s != *was {
		if l.o.Keeper != nil && l.o.Keeper.Save(s.encode()) != nil {
			return // the next tick tries again; the directory's failure is logged elsewhere
		}
		l.saved.Store(&s)
		l.changedStage(was.stage, s.stage)
	}
	if loads && identityOf(l.view.Load()) == s.identity {
		l.ready.Store(true)
	}
	if loads || s != *was {
		l.surveyNow.Set()
	}
}

// changedStage does what follows from a stage that was saved.
func (l *Log) changedStage(from, to stage) {
	if from < on && to >= on {
		l.o.Log.Info("the logs of the slots are in use: version 0.1.0 can no longer be a member")
		l.o.Store.Status().SetUnsure(l.Lost())
	}
	switch {
	case from != advanced && to == advanced:
		l.o.Log.Info("all members are upgraded, and the data has format 3: version 0.2.0 can no longer be a member")
		l.agree()
	case from == advanced && to != advanced:
		l.retreat()
		l.agree()
	}
}

// loadPause is the pause after a failed attempt to load the states.
const loadPause = time.Second

// loadStates loads the states of the slots. If they are from another membership than that of the view, their terms mean
// nothing here. A node that has founded this cluster then keeps the entries. Any other node has their keys set aside, and
// drops them.
func (l *Log) loadStates(v *View, identity string) error {
	t := l.o.Tasks
	var foreign []*slot
	for n := range uint16(engine.Slots) {
		if !l.logged.Used(n) {
			continue
		}
		s := l.slot(n)
		s.acquire(t)
		state, err := s.storedState(t)
		if err == nil {
			s.restart(state)
			err = s.loadBackout(t, state)
		}
		s.release()
		if err != nil {
			return err
		}
		if identity != "" && identity != identityOf(v) && state.Promised != 0 {
			foreign = append(foreign, s)
		}
	}
	if len(foreign) > 0 && !v.Alone && l.o.SetAside != nil {
		if err := l.setAside(foreign, identity); err != nil {
			return fmt.Errorf("the keys of the former cluster cannot be set aside: %w", err)
		}
	}
	for _, s := range foreign {
		s.acquire(t)
		err := s.drop(t, v.Alone)
		s.release()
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
		s.acquire(t)
		err := s.endBackout(t, true)
		s.release()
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

// storedState returns the state that belongs to the entries. The caller must have acquired the slot.
func (s *slot) storedState(t task.Tasks) (slotlog.State, error) {
	if s.l.logged.KeepsStates() {
		return await(t, func(done func(slotlog.State, error)) { s.l.logged.State(s.n, done) })
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state, nil
}
