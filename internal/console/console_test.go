package console_test

import (
	"fmt"
	"maps"
	"net/http"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/internal/console"
)

func TestRoutes(t *testing.T) {
	s := start(t, "--requirepass", "secret")
	for _, tt := range []struct {
		method, path string
		status       int
		kind         string
		ofConsole    bool
	}{
		{"GET", "/", 200, "text/html", true},
		{"GET", "/console", 200, "text/html", true},
		{"GET", "/console/main.js", 200, "text/javascript", true},
		{"GET", "/console/style.css", 200, "text/css", true},
		{"GET", "/console/icon.svg", 200, "image/svg+xml", true},
		{"GET", "/console/..%2fconsole.go", 404, "text/plain", true},
		{"GET", "/console/watch", 404, "text/plain", true},
		{"POST", "/console/watch", 400, "text/plain", true},
		{"GET", "/metrics", 200, "text/plain", false},
		{"GET", "/healthz", 200, "text/plain", false},
		{"GET", "/readyz", 200, "text/plain", false},
		{"GET", "/other", 404, "text/plain", false},
	} {
		a := s.request(tt.method, tt.path, "")
		strict := strings.HasPrefix(a.Header.Get("Content-Security-Policy"), "default-src 'none';") &&
			a.Header.Get("X-Content-Type-Options") == "nosniff" && a.Header.Get("Cache-Control") == "no-store"
		if a.StatusCode != tt.status || !strings.HasPrefix(a.Header.Get("Content-Type"), tt.kind) ||
			strict != tt.ofConsole || a.Close != tt.ofConsole {
			t.Errorf("%s %s: %s, %v", tt.method, tt.path, a.Status, a.Header)
		}
	}
}

func TestLogin(t *testing.T) {
	s := start(t, "--requirepass", "secret")
	s.do("ACL", "SETUSER", "asleep", "off", ">secret", "+@all")
	s.do("ACL", "SETUSER", "free", "on", "nopass", "+@all")
	good := loginOf("default", "secret")
	for _, tt := range []struct {
		body    string
		headers []string
		status  int
	}{
		{"{}", nil, 401},
		{loginOf("default", "wrong"), nil, 401},
		{loginOf("nobody", "secret"), nil, 401},
		{loginOf("asleep", "secret"), nil, 401},
		{loginOf("default", strings.Repeat("x", 40_000)), nil, 400},
		{good, []string{"Content-Type", "text/plain"}, 415},
		{good, []string{"Sec-Fetch-Site", "cross-site"}, 403},
		{good, []string{"Origin", "http://other.example"}, 403},
		{good, []string{"Host", "other.example"}, 200},
		{loginOf("free", "any"), []string{"Host", "other.example"}, 403},
	} {
		if a := s.request("POST", "/console/watch", tt.body, tt.headers...); a.StatusCode != tt.status {
			t.Errorf("%.50s %v: %s, want %d", tt.body, tt.headers, a.Status, tt.status)
		}
	}
	if info := s.do("INFO", "stats"); !strings.Contains(info, "acl_access_denied_auth:3\r") {
		t.Errorf("three logins have failed, but INFO says %s", info)
	}
	if log := s.do("ACL", "LOG"); !strings.Contains(log, "username nobody") || !strings.Contains(log, "name=console") {
		t.Errorf("ACL LOG is %s", log)
	}
	s.watch("free", "").until(complete)
}

func TestWithoutPassword(t *testing.T) {
	t.Parallel()
	s := start(t)
	if a := s.request("POST", "/console/watch", "{}", "Host", "other.example"); a.StatusCode != http.StatusForbidden {
		t.Errorf("under a foreign name: %s", a.Status)
	}
	s.do("EVAL", "redis.log(redis.LOG_WARNING, 'private') return 1", 0)
	s.do("CONFIG", "SET", "slowlog-log-slower-than", 0)
	s.do("SET", "<b>\xff", "a b")
	s.do("CONFIG", "SET", "slowlog-log-slower-than", -1)
	p := s.watch("", "")
	f := p.until(complete)
	if !f.State.Standalone || f.Self != f.State.Members[0].ID || *f.State.Keys != 1 || len(f.Missing) > 0 {
		t.Errorf("the frame is %+v with %+v", f, f.State)
	}
	if slow := fmt.Sprint(f.Slow); !strings.Contains(slow, `SET "<b>\xff" "a b"`) {
		t.Errorf("the slow commands are %s", slow)
	}
	if events := fmt.Sprint(f.Events); !strings.Contains(events, "metrics addr=") || strings.Contains(events, "private") {
		t.Errorf("the events are %s", events)
	}
	p.until(func(f frame) bool {
		s.do("SET", "k", "v")
		return f.P99 > 0
	})
	s.do("CONFIG", "SET", "requirepass", "secret")
	p.until(func(f frame) bool { return f.Ended != "" })
}

func TestRights(t *testing.T) {
	t.Parallel()
	s := start(t, "--cluster", "--n", "1", "--r", "1", "--w", "1", "--slowlog-log-slower-than", "0")
	s.watch("", "").until(complete)
	for i, tt := range []struct{ rules, missing string }{
		{"-@all", "events members p99 rebalance ring slow"},
		{"+acl|log", "members p99 rebalance ring slow"},
		{"+info +cluster|nodes", "events p99 rebalance ring slow"},
		{"+@all -slowlog", "slow"},
		{"+info +cluster|nodes +cluster|ring +cluster|rebalance +slowlog|get +latency|histogram +acl|log", ""},
	} {
		user := fmt.Sprint("user", i)
		command := []any{"ACL", "SETUSER", user, "on", ">secret"}
		for rule := range strings.FieldsSeq(tt.rules) {
			command = append(command, rule)
		}
		s.do(command...)
		p := s.watch(user, "secret")
		f := p.until(func(f frame) bool { return !strings.Contains(f.Missing["members"], "cannot ask") })
		p.Close()
		if got := strings.Join(slices.Sorted(maps.Keys(f.Missing)), " "); got != tt.missing {
			t.Errorf("%s: %v are missing, want %s", tt.rules, f.Missing, tt.missing)
		}
		for part, sent := range map[string]bool{
			"members": f.State != nil, "ring": f.Ring != nil, "slow": f.Slow != nil, "events": f.Events != nil,
		} {
			if sent == strings.Contains(tt.missing, part) {
				t.Errorf("%s: the part %s is sent: %v", tt.rules, part, sent)
			}
		}
	}
	p := s.watch("user4", "secret")
	p.until(complete)
	p.until(func(f frame) bool { return f.State != nil && f.Ring == nil }) // the ring is not sent again
	s.do("ACL", "SETUSER", "user4", "-slowlog")
	f := p.until(func(f frame) bool { return f.Missing["slow"] != "" })
	if f.Slow != nil || !strings.Contains(f.Missing["slow"], "SLOWLOG GET") && f.State != nil {
		t.Errorf("after the right is gone, the frame is %+v", f)
	}
	s.do("ACL", "DELUSER", "user4")
	p.until(func(f frame) bool { return f.Ended != "" })
}

// TestTLS checks that the console of a node that demands TLS and certificates demands them too.
func TestTLS(t *testing.T) {
	flags, tc := certificate(t)
	s := start(t, append(flags, "--port", "0", "--tls-port", freePort(t))...)
	if a := s.request("POST", "/console/watch", "{}"); a.StatusCode != http.StatusMisdirectedRequest {
		t.Errorf("without TLS: %s", a.Status)
	}
	if a := s.request("GET", "/metrics", ""); a.StatusCode != http.StatusOK {
		t.Errorf("metrics without TLS: %s", a.Status)
	}
	s.url = strings.Replace(s.url, "http:", "https:", 1)
	stranger := tc.Clone()
	stranger.Certificates = nil
	s.client.Transport = &http.Transport{TLSClientConfig: stranger}
	if a, err := s.client.Get(s.url + "/console/"); err == nil {
		t.Errorf("without a certificate: %s", a.Status)
	}
	s.client.Transport = &http.Transport{TLSClientConfig: tc}
	s.watch("", "").until(complete)
}

// TestViewers checks the bound on viewers, that they leave nothing behind, and that they do not delay Close.
func TestViewers(t *testing.T) {
	s := start(t)
	var pages []page
	for range console.MostViewers {
		p := s.watch("", "")
		p.until(anyFrame)
		pages = append(pages, p)
	}
	if a := s.request("POST", "/console/watch", "{}"); a.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("one viewer too many: %s", a.Status)
	}
	if a := s.request("GET", "/healthz", ""); a.StatusCode != http.StatusOK {
		t.Errorf("the health check beside the viewers: %s", a.Status)
	}
	working := func() bool {
		var stacks strings.Builder
		pprof.Lookup("goroutine").WriteTo(&stacks, 1)
		return strings.Contains(stacks.String(), "internal/console.") || strings.Contains(stacks.String(), "internal/overview.")
	}
	if !working() {
		t.Fatal("the viewers' goroutines are not found")
	}
	for _, p := range pages {
		p.Close()
	}
	deadline, tick := time.After(patience), time.Tick(10*time.Millisecond)
	for working() || !strings.Contains(s.do("INFO", "clients"), "connected_clients:1\r") {
		select {
		case <-tick:
		case <-deadline:
			t.Fatal("goroutines or connections remain without a viewer")
		}
	}
	s.watch("", "").until(anyFrame)
	began := time.Now()
	if err := s.Close(); err != nil || time.Since(began) > patience/2 {
		t.Errorf("Close with a viewer returns %v after %v", err, time.Since(began))
	}
}
