package command

import (
	"sync"
	"time"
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

func cmdScriptKill(c *call) {
	switch all, killed := c.srv.admin.scripts.running.kill(); {
	case all == 0:
		c.Fail("NOTBUSY No scripts in execution right now.")
	case killed == 0:
		c.Fail("UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait " +
			"the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	default:
		c.W.OK()
	}
}
