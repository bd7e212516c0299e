package command

import (
	"bytes"
	"math"
	"runtime"
	"strconv"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// scanPage is the number of keys that are read while a lock is held.
const scanPage = 256

// keyScan writes the names of the keys that match a pattern. It copies the names page by page while
// their slot is locked, and matches them afterwards. So an expensive pattern delays only its own
// client.
type keyScan struct {
	srv     *Server
	w       *resp.Writer
	slots   *replica.SlotSet
	now     int64
	wait    bool   // may wait for a disk
	pattern []byte // nil: every key
	kind    int    // the type of the values; anyKind for all

	seen    int64 // on this page
	written int
	full    bool // the reply exceeds the client's limit, so w accepts no more
	names   []byte
	ends    []int // end positions in names
}

// read reads at least count keys from a cursor on, or all remaining ones. It returns the cursor to
// continue from, or 0 at the end.
func (s *keyScan) read(from replica.Cursor, count int64) (replica.Cursor, error) {
	for {
		s.names, s.ends, s.seen = s.names[:0], s.ends[:0], 0
		next, err := s.srv.store.Scan(s.slots, from, int(min(count, scanPage)), s.now, s.wait, s.visit)
		if err != nil {
			return 0, err
		}
		s.writePage()
		count -= s.seen
		if next == 0 || count <= 0 || s.full || s.srv.background.ended.Load() {
			return next, nil
		}
		from = next
		runtime.Gosched() // a long scan must not starve the connection loops
	}
}

func (s *keyScan) visit(name []byte, kind record.Type) {
	s.seen++
	if s.kind != anyKind && s.kind != int(kind) {
		return
	}
	s.names = append(s.names, name...)
	s.ends = append(s.ends, len(s.names))
}

func (s *keyScan) writePage() {
	from := 0
	for _, end := range s.ends {
		name := s.names[from:end]
		from = end
		if !datatype.MatchesName(s.pattern, name) {
			continue
		}
		before := s.w.Len()
		s.w.Bulk(name)
		s.full = s.w.Len() == before
		if s.full {
			return
		}
		s.written++
	}
}

// replyNames replies with the names that a scan finds. head writes what comes before their list.
func (c *call) replyNames(f keyFilter, from replica.Cursor, count int64, head func(*resp.Writer, replica.Cursor)) {
	srv, slots, now := c.srv, c.slots(), c.Now
	everywhere := c.coversCluster()
	f.database, f.pattern = c.Database, bytes.Clone(f.pattern)
	job := func(w *resp.Writer, wait bool) (err error) {
		s := keyScan{srv: srv, w: w, slots: slots, now: now, wait: wait, pattern: f.pattern, kind: f.kind}
		mark, next := w.Len(), replica.Cursor(0)
		if everywhere {
			s.written, next, err = srv.writeClusterNames(w, f, from, count)
		} else {
			next, err = s.read(from, count)
		}
		if err != nil {
			return err
		}
		body := w.Len()
		head(w, next)
		w.Array(s.written)
		w.Hoist(mark, body)
		return nil
	}
	if everywhere {
		c.runWaiting(job)
	} else {
		c.runJob(count <= manyKeys || !srv.large(), job)
	}
}

func cmdKeys(c *call) {
	c.replyNames(keyFilter{pattern: c.Args[1], kind: anyKind}, 0, math.MaxInt64, func(*resp.Writer, replica.Cursor) {})
}

func cmdScan(c *call) {
	from := c.CursorArg(1)
	count := int64(10)
	pattern := []byte(nil)
	kind := anyKind
	c.Options(2, "MATCH", &pattern, "TYPE", func(i int) { kind = kindNamed(c.Args[i]) }, "COUNT", func(i int) {
		count = c.IntArg(i)
		if count < 1 {
			c.Fail(datatype.ErrSyntax)
		}
	})
	if c.Failed {
		return
	}
	c.replyNames(keyFilter{pattern: pattern, kind: kind}, replica.Cursor(from), count, func(w *resp.Writer, next replica.Cursor) {
		w.Array(2)
		w.BulkString(strconv.FormatUint(uint64(next), 10))
	})
}

const anyKind = -1

// kindNamed returns the type with a name, in any case. For an unknown name it returns a number that
// no value has as its type.
func kindNamed(name []byte) int {
	for kind, known := range datatype.TypeNames {
		if bytes.EqualFold(name, []byte(known)) {
			return kind
		}
	}
	return len(datatype.TypeNames)
}
