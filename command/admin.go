package command

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/resp"
)

// serverRows returns the commands that manage the server.
func serverRows() []row {
	return slices.Concat(commandRows(), configRows(), infoRows(), nodeRows(), replicationRows(),
		slowlogRows(), latencyRows(), memoryRows(), moduleRows(), aclRows(), debugRows(), sentinelRows())
}

// adminState is the state of these commands.
type adminState struct {
	rates   rates
	scripts scripts

	saves   saves
	purging atomic.Bool // MEMORY PURGE is running
	replID  string      // master_replid in INFO
	nodeID  string      // CLUSTER MYID

	process atomic.Pointer[processMemory] // the last figures, or nil

	// since holds the totals from which INFO counts. They are those of the start or of the last
	// CONFIG RESETSTAT.
	since atomic.Pointer[totals]
}

// totals are counters of other parts of the node, which cannot be reset.
type totals struct {
	front   resp.Counters
	expired int64
	evicted int64

	sweepTime time.Duration
	sweepsCut int64
	exceeded  time.Duration // see evictor.above
}

func (a *adminState) init(started time.Time) {
	a.saves.last.Store(started.Unix())
	a.saves.took.Store(-1)
	a.replID, a.nodeID = randomID(), randomID()
	a.since.Store(new(totals))
}

// totals returns the growth of the counters since the last CONFIG RESETSTAT.
func (s *Server) totals() totals {
	now, since := s.grandTotals(), s.admin.since.Load()
	now.front.Accepted -= since.front.Accepted
	now.front.Evicted -= since.front.Evicted
	now.front.Rejected -= since.front.Rejected
	now.front.In -= since.front.In
	now.front.Out -= since.front.Out
	now.front.Reads -= since.front.Reads
	now.front.Writes -= since.front.Writes
	now.front.Rounds -= since.front.Rounds
	now.front.Busy = max(0, now.front.Busy-since.front.Busy)
	now.sweepTime -= since.sweepTime
	now.sweepsCut -= since.sweepsCut
	now.exceeded -= since.exceeded
	now.expired -= since.expired
	now.evicted -= since.evicted
	return now
}

func (s *Server) grandTotals() totals {
	store := s.store.Counters()
	_, exceeded := s.evictor.above.durations(time.Now())
	return totals{front: s.front.Counters(), expired: store.Expired, evicted: s.evictor.evicted.Load(),
		sweepTime: store.SweepTime, sweepsCut: store.SweepsCut, exceeded: exceeded}
}

// resetStats resets all counters in INFO.
func (s *Server) resetStats() {
	now := s.grandTotals()
	s.admin.since.Store(&now)
	s.stats.reset()
	s.admin.rates.reset()
}

// helpRow returns the HELP subcommand of a command. cats is needed if the command's group has no
// category.
func helpRow(since, cats string) row {
	return row{name: "help", arity: 2, flags: loading | stale | anywhere, run: cmdHelpOfParent,
		since: since, complexity: "O(1)", summary: "Lists the subcommands.", cats: cats}
}

// cmdHelpOfParent lists the rows of the parent's table, so that the text is always up to date.
func cmdHelpOfParent(c *call) {
	var lines []string
	for _, r := range c.row.parent.table.rows {
		if r == c.row {
			continue
		}
		line := upper(r.name)
		if args, err := parseSyntax(r.syntax); err == nil && len(args) > 0 {
			line += " " + usage(args)
		}
		lines = append(lines, line, r.summary)
	}
	writeHelp(c, c.row.parent.name, lines...)
}

// writeHelp replies a help text. lines are pairs: a subcommand with its arguments, and its
// description. The first line is that of Redis.
func writeHelp(c *call, name string, lines ...string) {
	help := arrayOf{simple(upper(name) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")}
	for i, line := range append(lines, "HELP", "Prints this list.") {
		help = append(help, simple(strings.Repeat("    ", i%2)+line))
	}
	c.reply(help)
}
