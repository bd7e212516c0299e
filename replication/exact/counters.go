package exact

import "sync/atomic"

// counts are the totals of Counters.
type counts struct {
	commands, forwarded, elections, moved, reruns, inDoubt, noMajority, copies, copiedBytes atomic.Int64
	recovered, groups, groupCommands, groupsAborted                                         atomic.Int64
}

// Counters are totals since the start, and current values.
type Counters struct {
	On          bool  // the logs are in use
	Advanced    bool  // so are the formats that version 0.2.0 does not know
	Commands    int64 // that this node has run as a leader
	Forwarded   int64 // commands that it has sent to a leader
	Elections   int64 // terms that it has won
	Moved       int64 // keys that it has moved to a log
	Reruns      int64 // commands that ran again, because their write was not in the next leader's log
	Recovered   int64 // forwarded commands whose fate was found after their answer was lost
	InDoubt     int64 // commands that ended with ErrInDoubt
	NoMajority  int64 // and with ErrNoMajority
	Copies      int64 // times that it has compared a follower's entries with its own
	CopiedBytes int64 // of the messages for that, in both directions
	Claims      int64 // current number of keys that stay logged for a while
	Open        int64 // jobs under way

	Groups        int64 // that this node has committed as the sequencer
	GroupCommands int64 // in these groups
	GroupsAborted int64 // attempts that it has given up
}

// Counters returns the counters.
func (l *Log) Counters() Counters {
	c := &l.counts
	return Counters{
		On: l.On(), Commands: c.commands.Load(), Forwarded: c.forwarded.Load(), Elections: c.elections.Load(),
		Moved: c.moved.Load(), Reruns: c.reruns.Load(), InDoubt: c.inDoubt.Load(), NoMajority: c.noMajority.Load(),
		Copies: c.copies.Load(), CopiedBytes: c.copiedBytes.Load(), Claims: l.logged.Claims(), Open: l.open.Load(),
		Advanced: l.advanced.Load(), Groups: c.groups.Load(), GroupCommands: c.groupCommands.Load(),
		GroupsAborted: c.groupsAborted.Load(), Recovered: c.recovered.Load(),
	}
}
