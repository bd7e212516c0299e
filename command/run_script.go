package command

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/lua"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// A script is one transaction on keys, like any command. It first runs while the keys are locked, as
// most scripts are quick. A script leaves (replica.Txn.Leave) if it takes longer than quickTime, or calls
// a command on all keys. It then runs again from the beginning, without locks, and others do not wait
// for it. If the script is part of an EXEC, all of that runs again. A script whose last runs were long leaves
// before it begins: see habit.
//
// If a script uses a key that it has not declared, the transaction gets that too (replica.Txn.More). In a
// cluster the key must be in the slot of the others, or with forward all the script starts again at the sequencer. There
// a script that has left keeps its slots to itself.

const (
	quickTime = 200 * time.Microsecond
	// shortTime is the longest time of a script that cannot leave. For others it is Settings.ScriptTime.
	shortTime = 100 * time.Millisecond
)

var (
	errOvertime = errors.New("ERR the script was ended, because it took too long")
	errLeaving  = errors.New("the script runs again without locks")
	errAgain    = errors.New("the script runs again with another key")
	errPanicked = errors.New("ERR internal error; see the server's log")
)

// interpreter runs scripts. It is their lua.Host. It is reused.
type interpreter struct {
	state   *lua.State
	run     lua.Run
	outer   *call // the command that runs the script
	call    call  // the command that the script calls
	shared  datatype.Shared
	replies [2]*resp.Writer
	recent  recentCalls
	wrote   atomic.Bool
	killed  atomic.Bool // by SCRIPT KILL
	tracked bool        // its declared keys are remembered
	began   time.Time
	name    string // of the running function, or ""
	only    bool   // the script may only read

	allowOOM bool  // it may write when maxmemory is exceeded
	database uint8 // the one that the script uses
	messages []publication
	handed   int64 // bytes of the words of its writes and messages

	flushed [replica.Databases]bool // the databases that it has emptied in a group, by the result of replica.Unspread
}

func newInterpreter() *interpreter {
	return &interpreter{state: lua.NewState(),
		replies: [2]*resp.Writer{newCallWriter(2), newCallWriter(3)}}
}

// newCallWriter returns a writer for the replies that a script gets.
func newCallWriter(proto int) *resp.Writer {
	w := resp.NewWriter(proto, nil)
	w.SetLimit(lua.MaxMemory)
	return w
}

// runScript runs a script with n keys among its arguments.
func (c *call) runScript(s *script, n int) {
	if why := s.rules.refuse(c); why != "" {
		c.Fail(why)
		return
	}
	if c.scriptEnd != nil { // its transaction runs again
		c.finishScript(s, c.scriptEnd, c.W.Len())
		return
	}
	if c.MayLeave() && s.habit.leavesAtOnce(c.Txn) {
		return
	}
	if c.Txn.Conflicted() {
		s.habit.noteConflict()
	}
	if c.called == nil {
		c.called = calledPool.Get().(*called)
	}
	c.called.reset()
	c.called.messages = nil
	all := &c.srv.admin.scripts
	x, mark := all.interpreter(), c.W.Len()
	x.prepare(c, s, n)
	ended, err := x.execute(s.habit)
	if !ended {
		err = x.storeShared(err)
	}
	x.shared.Reset()
	if len(x.messages) > 0 && !ended && err != errAgain && err != errChangesLost {
		x.publish()
	}
	if errors.Is(err, lua.ErrKilled) || errors.Is(err, errOvertime) && c.Txn.Logged() {
		c.scriptEnd = err
	}
	c.finishScript(s, err, mark)
	x.clean()
	all.release(x)
}

// prepare sets the interpreter up for a script with n keys among the arguments of c.
func (x *interpreter) prepare(c *call, s *script, n int) {
	x.outer, x.only, x.allowOOM = c, s.rules.readOnly || c.row.has(readonly), s.rules.allowOOM
	x.wrote.Store(false)
	x.handed = 0
	clear(x.flushed[:])
	x.database, x.tracked = c.Database, false
	x.began, x.name = c.Wall, s.function
	x.run = lua.Run{Script: s.code, Function: s.function, Keys: c.Args[3 : 3+n], Args: c.Args[3+n:], Host: x, Out: c.W,
		Limit: quickTime, Late: errLeaving,
		Seed: uint64(c.Wall.UnixNano())*0x9E3779B97F4A7C15>>16 ^ uint64(c.s.ID())} // the same when it runs again
	if c.MayLeave() {
		return
	}
	x.run.Limit, x.run.Late = cmp.Or(c.srv.Settings().ScriptTime, math.MaxInt64), errOvertime
	if !c.Txn.Unlocked() {
		x.run.Limit = min(x.run.Limit, shortTime)
	}
	x.run.Cancel = &x.killed
	x.killed.Store(false)
}

// execute runs the script, and notes how long it took. ended says that it has not reached its end or an error of its own.
func (x *interpreter) execute(h *habit) (ended bool, err error) {
	if x.run.Cancel == nil {
		err = x.state.Run(&x.run)
		if !x.state.Ended() {
			h.noteRun(false)
		}
		return x.state.Ended(), err
	}
	began := time.Now()
	err = x.runKillable()
	if x.killed.Load() { // the script may have returned before it looked
		return true, lua.ErrKilled
	}
	if !x.state.Ended() {
		h.noteRun(time.Since(began) > quickTime)
	}
	return x.state.Ended(), err
}

// runKillable runs the script so that SCRIPT KILL finds it.
func (x *interpreter) runKillable() error {
	running := &x.outer.srv.admin.scripts.running
	running.add(x)
	defer running.remove(x)
	return x.state.Run(&x.run)
}

// keepCallReply is the largest buffer for the replies of commands that an interpreter keeps.
const keepCallReply = 64 << 10

// clean releases what the script has used.
func (x *interpreter) clean() {
	x.outer, x.run, x.messages = nil, lua.Run{}, nil
	clear(x.call.Opened[:cap(x.call.Opened)])
	x.call = call{Call: datatype.Call{Keys: x.call.Keys[:0], Opened: x.call.Opened[:0]}, pos: x.call.pos[:0]}
	for i, w := range x.replies {
		w.Restart(0)
		if cap(w.Bytes()) > keepCallReply {
			x.replies[i] = newCallWriter(w.Proto())
		}
	}
}

// finishScript replies the error of a script, if there is one.
func (c *call) finishScript(s *script, err error, mark int) {
	if c.events != nil {
		c.events.Own = len(c.events.List) // the changes before an error are kept
	}
	failed, _ := errors.AsType[*lua.Error](err)
	switch {
	case err == nil:
		c.Failed = bytes.HasPrefix(c.W.Bytes()[mark:], []byte("-"))
	case errors.Is(err, errLeaving):
		c.W.Truncate(mark)
		c.Txn.Leave()
	case errors.Is(err, errAgain):
		c.W.Truncate(mark)
	case errors.Is(err, errChangesLost):
		c.loseChanges(mark)
	case failed != nil:
		c.FailInstead(mark, datatype.Clean([]byte(failed.Text))+placeOf(s, failed))
	case errors.Is(err, lua.ErrKilled):
		c.abandon(mark, "ERR Error running script: Script killed by user with SCRIPT KILL...")
	case errors.Is(err, lua.ErrMemory):
		c.abandon(mark, "ERR the script was ended, because it used more than "+
			strconv.Itoa(lua.MaxMemory>>20)+" MB of memory")
	default:
		c.abandon(mark, err.Error())
	}
}

// abandon replies an error, and reverts all changes of the script. If it is part of an EXEC, these
// cannot be told from those of the other commands, so the whole EXEC fails.
func (c *call) abandon(mark int, text string) {
	c.Txn.Abandon()
	c.failTransaction(mark, text)
}

// failTransaction replies an error for a transaction whose changes were reverted.
func (c *call) failTransaction(mark int, text string) {
	c.dropEvents()
	c.FailInstead(mark, text)
	if c.exec != nil {
		c.exec.panicked = endedScript(text)
	}
}

// endedScript is the reply for a script that a limit or SCRIPT KILL has ended.
type endedScript string

func (e endedScript) Error() string { return string(e) }

// placeOf returns the end of an error's text, which says where the error happened.
func placeOf(s *script, e *lua.Error) string {
	if e.Source == "" {
		return ""
	}
	return " script: " + s.sha + ", on @" + e.Source + ":" + strconv.Itoa(e.Line) + "."
}

// inTransaction returns the handler of a command that runs scripts. Without declared keys, onKeys runs it
// outside of a transaction; but it may need one.
func inTransaction(run handler) handler {
	return func(c *call) {
		if c.Txn.Deciding() || c.srv.coordinator != nil || c.InExec {
			run(c)
			return
		}
		c.from = c.W.Len()
		if c.srv.store.Try(c.Txn) {
			c.wk.tried(c, c.from)
		} else {
			c.W.Truncate(c.from)
			c.wk.start(c, turn{})
		}
	}
}

// Log implements lua.Host.
func (x *interpreter) Log(level int, text string) { logScript(x.outer.srv.log, level, text) }

func logScript(log *slog.Logger, level int, text string) {
	levels := [...]slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelInfo, slog.LevelWarn}
	log.Log(context.Background(), levels[level], "a script says", "text", text)
}

// isLeaving reports whether a command has asked that its transaction runs again without locks.
func isLeaving(t *replica.Txn) bool { return t.Left() && !t.Unlocked() }
