package command

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
)

// nodeRows returns the rows of the commands about this node's process and data.
func nodeRows() []row {
	return []row{
		{name: "time", arity: 1, flags: loading | stale | fast | anywhere, run: cmdTime, since: "2.6.0",
			complexity: "O(1)", summary: "Returns the server's time as Unix seconds and microseconds."},
		{name: "lastsave", arity: 1, flags: loading | stale | fast | anywhere, run: cmdLastSave, since: "1.0.0",
			complexity: "O(1)", summary: "Returns the Unix time in seconds when a command last made the data durable.",
			cats: "admin dangerous"},
		{name: "save", arity: 1, flags: admin | noscript | noAsyncLoading | noMulti, run: cmdSave,
			since: "1.0.0", complexity: "O(N) with N bytes that are not durable yet.",
			summary: "Makes all data durable before it replies."},
		{name: "bgsave", arity: -1, flags: admin | noscript | noAsyncLoading, run: cmdBgSave, since: "1.0.0",
			complexity: "O(N) with N bytes that are not durable yet.",
			summary:    "Makes all data durable in the background.", syntax: "[SCHEDULE]"},
		{name: "bgrewriteaof", arity: 1, flags: admin | noscript | noAsyncLoading, run: cmdBgRewriteAOF,
			since: "1.0.0", complexity: "O(1)",
			summary: "Starts to merge or compact the engine's files, if it has any."},
		{name: "shutdown", arity: -1, flags: admin | noscript | loading | stale | noMulti | allowBusy, run: cmdShutdown,
			since: "1.0.0", complexity: "O(N) with N bytes that are not durable yet.",
			summary: "Makes all data durable and stops the server.",
			syntax:  "[nosave-save(NOSAVE|SAVE)] [NOW] [FORCE] [ABORT]"},
		{name: "lolwut", arity: -1, flags: readonly | fast | anywhere, run: cmdLolwut, since: "5.0.0",
			complexity: "O(1)", summary: "Returns the version, with a drawing.", syntax: "[VERSION=version:integer]"},
	}
}

func cmdTime(c *call) {
	now := c.srv.store.Unix(c.Wall) // the same in all calls of a script
	c.W.Array(2)
	c.W.BulkInt(now.Unix())
	c.W.BulkInt(int64(now.Nanosecond() / 1000))
}

func cmdLastSave(c *call) { c.W.Int(c.srv.admin.saves.last.Load()) }

// cmdSave makes all data durable. Only the client that sent the command waits for it.
func cmdSave(c *call) {
	srv := c.srv
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		if err := srv.save(); err != nil {
			return err
		}
		w.OK()
		return nil
	})
}

// cmdBgSave makes all data durable in the background. INFO shows the result. If another save is
// running, it may have begun before the client's last write, so a new one follows it.
func cmdBgSave(c *call) {
	if len(c.Args) > 2 || len(c.Args) == 2 && !c.Is(1, "SCHEDULE") {
		c.Fail(datatype.ErrSyntax)
		return
	}
	srv := c.srv
	v := &srv.admin.saves
	if v.wanted.Add(1) > 1 {
		c.W.Status("Background saving scheduled")
		return
	}
	srv.background.start(func() {
		for n := int64(1); n > 0; n = v.wanted.Add(-n) {
			n = v.wanted.Load()
			_ = srv.save() // s.saves keeps the result
		}
	})
	c.W.Status("Background saving " + c.startedOrScheduled())
}

// startedOrScheduled says what happens to a task in the background. Redis starts it after EXEC.
func (c *call) startedOrScheduled() string {
	if c.exec != nil {
		return "scheduled"
	}
	return "started"
}

// saves is the state of SAVE and BGSAVE.
type saves struct {
	last   atomic.Int64 // Unix seconds of the last successful save; at first the time of the start
	wanted atomic.Int64 // calls of BGSAVE that still need a save; 0 means that none is running
	failed atomic.Bool  // the last save failed
	took   atomic.Int64 // duration of the last save in seconds; -1 if there was none
	done   atomic.Int64
	upTo   atomic.Int64 // replica.Store.Changes at the beginning of the last successful save
}

// save makes all data durable, and waits for it.
func (s *Server) save() error {
	began, changes := time.Now(), s.store.Changes()
	err := s.store.Sync()
	v := &s.admin.saves
	v.took.Store(int64(time.Since(began) / time.Second))
	v.failed.Store(err != nil)
	if err != nil {
		s.log.Error("saving failed", "err", err)
		return err
	}
	v.done.Add(1)
	v.upTo.Store(changes)
	v.last.Store(time.Now().Unix())
	return nil
}

// cmdBgRewriteAOF makes the engine merge or compact its files, if it has any.
func cmdBgRewriteAOF(c *call) {
	if c.srv.opt.Tidy != nil {
		c.srv.opt.Tidy()
	}
	c.W.Status("Background append only file rewriting " + c.startedOrScheduled())
}

// cmdShutdown stops the node. It makes all data durable first, also with NOSAVE, because nothing is
// gained by leaving this out.
func cmdShutdown(c *call) {
	var save, noSave, now, force, abort bool
	c.Options(1, "SAVE", &save, "NOSAVE", &noSave, "NOW", &now, "FORCE", &force, "ABORT", &abort)
	if save && noSave || abort && (save || noSave || now || force) {
		c.Fail(datatype.ErrSyntax)
	}
	if abort {
		c.Fail("ERR No shutdown in progress.")
	}
	if c.Failed {
		return
	}
	c.srv.log.Info("shutting down: a client asked for it", "id", c.s.ID(), "addr", c.s.Remote())
	c.srv.opt.Shutdown()
	c.s.Hangup()
}

func cmdLolwut(c *call) {
	if len(c.Args) > 2 && c.Is(1, "VERSION") {
		// Redis has drawings for two versions, with three and two sizes.
		sizes := map[int64]int{5: 3, 6: 2}[c.IntArg(2)]
		for i := 3; i < min(len(c.Args), 3+sizes); i++ {
			c.IntArg(i)
		}
	}
	if c.Failed {
		return
	}
	c.W.Verbatim("txt", "rldb "+c.srv.opt.Version+": no leader, and yet everybody gets a key.\n")
}

// replicationRows returns the rows of Redis's commands for a primary and its replicas, which do not
// exist in rldb.
func replicationRows() []row {
	follow := func(name, since string) row {
		return row{name: name, arity: 3, flags: admin | noscript | stale | noAsyncLoading, run: cmdReplicaOf,
			since: since, complexity: "O(1)", summary: "Accepts only NO ONE, because this node is not a replica.",
			syntax: "args(host-port{host port:integer}|no-one{NO ONE})"}
	}
	const once = admin | noscript | noAsyncLoading | noMulti
	return []row{
		follow("replicaof", "5.0.0"), follow("slaveof", "1.0.0"),
		{name: "sync", arity: 1, flags: once, run: cmdSync, since: "1.0.0", complexity: "O(N) with N keys.",
			summary: "Sends the keys as an RDB file, and closes the connection."},
		{name: "replconf", arity: -1, flags: admin | noscript | loading | stale | allowBusy | anywhere, run: cmdReplConf,
			since: "3.0.0", complexity: "O(1)", summary: "Says how SYNC must send its file."},
		{name: "psync", arity: -3, flags: once, run: cmdNoReplication, since: "2.8.0", complexity: "O(1)",
			syntax: "replicationid offset:integer", summary: "Always fails, because nodes of rldb are not replicas of each other."},
		{name: "failover", arity: -1, flags: admin | noscript | stale, run: cmdFailover, since: "6.2.0",
			complexity: "O(1)", summary: "Always fails, because there are no replicas that could take over.",
			syntax: "[TO=target{host port:integer [FORCE]}] [ABORT] [TIMEOUT=milliseconds:integer]"},
		{name: "role", arity: 1, flags: noscript | loading | stale | fast | anywhere, run: cmdRole,
			since: "2.8.12", complexity: "O(1)", summary: "Returns the role of this node: a master without replicas.",
			cats: "admin dangerous"},
	}
}

const errNoReplication = "ERR rldb has no Redis replication: " +
	"its nodes hold copies of each other's keys without primaries"

func cmdReplicaOf(c *call) {
	if c.Is(1, "NO") && c.Is(2, "ONE") {
		c.W.OK()
		return
	}
	if port, err := strconv.Atoi(string(c.Args[2])); err != nil || port < 0 || port > 65535 {
		c.Fail("ERR Invalid master port")
		return
	}
	c.Fail(errNoReplication)
}

func cmdNoReplication(c *call) { c.Fail(errNoReplication) }

func cmdFailover(c *call) {
	if len(c.Args) == 2 && c.Is(1, "ABORT") {
		c.Fail("ERR No failover in progress.")
	}
	var force, abort bool
	for i := 1; i < len(c.Args) && !c.Failed; i++ {
		if c.Is(i, "TO") && i+2 < len(c.Args) {
			i += 2
		} else if n := c.Option(i, []any{"FORCE", &force, "ABORT", &abort, "TIMEOUT", func(int) {}}); n > 0 {
			i += n - 1
		} else {
			c.Fail(datatype.ErrSyntax)
		}
	}
	c.Fail("ERR FAILOVER requires connected replicas.")
}

func cmdRole(c *call) { c.reply(arrayOf{"master", 0, arrayOf{}}) }

// moduleRows returns the rows of the MODULE commands. There are no modules.
func moduleRows() []row {
	const never = admin | noscript | noAsyncLoading | anywhere
	refused := func(name string, arity int, since, syntax string) row {
		return row{name: name, arity: arity, flags: never, run: cmdNoModules, since: since, complexity: "O(1)",
			summary: "Always fails, because rldb has no modules.", syntax: syntax}
	}
	subs := []row{
		{name: "list", arity: 2, flags: admin | noscript | anywhere, run: func(c *call) { c.W.Array(0) },
			since: "4.0.0", complexity: "O(1)", summary: "Returns an empty list, because rldb has no modules."},
		refused("load", -3, "4.0.0", "path [arg...]"),
		refused("loadex", -3, "7.0.0", "path [CONFIG=config{name value}...+] [ARGS=arg...]"),
		refused("unload", 3, "4.0.0", "name"),
		helpRow("5.0.0", ""),
	}
	return []row{{name: "module", arity: -2, sub: subs, since: "4.0.0",
		complexity: "Depends on the subcommand.", summary: "A container for module commands."}}
}

func cmdNoModules(c *call) { c.Fail("ERR rldb loads no modules") }
