package command

import (
	"math/bits"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/resp"
)

// sample is the outcome of one command, or of several calls of it that have succeeded.
type sample struct {
	row      *row          // nil for an unknown command
	took     time.Duration // by each call
	more     int32         // number of calls after the first one
	code     string        // code of the error reply
	failed   bool          // executed, but replied an error
	rejected bool          // not executed

	hits, misses int32 // keys looked up
}

// stats holds the statistics of all executed commands. Workers add their samples in batches.
type stats struct {
	mu     sync.Mutex // guards the fields below
	rows   []rowStats
	errors map[string]int64 // by code; at most maxErrorCodes
	calls  int64
	failed int64
	hits   int64
	misses int64
	syncs  int64
	denied [acl.DeniedLogin + 1]int64 // by reason
}

// rowStats are the statistics of one command.
type rowStats struct {
	calls, failed, rejected int64
	time                    time.Duration
	hist                    *histogram
}

// maxErrorCodes bounds the number of error codes that are counted separately.
const maxErrorCodes = 128

func (s *stats) init(rows int) {
	s.rows = make([]rowStats, rows)
	s.errors = map[string]int64{}
}

func (s *stats) add(batch []sample) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range batch {
		x := &batch[i]
		if x.code != "" {
			s.countError(x.code)
		}
		if x.row == nil {
			continue
		}
		r := &s.rows[x.row.index]
		if x.rejected {
			r.rejected++
			continue
		}
		n := 1 + int64(x.more)
		s.calls += n
		s.hits += int64(x.hits)
		s.misses += int64(x.misses)
		r.calls += n
		r.time += time.Duration(n) * x.took
		if x.failed {
			r.failed++
		}
		if r.hist == nil {
			r.hist = new(histogram)
		}
		r.hist.add(x.took, n)
	}
}

// countError counts an error reply. The caller must hold mu.
func (s *stats) countError(code string) {
	s.failed++
	if _, known := s.errors[code]; known || len(s.errors) < maxErrorCodes {
		s.errors[code]++
	}
}

// failedLater counts the error with which a command ends that has blocked its client. It was counted as
// a call before.
func (s *stats) failedLater(r *row, code string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.countError(code)
	s.rows[r.index].failed++
}

// deny counts a command or a login that the rules of users have refused.
func (s *stats) deny(why acl.Reason) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied[why]++
}

// commands returns the number of executed commands.
func (s *stats) commands() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls
}

// reset sets all counters to zero.
func (s *stats) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.rows)
	clear(s.errors)
	clear(s.denied[:])
	s.calls = 0
	s.failed = 0
	s.hits = 0
	s.misses = 0
	s.syncs = 0
}

// addSyncs counts RDB files that clients have asked for, and returns the total.
func (s *stats) addSyncs(n int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.syncs += n
	return s.syncs
}

// named is the histogram of a command.
type named struct {
	row  *row
	hist histogram
}

// histograms returns copies of the histograms of the given commands. Commands that were never
// executed have none.
func (s *stats) histograms(rows []*row) []named {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []named
	for _, r := range rows {
		if h := s.rows[r.index].hist; h != nil {
			out = append(out, named{r, *h})
		}
	}
	return out
}

// histogram counts durations from 0 to 2^38 ns. There are eight buckets for each power of two, so
// that a bucket is at most 12.5 % wide.
type histogram struct {
	count   int64
	sum     time.Duration
	buckets [36*8 + 8]int64
}

func (h *histogram) add(d time.Duration, times int64) {
	h.count += times
	h.sum += time.Duration(times) * d
	h.buckets[bucketOf(d)] += times
}

func bucketOf(d time.Duration) int {
	n := uint64(max(d, 0))
	if n < 8 {
		return int(n)
	}
	exp := bits.Len64(n) - 4 // n>>exp is in [8, 16)
	return min(8+exp*8+int(n>>exp-8), len(histogram{}.buckets)-1)
}

// upperBound returns the largest duration that bucket i counts.
func upperBound(i int) time.Duration {
	if i < 8 {
		return time.Duration(i)
	}
	exp := (i - 8) / 8
	return time.Duration((uint64((i-8)%8)+9)<<exp - 1)
}

// quantile returns the upper bound of the bucket that contains the q-quantile of all durations, 0 <
// q <= 1.
func (h *histogram) quantile(q float64) time.Duration {
	rank := int64(q * float64(h.count))
	var seen int64
	for i, n := range h.buckets {
		seen += n
		if n > 0 && seen >= max(rank, 1) {
			return upperBound(i)
		}
	}
	return 0
}

// upTo returns the number of durations of at most d. d must be the upper bound of a bucket. h may be
// nil: it is empty.
func (h *histogram) upTo(d time.Duration) int64 {
	var n int64
	for i := 0; h != nil && i < len(h.buckets) && upperBound(i) <= d; i++ {
		n += h.buckets[i]
	}
	return n
}

// errorCode returns the first word of an error's text. Scripts choose it, and it becomes the name of a figure, so
// other characters than those of a name are replaced.
func errorCode(text string) string {
	code, _, _ := strings.Cut(text, " ")
	return strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' || r == ':' || r == '#' {
			return '_'
		}
		return r
	}, code)
}

// errorCodeAt returns the code of the error reply at position mark.
func errorCodeAt(w *resp.Writer, mark int) string {
	b := w.Bytes()
	if mark >= len(b) || b[mark] != '-' {
		return "ERR"
	}
	line, _, _ := strings.Cut(string(b[mark+1:min(len(b), mark+33)]), "\r")
	return errorCode(line)
}
