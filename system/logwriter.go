package system

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"
)

// NewLogger returns a logger of the format "text" or "json". If w is a file, it may be a pipe
// whose reader stops reading: see logWriter.
func NewLogger(w io.Writer, format string, level slog.Leveler) *slog.Logger {
	if f, ok := w.(*os.File); ok {
		w = &logWriter{out: f, ready: readiness(f), missing: func(lines int) []byte {
			var b bytes.Buffer
			newLogger(&b, format, slog.LevelInfo).Warn("log lines are missing here: nobody read them in time", "lines", lines)
			return b.Bytes()
		}}
	}
	return newLogger(w, format, level)
}

func newLogger(w io.Writer, format string, level slog.Leveler) *slog.Logger {
	opt := &slog.HandlerOptions{Level: level}
	if format == "json" {
		return slog.New(slog.NewJSONHandler(w, opt))
	}
	return slog.New(slog.NewTextHandler(w, opt))
}

// logWriter writes log lines to a file that may be a pipe. Commands log on the goroutines that
// serve clients, so a slow reader must not stop them: a line that the file does not accept
// soon is dropped. Before the next line, logWriter writes how many were dropped.
type logWriter struct {
	out     *os.File
	ready   func(wait time.Duration) bool // reports whether out accepts pipeBytes without blocking
	missing func(lines int) []byte        // returns the line that reports dropped lines

	mu struct {
		sync.Mutex
		dropped int  // lines since the last one that was written
		torn    bool // the last line that was written is incomplete
	}
}

const (
	// logPatience is how long a line waits for a slow reader, unless the previous line was dropped.
	logPatience = 50 * time.Millisecond
	// pipeBytes is how much a pipe that is ready accepts at once.
	pipeBytes = 4096
)

// Write never fails, because nobody could be told.
func (l *logWriter) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	wait := logPatience
	if l.mu.dropped > 0 {
		wait = 0
	}
	if !l.ready(wait) {
		l.mu.dropped++
		return len(line), nil
	}
	if n := l.mu.dropped; n > 0 {
		l.mu.dropped = 0
		l.write(l.missing(n))
		if l.mu.dropped > 0 {
			l.mu.dropped = n + 1 // the report was dropped, and so is this line
			return len(line), nil
		}
	}
	l.write(line)
	return len(line), nil
}

// write writes a line in parts that do not block. The caller must hold mu.
func (l *logWriter) write(line []byte) {
	if l.mu.torn {
		line = append([]byte("\n"), line...)
	}
	for rest := line; len(rest) > 0; {
		part := rest[:min(len(rest), pipeBytes)]
		ok := l.ready(logPatience)
		if ok {
			_, err := l.out.Write(part)
			ok = err == nil
		}
		if !ok {
			l.mu.dropped++
			l.mu.torn = l.mu.torn || len(rest) < len(line)
			return
		}
		rest = rest[len(part):]
	}
	l.mu.torn = false
}
