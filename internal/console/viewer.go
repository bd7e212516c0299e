package console

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/internal/overview"
)

const (
	interval   = time.Second            // between frames
	memberTime = 800 * time.Millisecond // for a member's answers; less than interval
	writeTime  = 10 * time.Second       // for the viewer to take a frame
)

// needs has the commands that a user must be allowed for each part of a frame.
var needs = map[string][]string{
	"members":   {"INFO", "CLUSTER NODES"},
	"ring":      {"INFO", "CLUSTER NODES", "CLUSTER RING"},
	"rebalance": {"INFO", "CLUSTER NODES", "CLUSTER REBALANCE STATUS"},
	"slow":      {"INFO", "CLUSTER NODES", "SLOWLOG GET"},
	"p99":       {"LATENCY HISTOGRAM"},
	"events":    {"ACL LOG"},
}

// viewer is an open page. It belongs to the goroutine of its request.
type viewer struct {
	*console
	login   login
	account *acl.Account

	client    *overview.Client // nil until the first frame that needs it
	asks      questions        // of client
	latencies latencies
	ring      *ring // the last one that was sent
}

// questions says which of the optional commands the members get.
type questions struct{ slow, latency bool }

// user returns the viewer's user as it is now, or why the viewer may not watch. Unlike a client's connection, a page may
// stay open for weeks unnoticed. So it ends as soon as its login would fail.
func (v *viewer) user(r *http.Request) (u *acl.User, why string) {
	u = v.account.User()
	access := v.Access()
	switch {
	case u == nil || !u.Accepts([]byte(v.login.Password)):
		return nil, "The login is no longer valid."
	case u.NoPass && !access.isOwn(r.Host):
		return nil, refusedName
	}
	return u, access.refusal(r)
}

// stream sends frames until the request ends, or the viewer may no longer watch.
func (v *viewer) stream(w http.ResponseWriter, r *http.Request) {
	defer v.disconnect()
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("X-Accel-Buffering", "no") // for nginx
	control := http.NewResponseController(w)
	control.SetReadDeadline(time.Time{})
	send := func(line any) bool {
		control.SetWriteDeadline(time.Now().Add(writeTime))
		return json.NewEncoder(w).Encode(line) == nil && control.Flush() == nil
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		u, why := v.user(r)
		if why != "" {
			send(map[string]string{"ended": why})
			return
		}
		if !send(v.frame(r.Context(), u)) {
			return
		}
		select {
		case <-tick.C:
		case <-r.Context().Done():
			return
		}
	}
}

// frame returns what a user may see now.
func (v *viewer) frame(ctx context.Context, u *acl.User) *frame {
	f := &frame{
		Time: time.Now().UnixMilli(), Standalone: v.Standalone, User: visible(v.login.User, longestText), Missing: v.denied(u),
	}
	if f.shows("members") {
		v.gather(ctx, f)
	}
	if f.shows("events") {
		f.Events = v.Events.latest()
	}
	unchanged := f.Ring != nil && v.ring != nil && f.Ring.equal(v.ring)
	v.ring = f.Ring
	if unchanged {
		f.Ring = nil
	}
	return f
}

// denied returns a sentence for each part that a user may not see.
func (v *viewer) denied(u *acl.User) map[string]string {
	parts := map[string]string{}
	for part, commands := range needs {
		var lacking []string
		for _, command := range commands {
			words := strings.Fields(command)
			needed := words[0] != "CLUSTER" || !v.Standalone
			if needed && !v.Users.Allows(u, words...) {
				lacking = append(lacking, command)
			}
		}
		if len(lacking) > 0 {
			parts[part] = "This user lacks the right to " + strings.Join(lacking, ", ") + "."
		}
	}
	return parts
}

// gather fills the parts of a frame that come from the members. It asks them as the viewer's user, so each of them
// checks the login and the rights itself.
func (v *viewer) gather(ctx context.Context, f *frame) {
	if asks := (questions{f.shows("slow"), f.shows("p99")}); v.client == nil || v.asks != asks {
		v.connect(asks)
	}
	state, err := v.client.Gather(ctx)
	if err != nil {
		f.fail(err)
		return
	}
	f.take(state)
	f.P99 = v.latencies.advance(state.Members).percentile(99)
	for _, m := range state.Members {
		if v.client.Route(&m) == v.Addr {
			f.Self = m.ID
		}
	}
}

// connect replaces the client.
func (v *viewer) connect(asks questions) {
	v.disconnect()
	o := overview.Options{Addr: v.Addr, User: v.login.User, Password: v.login.Password, TLS: v.TLS, Timeout: memberTime}
	if o.User != "" {
		o.Password = cmp.Or(o.Password, "any") // a user with nopass needs AUTH too
	}
	if asks.slow {
		o.Slow = mostSlow
	}
	if asks.latency {
		o.Extra = []any{"LATENCY", "HISTOGRAM"}
	}
	v.client, v.asks = overview.New(o), asks
}

func (v *viewer) disconnect() {
	if v.client != nil {
		v.client.Close()
	}
}
