package console

import (
	"bytes"
	"log/slog"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/rldb/rldb/internal/overview"
)

func TestRefusal(t *testing.T) {
	protected := Access{Plain: true, Protected: true}
	for _, tt := range []struct {
		access       Access
		remote, want string
	}{
		{protected, "127.0.0.1:5000", ""},
		{protected, "[::1]:5000", ""},
		{protected, "192.0.2.1:5000", refusedProtected},
		{protected, "nonsense", refusedProtected},
		{Access{Plain: true}, "192.0.2.1:5000", ""},
		{Access{TLS: true}, "127.0.0.1:5000", refusedPlain},
		{Access{}, "127.0.0.1:5000", refusedNoPort},
	} {
		r := httptest.NewRequest("POST", "/console/watch", nil)
		r.RemoteAddr = tt.remote
		r.Header.Set("X-Forwarded-For", "127.0.0.1")
		if got := tt.access.refusal(r); got != tt.want {
			t.Errorf("%+v from %s: got %q, want %q", tt.access, tt.remote, got, tt.want)
		}
	}
}

func TestOwnHosts(t *testing.T) {
	a := Access{Names: []string{"", "db1"}}
	for host, want := range map[string]bool{
		"127.0.0.1:9121": true, "[::1]:9121": true, "[::1]": true, "192.0.2.1": true, "LocalHost:1": true, "db1:9121": true,
		"": false, ":9121": false, "other.example": false, "127.0.0.1.example:9121": false, "localhost.example": false,
	} {
		if a.isOwn(host) != want {
			t.Errorf("isOwn(%q) is %v", host, !want)
		}
	}
}

func TestText(t *testing.T) {
	for _, tt := range []struct{ got, want string }{
		{visible("<b>é\"", 20), "<b>é\""},
		{visible("a\u202eb\xff\n", 20), `a\u202eb\xff\n`},
		{visible("ééé", 3), "éé…"},
		{commandLine([]string{"SET", "a b", "", "\x00", `"`, "<i>"}, 50), `SET "a b" "" "\x00" "\"" <i>`},
	} {
		if tt.got != tt.want {
			t.Errorf("got %s, want %s", tt.got, tt.want)
		}
	}
}

func TestEvents(t *testing.T) {
	var events Events
	var out bytes.Buffer
	log := slog.New(events.Handler(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelError})))
	for i := range 2 * mostEvents {
		log.Info("old", "n", i)
	}
	log.Debug("too low")
	log.Warn("long", "text", strings.Repeat("x", 5000))
	for range 3 {
		log.With("id", 7).Error("broken", "panic", "a value", "file", "f")
	}
	list := events.latest()
	list[0].Time = 0
	if want := (event{Level: "error", Message: "broken", Detail: "id=7  file=f", Count: 3}); list[0] != want {
		t.Errorf("the newest event is %+v, want %+v", list[0], want)
	}
	if len(list) != mostEvents || len(list[1].Detail) != longestDetail+len("…") || list[2].Detail != "n=199" {
		t.Errorf("there are %d events, and they begin with %+v", len(list), list[:3])
	}
	if text := out.String(); strings.Count(text, "\n") != 3 || strings.Count(text, "a value") != 3 {
		t.Errorf("the log has changed: %s", text)
	}
}

func TestLatencies(t *testing.T) {
	member := func(rates *overview.Rates, fast, all int64) []overview.Member {
		steps := []any{int64(2), fast, int64(1048), all}
		own := []any{"calls", all, "histogram_usec", []any{int64(65536), 100 * all}}
		extra := []any{"get", []any{"calls", all, "histogram_usec", steps}, "cluster|nodes", own}
		return []overview.Member{{ID: "a", Rates: rates, Extra: extra}}
	}
	var l latencies
	rates := new(overview.Rates)
	for i, tt := range []struct {
		members []overview.Member
		want    int64
	}{
		{member(rates, 0, 1000), 0}, // commands from before the first frame
		{member(rates, 99, 1100), 2},
		{member(rates, 197, 1200), 1048},
		{member(rates, 197, 1200), 0},
		{member(nil, 5000, 9000), 0}, // a restart
		{[]overview.Member{{ID: "a", Rates: rates, Extra: []any{"get", "nonsense", 7}}}, 0},
	} {
		if got := l.advance(tt.members).percentile(99); got != tt.want {
			t.Errorf("frame %d: got %d, want %d", i, got, tt.want)
		}
	}
}

func TestRingOf(t *testing.T) {
	got := ringOf(&overview.Cluster{
		Members: []overview.Member{{ID: "a"}, {ID: "b"}},
		Ranges:  []overview.Range{{From: 0, To: 9, Primary: "b", Owners: []string{"a", "b", "gone"}}, {From: 10, To: 20, Primary: "a"}},
	})
	want := &ring{Members: []string{"a", "b"}, Runs: [][]int{{0, 9, 1, 0}, {10, 20, 0}}}
	if !reflect.DeepEqual(got, want) || got.equal(&ring{Members: want.Members, Runs: [][]int{{0, 9, 1}, {10, 20, 0}}}) {
		t.Errorf("got %v, want %v", got, want)
	}
}
