package exact

import "github.com/rldb/rldb/replication/replica"

// Foreseer is the former name of EarlyResult.
//
// Deprecated: Use [EarlyResult].
type Foreseer = EarlyResult

// Level is the former name of CatchUp.
//
// Deprecated: Use [Log.CatchUp].
func (l *Log) Level(slot uint16, done func(int, error)) { l.CatchUp(slot, done) }

// Replacer is a Splitter for one command.
//
// Deprecated: Use [Splitter].
type Replacer interface {
	Ender
	Replace() *Job
}

type splitsOne struct{ Replacer }

func (s splitsOne) Split() []*Job { return []*Job{s.Replace()} }

// Try is Run and Publish for a command with one key.
//
// Deprecated: Use [Log.Run].
func (l *Log) Try(j *Job, t *replica.Txn, step replica.Step, end Replacer) bool {
	ok := l.Run(j, t, step, true)
	if ok {
		j.Publish(splitsOne{end})
	}
	return ok
}
