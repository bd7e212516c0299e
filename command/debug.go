package command

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// debugCommand is a subcommand of DEBUG.
type debugCommand struct {
	name        string
	least, most int // numbers of arguments; most < 0 is no limit
	run         handler
	args, help  string
}

// debugCommands returns the subcommands that help with tests of clients and of data, in the order of the
// help. They do no harm.
func debugCommands() []debugCommand {
	const unused = "Answers OK and changes nothing: "
	return []debugCommand{
		{"DIGEST", 0, 0, cmdDebugDigest, "", "Returns a hash of all keys, which is that of redis-server with the same keys."},
		{"DIGEST-VALUE", 0, -1, cmdDebugDigestValue, "[<key> ...]", "Returns such a hash for the value of each key."},
		{"ERROR", 1, 1, cmdDebugError, "<text>", "Returns an error with this text."},
		{"LOADAOF", 0, 0, cmdSave, "", "Makes all data durable. rldb has no copy to load it from."},
		{"LOG", 1, 1, cmdDebugLog, "<message>", "Writes a message to the log."},
		{"OBJECT", 1, 1, func(c *call) { c.debugObject(c.Args[2]) }, "<key>", "Shows the encoding and the size of a value."},
		{"POPULATE", 1, 3, cmdDebugPopulate, "<count> [<prefix>] [<size>]", "Creates keys with the names prefix:0, prefix:1 and so on."},
		{"PAUSE-CRON", 1, 1, (*call).OK, "(0|1)", unused + "there is no such timer."},
		{"PROTOCOL", 1, 1, cmdDebugProtocol, "<type>", "Replies a value of a type: " + protocolTypes() + "."},
		{"QUICKLIST-PACKED-THRESHOLD", 1, 1, (*call).OK, "<size>", unused + "there are no quicklists."},
		{"RELOAD", 0, 0, cmdSave, "", "Makes all data durable. rldb has no copy to load it from."},
		{"SET-ACTIVE-EXPIRE", 1, 1, cmdDebugActiveExpire, "(0|1)", "Turns the removal of expired keys in the background off or on."},
		{"SET-DISABLE-DENY-SCRIPTS", 1, 1, cmdDebugScripts, "(0|1)", "Forbids or allows scripts to call DEBUG."},
		{"SLEEP", 1, 1, cmdDebugSleep, "<seconds>", "Replies after this time. Other clients are not affected."},
	}
}

// debugRows returns the row of DEBUG.
func debugRows() []row {
	return []row{{name: "debug", arity: -2, flags: admin | noscript | loading | stale, run: debugHandler(),
		since: "1.0.0", complexity: "Depends on the subcommand.",
		summary: "Helps with tests: shows how a value is stored, compares data, replies all types of values, delays a reply.",
		syntax:  "subcommand:string [argument:string...]"}}
}

func debugHandler() handler {
	subcommands := debugCommands()
	return func(c *call) {
		n := len(c.Args) - 2
		i := slices.IndexFunc(subcommands, func(d debugCommand) bool {
			return c.Is(1, d.name) && n >= d.least && (n <= d.most || d.most < 0)
		})
		switch {
		case i >= 0:
			subcommands[i].run(c)
		case n == 0 && c.Is(1, "HELP"):
			var lines []string
			for _, d := range subcommands {
				lines = append(lines, strings.TrimSpace(d.name+" "+d.args), d.help)
			}
			writeHelp(c, "debug", lines...)
		default:
			c.SubcommandError()
		}
	}
}

func cmdDebugError(c *call) { c.W.Error(string(c.Args[2])) }

func cmdDebugLog(c *call) {
	c.srv.log.Warn("DEBUG LOG", "message", string(c.Args[2]))
	c.W.OK()
}

func cmdDebugActiveExpire(c *call) {
	on, _ := strconv.Atoi(string(c.Args[2]))
	c.srv.store.SetActiveExpire(on != 0)
	c.W.OK()
}

func cmdDebugScripts(c *call) {
	on, _ := strconv.Atoi(string(c.Args[2]))
	c.srv.debugScripts.Store(on != 0)
	c.W.OK()
}

// maxSleep bounds how long the server remembers a client that has disconnected during SLEEP.
const maxSleep = time.Hour

// sleepTime parses a number of seconds. As in Redis, an invalid number is 0.
func sleepTime(text string) time.Duration {
	seconds, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(seconds) || seconds < 0 {
		return 0
	}
	if seconds > maxSleep.Seconds() {
		return maxSleep
	}
	return time.Duration(seconds * float64(time.Second))
}

// cmdDebugSleep replies OK after some time. Unlike in Redis, only this client waits. The slow log and
// LATENCY get the time that it waited.
func cmdDebugSleep(c *call) {
	d := sleepTime(string(c.Args[2]))
	switch {
	case d == 0:
		c.W.OK()
		return
	case c.InScript: // nothing is locked
		time.Sleep(d)
		c.W.OK()
		return
	case c.exec != nil:
		c.exec.sleep(d)
		return
	}
	srv := c.srv
	row := c.row
	entry := slowEntryOf(c)
	began := time.Now()
	reply := c.s.Later(true)
	time.AfterFunc(d, func() {
		srv.slow(entry, row, time.Since(began))
		reply.Writer().OK()
		reply.Done()
	})
}
