package command

import (
	"slices"
	"strings"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/resp"
)

// tracker is how a client tracks keys. It never changes; CLIENT TRACKING replaces it.
type tracker struct {
	redirect      int64         // the client that gets the messages, or 0
	remote        *remoteClient // that client, if another member has it
	broadcast     bool          // it gets all changes of keys with its prefixes, whatever it has read
	optIn, optOut bool          // CLIENT CACHING chooses the commands whose keys are remembered, or are not
	noLoop        bool          // it does not get its own changes
	prefixes      []string
}

// Bounds for the prefixes of a client.
const (
	mostPrefixes  = 1000
	longestPrefix = 4096
)

func cmdClientTracking(c *call) {
	t := c.trackingOptions()
	if c.Failed {
		return
	}
	on := c.onArg()
	if on {
		c.continueTracking(t)
	}
	switch {
	case c.Failed:
		return
	case on:
		defer c.changeTopics()()
		c.srv.tracking.start(c.cl, t)
		c.cl.mark(markRedirectBroken, false)
		c.s.KeepOrder(true)
		if c.InExec && !c.tracks && !t.broadcast {
			c.srv.tracking.expireAll(c.cl) // the keys of this transaction were not remembered
		}
	default:
		c.stopTracking()
	}
	c.W.OK()
}

func (c *call) stopTracking() {
	c.srv.tracking.stop(c.cl)
	c.cl.mark(markRedirectBroken, false)
	c.cl.caching = false
	c.s.KeepOrder(false)
}

func (c *call) trackingOptions() *tracker {
	t := new(tracker)
	c.Options(3, "BCAST", &t.broadcast, "OPTIN", &t.optIn, "OPTOUT", &t.optOut, "NOLOOP", &t.noLoop,
		"PREFIX", func(i int) {
			if len(t.prefixes) == mostPrefixes || len(c.Args[i]) > longestPrefix {
				c.Fail(errPrefixes)
				return
			}
			t.prefixes = append(t.prefixes, string(c.Args[i]))
		},
		"REDIRECT", func(i int) {
			if t.redirect != 0 {
				c.Fail("ERR A client can only redirect to a single other client")
			}
			t.redirect = c.IntArg(i)
			if found := c.cl.found.Load(); found != nil && found.id == t.redirect && c.srv.mirrorsTopics() {
				t.remote = found
			} else if c.srv.clientWith(t.redirect) == nil {
				c.Fail("ERR The client ID you want redirect to does not exist")
			}
		})
	return t
}

const errPrefixes = "ERR a client may have 1000 prefixes of 4096 bytes at most"

// continueTracking checks a new tracker beside the client's present one, whose prefixes it adds.
func (c *call) continueTracking(t *tracker) {
	const restart = " before disabling tracking for this client, and then re-enabling it with a different mode."
	old := c.cl.tracker.Load()
	if old == nil {
		old = &tracker{broadcast: t.broadcast}
	}
	switch {
	case !t.broadcast && len(t.prefixes) > 0:
		c.Fail("ERR PREFIX option requires BCAST mode to be enabled")
	case old.broadcast != t.broadcast:
		c.Fail("ERR You can't switch BCAST mode on/off" + restart)
	case t.broadcast && (t.optIn || t.optOut):
		c.Fail("ERR OPTIN and OPTOUT are not compatible with BCAST")
	case t.optIn && t.optOut:
		c.Fail("ERR You can't specify both OPTIN mode and OPTOUT mode")
	case t.optIn && old.optOut, t.optOut && old.optIn:
		c.Fail("ERR You can't switch OPTIN/OPTOUT mode" + restart)
	}
	for i, prefix := range t.prefixes {
		c.mustNotOverlap(prefix, "an existing", old.prefixes)
		c.mustNotOverlap(prefix, "another provided", t.prefixes[i+1:])
	}
	if t.broadcast && len(t.prefixes) == 0 {
		t.prefixes = []string{""}
	}
	t.prefixes = slices.Compact(slices.Sorted(slices.Values(append(t.prefixes, old.prefixes...))))
	if len(t.prefixes) > mostPrefixes {
		c.Fail(errPrefixes)
	}
}

func (c *call) mustNotOverlap(prefix, which string, others []string) {
	for _, other := range others {
		if !c.Failed && (strings.HasPrefix(prefix, other) || strings.HasPrefix(other, prefix)) {
			c.Fail("ERR Prefix '" + datatype.Clean([]byte(prefix)) + "' overlaps with " + which + " prefix '" + datatype.Clean([]byte(other)) +
				"'. Prefixes for a single client must not overlap.")
		}
	}
}

func cmdClientCaching(c *call) {
	t := c.cl.tracker.Load()
	if t == nil {
		c.Fail("ERR CLIENT CACHING can be called only when the client is in tracking mode with " +
			"OPTIN or OPTOUT mode enabled")
		return
	}
	switch yes := c.Choice(2, datatype.ErrSyntax, "YES", "NO") == 0; {
	case yes && !t.optIn:
		c.Fail("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.")
	case !yes && !t.optOut:
		c.Fail("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.")
	}
	c.cl.caching = c.cl.caching || !c.Failed && !c.InExec
	c.OK()
}

// redirection returns the reply of CLIENT GETREDIR. Any goroutine may call it.
func (cl *client) redirection() int64 {
	if t := cl.tracker.Load(); t != nil {
		return t.redirect
	}
	return -1
}

func cmdClientTrackingInfo(c *call) {
	t, flags := c.cl.tracker.Load(), setOf{"on"}
	if t == nil {
		t, flags[0] = new(tracker), "off"
	}
	for _, f := range []struct {
		word string
		set  bool
	}{
		{"bcast", t.broadcast}, {"optin", t.optIn}, {"caching-yes", t.optIn && c.cl.caching}, {"optout", t.optOut},
		{"caching-no", t.optOut && c.cl.caching}, {"noloop", t.noLoop}, {"broken_redirect", c.cl.marked(markRedirectBroken)},
	} {
		if f.set {
			flags = append(flags, f.word)
		}
	}
	c.reply(mapOf{"flags", flags, "redirect", c.cl.redirection(), "prefixes", t.prefixes})
}

// remembers reports whether the keys that the client's next command reads are remembered.
func (t *tracker) remembers(caching bool) bool {
	return !t.broadcast && (caching || !t.optIn) && (!caching || !t.optOut)
}

// doTracked is the rest of Do for a client that tracks keys. It gets the messages so far before the reply.
func (w *worker) doTracked(c *call, t *tracker) (v resp.Verdict) {
	c.s.TakeMessages()
	c.tracks = t.remembers(c.cl.caching) || c.row.full == "exec" && slices.ContainsFunc(c.cl.queue, func(q queued) bool {
		return q.row.full == "client|caching" && t.optIn
	})
	v = w.run(c)
	// CLIENT CACHING holds for one command, or for a transaction.
	if r := c.row; v == resp.Done && !c.cl.multi && (r.parent == nil || r.parent.name != "client") {
		c.cl.caching = false
	}
	return v
}

// track remembers the keys of a command if it only reads. It must be called before they are read. In a cluster
// those of a script are read before it runs, so they are remembered whatever it does.
func (c *call) track(r *row, keys []int) {
	isScript := r.has(noMandatoryKeys)
	if !isScript && r.has(readonly) || isScript && (c.srv.coordinator != nil || r.has(readonly) && c.srv.inOrder) {
		for _, i := range keys {
			c.remember(c.Txn.KeyAt(i))
		}
	}
}

func (c *call) remember(k engine.Key) {
	c.srv.tracking.remember(c.cl, k.Name)
	if c.view != nil && !c.srv.learnsOfChanges(c.view, k.Slot) {
		c.srv.tracking.expire(k.Name)
	}
}
