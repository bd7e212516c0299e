package console

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
)

// Bounds of the events.
const (
	mostEvents    = 100
	longestDetail = 512 // bytes of an event's message, and of its attributes
)

// private are the messages and the attributes of the log that may hold clients' data. Events leave them out.
var private = map[string]bool{"a script says": true, "DEBUG LOG": true, "panic": true, "stack": true}

// event is a record of the log, or several equal ones in a row.
type event struct {
	Time    int64  `json:"time"` // of the last record, in Unix milliseconds
	Level   string `json:"level"`
	Message string `json:"message"`
	Detail  string `json:"detail"`
	Count   int    `json:"count"`
}

// Events keeps the latest records of a log, from the level info on. The zero value is empty. Any goroutine may call its
// methods.
type Events struct {
	mu   sync.Mutex // guards list
	list []event    // oldest first
}

// Handler returns a handler that adds records to e, and passes on those that next accepts.
func (e *Events) Handler(next slog.Handler) slog.Handler {
	return slog.NewMultiHandler(next, recorder{events: e})
}

func (e *Events) add(x event) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if n := len(e.list); n > 0 {
		if last := &e.list[n-1]; last.Message == x.Message && last.Detail == x.Detail {
			last.Time = x.Time
			last.Count++
			return
		}
	}
	if len(e.list) == mostEvents {
		e.list = slices.Delete(e.list, 0, 1)
	}
	e.list = append(e.list, x)
}

// latest returns the events, the newest one first.
func (e *Events) latest() []event {
	e.mu.Lock()
	defer e.mu.Unlock()
	list := slices.Clone(e.list)
	slices.Reverse(list)
	return list
}

// recorder is the handler that adds records to events.
type recorder struct {
	events *Events
	attrs  []slog.Attr
}

func (h recorder) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (h recorder) WithGroup(string) slog.Handler { return h }

func (h recorder) WithAttrs(attrs []slog.Attr) slog.Handler {
	return recorder{h.events, slices.Concat(h.attrs, attrs)}
}

func (h recorder) Handle(_ context.Context, r slog.Record) error {
	if private[r.Message] {
		return nil
	}
	var pairs []string
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), r.Attrs) {
		if !private[a.Key] {
			pairs = append(pairs, a.Key+"="+a.Value.Resolve().String())
		}
	}
	h.events.add(event{
		Time: r.Time.UnixMilli(), Level: strings.ToLower(r.Level.String()), Count: 1,
		Message: visible(r.Message, longestDetail), Detail: visible(strings.Join(pairs, "  "), longestDetail),
	})
	return nil
}
