// Package progress shows on a terminal how far a long command is. It writes nothing to files and pipes, so that
// scripts and logs see the same output with and without it. It must not know what the work is.
package progress

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/term"
)

const (
	drawTime     = 200 * time.Millisecond // between two drawings, and before the first one
	defaultWidth = 80                     // of a terminal that reports none
	gaugeWidth   = 24
	eraseLine    = "\r\x1b[K"
)

// Bytes is the unit whose numbers a Bar shows as kB, MB and so on. Any other unit is a word such as "keys".
const Bytes = "bytes"

// Bar is one line that is redrawn until Close. Its methods are safe for concurrent use. A nil Bar does nothing.
type Bar struct {
	label, unit string
	began       time.Time
	done, total atomic.Int64
	width       func() int
	stop        func() // ends the goroutine that draws, and waits for it

	// mu orders the writes to the terminal. Add and Set do not take it, so a slow terminal does not delay the work.
	mu     sync.Mutex
	out    io.Writer
	shown  bool // the bar is on the current line
	inLine bool // other output has not ended its line yet
}

// IsTerminal reports whether w is a terminal on which a line can be redrawn.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && os.Getenv("TERM") != "dumb" && term.IsTerminal(int(f.Fd()))
}

// Start starts a bar on w, or returns nil if w is not a terminal. The caller must close it.
func Start(w io.Writer, label, unit string) *Bar {
	if !IsTerminal(w) {
		return nil
	}
	fd := int(w.(*os.File).Fd())
	return start(w, label, unit, func() int {
		width, _, err := term.GetSize(fd)
		if err != nil || width <= 0 {
			return defaultWidth
		}
		return width
	})
}

func start(w io.Writer, label, unit string, width func() int) *Bar {
	b := &Bar{label: label, unit: unit, began: time.Now(), width: width, out: w}
	quit := make(chan struct{})
	var drawing sync.WaitGroup
	drawing.Go(func() {
		for tick := time.Tick(drawTime); ; {
			select {
			case <-tick:
				b.draw()
			case <-quit:
				return
			}
		}
	})
	b.stop = sync.OnceFunc(func() {
		close(quit)
		drawing.Wait()
	})
	return b
}

// Add counts n more units as done.
func (b *Bar) Add(n int64) {
	if b != nil {
		b.done.Add(n)
	}
}

// Set sets how much is done of a total. With a total of 0, which means unknown, the bar shows only a count and a rate.
func (b *Bar) Set(done, total int64) {
	if b != nil {
		b.done.Store(done)
		b.total.Store(total)
	}
}

// Close erases the bar. It may be called more than once.
func (b *Bar) Close() {
	if b == nil {
		return
	}
	b.stop()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.erase()
}

// Above returns a writer to w whose lines appear above the bar. Use it for all other output to the same terminal.
func (b *Bar) Above(w io.Writer) io.Writer {
	if b == nil {
		return w
	}
	return above{b, w}
}

type above struct {
	bar *Bar
	out io.Writer
}

func (a above) Write(p []byte) (int, error) {
	a.bar.mu.Lock()
	defer a.bar.mu.Unlock()
	a.bar.erase()
	if len(p) > 0 {
		a.bar.inLine = p[len(p)-1] != '\n'
	}
	return a.out.Write(p)
}

// erase removes the bar from the terminal. The caller must hold mu.
func (b *Bar) erase() {
	if b.shown {
		io.WriteString(b.out, eraseLine)
		b.shown = false
	}
}

func (b *Bar) draw() {
	text := []rune(line(b.label, b.unit, b.done.Load(), b.total.Load(), time.Since(b.began)))
	text = text[:min(len(text), b.width()-1)] // a line that wraps cannot be erased
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.inLine {
		io.WriteString(b.out, eraseLine+string(text))
		b.shown = true
	}
}

// line returns the text of a bar.
func line(label, unit string, done, total int64, elapsed time.Duration) string {
	rate := float64(done) / max(elapsed.Seconds(), 0.001)
	counts := fmt.Sprintf("%s, %s/s", amount(done, unit), amount(int64(rate), unit))
	if total <= 0 {
		return label + " " + counts
	}
	text := fmt.Sprintf("%s %s %s", label, Gauge(done, total, gaugeWidth), counts)
	if done > 0 && done < total {
		text += fmt.Sprintf(", %v left", time.Duration(float64(total-done)/rate+1)*time.Second)
	}
	return text
}

// Gauge returns a text such as "[####------]  40%", with width characters between the brackets. It shows 100% only
// if everything is done.
func Gauge(done, total int64, width int) string {
	share := 0.0
	if total > 0 {
		share = min(max(float64(done)/float64(total), 0), 1)
	}
	full := int(share * float64(width))
	return fmt.Sprintf("[%s%s] %3d%%", strings.Repeat("#", full), strings.Repeat("-", width-full), int(share*100))
}

// amount returns a number with its unit.
func amount(n int64, unit string) string {
	if unit != Bytes || n < 1000 {
		return fmt.Sprintf("%d %s", n, unit)
	}
	size, prefixes := float64(n)/1000, "kMGTPE"
	for size >= 1000 {
		size, prefixes = size/1000, prefixes[1:]
	}
	return fmt.Sprintf("%.1f %cB", size, prefixes[0])
}
