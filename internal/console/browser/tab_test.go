package browser

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

var shots = flag.String("shots", "", "the `directory` for screenshots")

// tab is a page of a browser.
type tab struct {
	t   *testing.T
	ctx context.Context
}

// open opens the console of a node in a new browser. The test fails if the page asks another origin for anything,
// violates its own policy, or has an error in a script.
func open(t *testing.T, n *node) *tab {
	// The sandbox does not work for root, or in most containers. The browser itself must reach no other machine.
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox,
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"))
	ctx, stopBrowser := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, closeTab := chromedp.NewContext(ctx)
	var mu sync.Mutex // guards requests and faults
	var requests, faults []string
	t.Cleanup(func() {
		closeTab()
		stopBrowser()
		mu.Lock()
		defer mu.Unlock()
		for _, url := range requests {
			if !strings.HasPrefix(url, n.console) {
				t.Errorf("the page has requested %s", url)
			}
		}
		if len(requests) == 0 || len(faults) > 0 {
			t.Errorf("the page has made %d requests, and has these faults: %q", len(requests), faults)
		}
	})
	b := &tab{t, ctx}
	b.do(chromedp.EmulateViewport(1280, 800))
	b.check(chromedp.Listen(ctx, func(event any) {
		mu.Lock()
		defer mu.Unlock()
		switch e := event.(type) {
		case *network.EventRequestWillBeSent:
			requests = append(requests, e.Request.URL)
		case *runtime.EventExceptionThrown:
			faults = append(faults, e.ExceptionDetails.Text)
		case *log.EventEntryAdded:
			if e.Entry.Source == "security" {
				faults = append(faults, e.Entry.Text)
			}
		}
	}))
	b.do(chromedp.Navigate(n.console))
	return b
}

func (b *tab) check(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	b.check(chromedp.Do(b.ctx, steps...))
}

// eval returns the value of an expression as text.
func (b *tab) eval(expression string) string {
	b.t.Helper()
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("String("+expression+")"))
	b.check(err)
	return value
}

// text returns what an element shows, or "" if it is hidden.
func (b *tab) text(selector string) string {
	return b.eval(fmt.Sprintf(`(e => e?.checkVisibility() ? e.innerText : "")(document.querySelector(%q))`, selector))
}

// await waits until the text of an element matches a pattern.
func (b *tab) await(selector, pattern string) {
	b.t.Helper()
	eventually(b.t, func() error {
		if text := b.text(selector); !regexp.MustCompile(pattern).MatchString(text) {
			return fmt.Errorf("%s does not show %s, but %q", selector, pattern, text)
		}
		return nil
	})
}

func (b *tab) login(user, password string) {
	b.t.Helper()
	b.await("#login", "Password")
	b.eval(`document.querySelector("#login").reset()`)
	b.do(chromedp.SendKeys("[name=user]", user), chromedp.SendKeys("[name=password]", password), chromedp.Click("#login button"))
}

// look checks that the page fits a wide and a narrow screen, and takes screenshots of both.
func (b *tab) look(name string) {
	b.t.Helper()
	for _, screen := range []struct {
		width  int64
		scheme string
	}{{1280, "light"}, {390, "dark"}, {1280, "dark"}} {
		scheme := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: screen.scheme}}
		_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: scheme})
		b.check(err)
		b.do(chromedp.EmulateViewport(screen.width, 800))
		if b.eval("document.documentElement.scrollWidth > innerWidth") != "false" {
			b.t.Errorf("%s: the page is wider than %d pixels", name, screen.width)
		}
		if *shots != "" {
			png, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
			b.check(err)
			b.check(os.WriteFile(filepath.Join(*shots, fmt.Sprintf("%s-%d-%s.png", name, screen.width, screen.scheme)), png, 0o644))
		}
	}
}
