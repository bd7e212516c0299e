//go:build unix

package browser

import (
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// promptly is the time within which the console must show a node that is gone.
const promptly = 2 * time.Second

// shownPromptly does something, and checks how long it takes until an element shows a pattern.
func (b *tab) shownPromptly(what string, do func(), selector, pattern string) {
	b.t.Helper()
	began := time.Now()
	do()
	b.await(selector, pattern)
	took := time.Since(began).Round(time.Millisecond)
	b.t.Logf("%s is shown after %v", what, took)
	if took > promptly {
		b.t.Errorf("that is longer than %v", promptly)
	}
}

func TestStandalone(t *testing.T) {
	const (
		key    = `<img/src=//127.0.0.1:7499/key/onerror=document.title='broken'>`
		client = `</bdi><script>document.title='broken'</script>`
		user   = `<i>watcher</i>`
	)
	n := startNode(t, 0)
	n.do([]string{"ACL", "SETUSER", user, "on", ">secret", "+info"},
		[]string{"CLIENT", "SETNAME", client},
		[]string{"CONFIG", "SET", "slowlog-log-slower-than", "0"},
		[]string{"SET", key, "\u202e\xff\n"},
		[]string{"SET", strings.Repeat("long", 500), "v"},
		[]string{"CONFIG", "SET", "slowlog-log-slower-than", "-1"})
	b := open(t, n)
	b.login("default", "wrong")
	b.await("#refusal", "password is wrong")
	b.look("login")

	b.login("default", password)
	b.await("#verdict", "Healthy")
	b.await("#slow", regexp.QuoteMeta(`SET `+key+` "\u202e\xff\n"`))
	b.await("#slow", regexp.QuoteMeta(client))
	if got := b.eval(`document.querySelectorAll("main img, main script").length + " " + document.title`); got != "0 Healthy · rldb" {
		t.Errorf("names have become markup: %s", got)
	}
	if kept := b.eval("document.cookie.length + localStorage.length + sessionStorage.length"); kept != "0" {
		t.Error("the browser has stored something")
	}
	n.load()
	b.await("#commands", `^[1-9]`)
	b.await("#latency", `s\s+mean\s+[\d.]+ .?s\s+99 %`)
	b.look("standalone")

	b.do(chromedp.Click("#leave"))
	b.await("#login", "Password")
	if left := b.eval(`document.querySelector("#slow").textContent`); left != "" {
		t.Errorf("after the logout the page still has %s", left)
	}
	b.login(user, "secret")
	b.await("#user", regexp.QuoteMeta(user))
	b.await("#members", "ready")
	b.await("#slow", "lacks the right to SLOWLOG GET")
	b.await("#events", "lacks the right to ACL LOG")
	b.look("rights")
	n.do([]string{"ACL", "SETUSER", user, "off"})
	b.await("#refusal", "no longer valid")

	b.login("default", password)
	b.await("#verdict", "Healthy")
	n.process.Process.Signal(syscall.SIGSTOP)
	b.await("#verdict", "cannot be reached")
	n.process.Process.Signal(syscall.SIGCONT)
	b.await("#verdict", "Healthy")
	b.shownPromptly("the console's own killed node", n.kill, "#verdict", "(?s)cannot be reached.*is from")
	if ring := b.text("#ring"); ring != "" {
		t.Errorf("a standalone node shows a ring: %s", ring)
	}
	b.look("unreachable")
	n.start()
	b.await("#verdict", "Healthy")
}

func TestCluster(t *testing.T) {
	member := func(i int) *node {
		return startNode(t, i, "--cluster", "--forward", "yes", "--join", "127.0.0.1:7451,127.0.0.1:7452,127.0.0.1:7453",
			"--cluster-name", "shop", "--zone", fmt.Sprint("zone-", i%3+1), "--rebalance-rate", "100kb")
	}
	nodes := []*node{member(0), member(1), member(2)}
	b := open(t, nodes[0])
	b.login("default", password)
	b.await("#totals", "3 of 3")
	b.await("#verdict", "Healthy")
	b.await("#ring", `(?s)(127.0.0.1:745\d\s+[1-9][\d.]+ %\s+100.0 %.*){3}`)
	nodes[0].load()
	b.await("#totals", "20,000")

	member(3)
	b.await("#rebalance", `Moving[^%]*\s[1-2]?\d %`)
	b.await("#rebalance", `Moving[^%]*\s[3-9]\d %`)
	b.await("#verdict", `rebalancing \d+ %`)
	b.look("rebalance")
	b.await("#rebalance", "not changing")
	b.await("#ring", `127.0.0.1:7454\s+[1-9]`)
	b.await("#verdict", "Healthy")
	b.look("healthy")

	gone := func(n *node) string { return regexp.QuoteMeta(n.addr) + " is (down|unreachable|suspect)" }
	b.shownPromptly("a killed member", nodes[2].kill, "#verdict", gone(nodes[2]))
	b.await("#members", "down")
	b.await("#events", "to=down")
	b.look("killed")
	nodes[1].process.Process.Signal(syscall.SIGSTOP)
	b.await("#verdict", "(?s)Failing.*"+gone(nodes[1]))
	b.look("failing")
}
