package command

import (
	"bytes"
	"strings"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
)

// scriptingRows returns the commands that run scripts, and those that manage them. Package lua is the
// interpreter. run_script.go connects it with the other commands.
func scriptingRows() []row {
	const run = noscript | stale | noMandatoryKeys | movable
	eval := func(name string, flags flag, access string, f handler, since, source string) row {
		return row{name: name, arity: -3, flags: run | flags, keys: datatype.NumKeysAt(2), access: access, run: inTransaction(f),
			group: "scripting", since: since, complexity: "Depends on the script.",
			summary: "Runs a Lua script as one transaction.",
			syntax:  source + " numkeys:integer [key...] [arg...]"}
	}
	const rw, ro = "RW access update", "RO access"
	fcall := func(name string, flags flag, access string) row {
		return row{name: name, arity: -3, flags: run | flags, keys: datatype.NumKeysAt(2), access: access, run: inTransaction(cmdFcall),
			group: "scripting", since: "7.0.0", complexity: "Depends on the function.",
			summary: "Calls a function of a library as one transaction.",
			syntax:  "function numkeys:integer [key...] [arg...]"}
	}
	return []row{
		eval("eval", mayReplicate, rw, cmdEval, "2.6.0", "script"),
		eval("eval_ro", readonly, ro, cmdEval, "7.0.0", "script"),
		eval("evalsha", mayReplicate, rw, cmdEvalSHA, "2.6.0", "sha1"),
		eval("evalsha_ro", readonly, ro, cmdEvalSHA, "7.0.0", "sha1"),
		fcall("fcall", mayReplicate, rw), fcall("fcall_ro", readonly, ro),
		{name: "script", arity: -2, sub: scriptRows(), group: "scripting", since: "2.6.0",
			complexity: "Depends on the subcommand.", summary: "Manages the scripts for EVALSHA."},
		{name: "function", arity: -2, sub: functionRows(), group: "scripting", since: "7.0.0",
			complexity: "Depends on the subcommand.", summary: "Manages the libraries of functions."},
	}
}

func scriptRows() []row {
	return []row{
		{name: "load", arity: 3, flags: noscript | stale | anywhere, run: cmdScriptLoad, since: "2.6.0",
			complexity: "O(N) with N bytes of the script.", summary: "Stores a script for EVALSHA.", syntax: "script"},
		{name: "exists", arity: -3, flags: noTouch | noscript | anywhere, run: cmdScriptExists, since: "2.6.0",
			complexity: "O(N) with N scripts.", summary: "Reports which scripts EVALSHA can run.", syntax: "sha1..."},
		{name: "flush", arity: -2, flags: noscript | anywhere, run: cmdScriptFlush, since: "2.6.0",
			complexity: "O(N) with N scripts.", summary: "Removes all stored scripts.", syntax: "[async(ASYNC|SYNC)]"},
		{name: "kill", arity: 2, flags: noscript | allowBusy | anywhere, run: cmdScriptKill, since: "2.6.0", complexity: "O(1)",
			summary: "Ends the running scripts that have not written anything."},
		{name: "debug", arity: 3, flags: noscript | anywhere, run: cmdScriptDebug, since: "3.2.0", complexity: "O(1)",
			summary: "Accepts only NO, because scripts cannot be debugged.", syntax: "mode(YES|SYNC|NO)"},
		helpRow("5.0.0", ""),
	}
}

// keyCount returns the argument with the number of keys.
func (c *call) keyCount() int {
	n := c.IntArg(2)
	if n > int64(len(c.Args)-3) {
		c.Fail("ERR Number of keys can't be greater than number of args")
	}
	if n < 0 {
		c.Fail("ERR Number of keys can't be negative")
	}
	return int(n)
}

func cmdEval(c *call) {
	n := c.keyCount()
	if c.Failed {
		return
	}
	all, sha := &c.srv.admin.scripts, shaOf(c.Args[1])
	s := all.find(sha)
	if s == nil && len(c.Args[1]) > quickScript && c.MayLeave() {
		c.Txn.Leave()
		return
	}
	if s == nil {
		var err error
		s, err = all.learn(c.Args[1], sha)
		if err != nil {
			c.Fail(err.Error())
			return
		}
	}
	c.runScript(s, n)
}

func cmdEvalSHA(c *call) {
	const noScript = "NOSCRIPT No matching script. Please use EVAL."
	if len(c.Args[1]) != shaLen {
		c.Fail(noScript)
		return
	}
	n := c.keyCount()
	if c.Failed {
		return
	}
	s := c.srv.admin.scripts.find(c.Args[1])
	if s == nil && c.forwarded != nil {
		s = c.forwarded.scripts[strings.ToLower(string(c.Args[1]))]
	}
	if s == nil {
		c.Fail(noScript)
		return
	}
	c.runScript(s, n)
}

// cmdScriptLoad compiles a script. A long one would delay other clients, so that is a job.
func cmdScriptLoad(c *call) {
	text, srv := c.Args[2], c.srv
	load := func(w *resp.Writer) {
		s, err := srv.admin.scripts.learn(text, shaOf(text))
		if err != nil {
			w.Error(err.Error())
			return
		}
		srv.keepScript(s) // another member may have flushed or dropped it
		w.BulkString(s.sha)
	}
	switch {
	case len(text) > maxScriptBytes && srv.sharesAll():
		c.Fail(errScriptTooLong)
	case len(text) <= quickScript || c.InExec:
		c.changeScripts(load)
	default:
		text = bytes.Clone(text)
		c.runSharing(func(w *resp.Writer, _ bool) error {
			load(w)
			if srv.sharesAll() {
				_ = srv.spreadCode() // as in changeScripts
			}
			return nil
		})
	}
}

func cmdScriptExists(c *call) {
	c.W.Array(len(c.Args) - 2)
	for _, sha := range c.Args[2:] {
		if c.srv.admin.scripts.find(sha) != nil {
			c.W.Int(1)
		} else {
			c.W.Int(0)
		}
	}
}

func cmdScriptFlush(c *call) {
	if len(c.Args) > 3 || len(c.Args) == 3 && !c.Is(2, "SYNC") && !c.Is(2, "ASYNC") {
		c.Fail("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
		return
	}
	c.changeScripts(func(w *resp.Writer) {
		c.srv.flushScripts()
		w.OK()
	})
}

func cmdScriptDebug(c *call) {
	switch {
	case c.Is(2, "NO"):
		c.W.OK()
	case c.Is(2, "YES"), c.Is(2, "SYNC"):
		c.Fail("ERR scripts cannot be debugged")
	default:
		c.Fail("ERR Use SCRIPT DEBUG YES/SYNC/NO")
	}
}

// borrowScript makes the script of a forwarded EVALSHA available, which this node lacks. With forward all it is not
// stored, because this node may have flushed it a moment before the other one does.
func (x *forwarded) borrowScript(text []byte) {
	srv := x.call.srv
	if !srv.sharesAll() {
		_, _ = srv.admin.scripts.learn(text, shaOf(text))
		return
	}
	s, err := compileScript(text, shaOf(text))
	if err != nil {
		return
	}
	if x.scripts == nil {
		x.scripts = map[string]*script{}
	}
	x.scripts[s.sha] = s
}
