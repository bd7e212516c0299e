package command

import (
	"context"
	"sync"
	"time"

	"github.com/rldb/rldb/resp"
)

// running are the scripts that take long. The others end so soon that nobody could kill them.
type running struct {
	mu  sync.Mutex // guards the field below
	all map[*interpreter]struct{}
}

func (r *running) add(x *interpreter) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[*interpreter]struct{}{}
	}
	r.all[x] = struct{}{}
}

func (r *running) remove(x *interpreter) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.all, x)
}

// kill ends the scripts that have not written anything. It returns the numbers of all scripts and of
// those that it has ended.
func (r *running) kill() (all, killed int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for x := range r.all {
		if !x.wrote.Load() {
			x.killed.Store(true)
			killed++
		}
	}
	return len(r.all), killed
}

// longest describes the script that runs longest for FUNCTION STATS. It returns nil if there is none.
func (r *running) longest() any {
	r.mu.Lock()
	defer r.mu.Unlock()
	var first *interpreter
	for x := range r.all {
		if first == nil || x.began.Before(first.began) {
			first = x
		}
	}
	if first == nil {
		return nil
	}
	return mapOf{"name", first.name, "command", arrayOf{}, "duration_ms", time.Since(first.began).Milliseconds()}
}

// cmdScriptKill ends scripts. With forward all it does so at all members, because a script runs at the leader of its keys.
func cmdScriptKill(c *call) {
	srv, view := c.srv, c.view
	if !srv.sharesAll() || c.InExec {
		if refusal := killRefusal(srv.admin.scripts.running.kill()); refusal != "" {
			c.Fail(refusal)
		}
		c.OK()
		return
	}
	c.runWaiting(func(w *resp.Writer, _ bool) error {
		all, killed := 0, 0
		for _, a := range srv.askAll(srv.one.ctx, view, askKillScripts, newMessage()) {
			all, killed = all+int(a.number()), killed+int(a.number())
		}
		if refusal := killRefusal(all, killed); refusal != "" {
			w.Error(refusal)
		} else {
			w.OK()
		}
		return nil
	})
}

// killRefusal returns the error reply for the results of running.kill, or "".
func killRefusal(all, killed int) string {
	switch {
	case all == 0:
		return "NOTBUSY No scripts in execution right now."
	case killed == 0:
		return "UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait " +
			"the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command."
	}
	return ""
}

// answerKillScripts answers askKillScripts.
func (s *Server) answerKillScripts(_ context.Context, in, out *message) error {
	if err := in.end(); err != nil {
		return err
	}
	out.put(s.admin.scripts.running.kill())
	return nil
}
