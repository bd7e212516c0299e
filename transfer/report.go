package transfer

import (
	"fmt"
	"io"
	"time"

	"github.com/rldb/rldb/rdb"
)

// Report tells the operator what happens.
type Report struct {
	// Findings gets a line for each key that was not taken whole, or that differs. Progress gets all other lines.
	Findings, Progress io.Writer
	// Faults is the number of findings.
	Faults int64
	// Counter, unless it is nil, counts the keys in place of the lines that Progress would get.
	Counter interface{ Add(keys int64) }
	// Warnings, unless it is nil, gets the lines with warnings in place of Progress.
	Warnings io.Writer

	keys, bytes int64
	began, told time.Time
}

// progressEvery is the time between two lines of progress.
const progressEvery = 2 * time.Second

// NewReport returns a report that begins now.
func NewReport(findings, progress io.Writer) *Report {
	return &Report{Findings: findings, Progress: progress, began: time.Now(), told: time.Now()}
}

func (r *Report) say(format string, args ...any) {
	r.told = time.Now()
	fmt.Fprintf(r.Progress, format+"\n", args...)
}

// warn reports something that the operator should know, but that is no finding.
func (r *Report) warn(format string, args ...any) {
	if r.Warnings == nil {
		r.say(format, args...)
		return
	}
	fmt.Fprintf(r.Warnings, format+"\n", args...)
}

// Keys returns the number of keys that were handled.
func (r *Report) Keys() int64 { return r.keys }

func (r *Report) due() bool { return time.Since(r.told) >= progressEvery }

// fault reports a finding about a key. The text may contain what a server has replied.
func (r *Report) fault(database int, name []byte, text string) {
	r.Faults++
	quoted := fmt.Sprintf("%.300q", text)
	fmt.Fprintf(r.Findings, "database %d, key %.300q: %s\n", database, name, quoted[1:len(quoted)-1])
}

// Finding reports a finding. The text must be one line.
func (r *Report) Finding(text string) {
	r.Faults++
	fmt.Fprintln(r.Findings, text)
}

// count counts a key that was handled. verb says how.
func (r *Report) count(verb string, size int) {
	r.keys++
	r.bytes += int64(size)
	if r.Counter != nil {
		r.Counter.Add(1)
	} else if r.due() {
		r.say("%s %s", verb, r.totals())
	}
}

func (r *Report) totals() string {
	took := time.Since(r.began)
	return fmt.Sprintf("%d keys, %.1f MB, in %.1f s: %.0f keys a second", r.keys, float64(r.bytes)/1e6, took.Seconds(),
		float64(r.keys)/max(took.Seconds(), 1e-3))
}

// Source calls a function for each of its keys and libraries, until that returns an error.
type Source func(visit func(*rdb.Key) error) error

func now() int64 { return time.Now().UnixMilli() }

// gone reports whether a key stands for one that does not exist.
func gone(k *rdb.Key) bool { return k.Empty() || k.ExpireAt != 0 && k.ExpireAt <= now() }
