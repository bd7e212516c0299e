package command

import (
	"bytes"
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/holdings"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// The functions of this file read the keys of the whole cluster: see keyspace_plan.go. They wait for other members, so
// they must run neither on a connection loop nor while the engine has keys locked.

// keyCounts are the figures of a database in DBSIZE and INFO.
type keyCounts struct {
	keys, expiring int64
	sum            int64 // of the expiries in Unix ms, modulo 2^64
}

// databaseCounts has the figures of each database, by the result of replica.Unspread.
type databaseCounts [replica.Databases]keyCounts

// countKeys returns the figures of this node's copies.
func (s *Server) countKeys(of *replica.SlotSet) (c keyCounts) {
	c.keys = s.store.KeysIn(of)
	c.expiring, c.sum = s.store.Expiring(of)
	return c
}

// countCluster returns the figures of one database. For database 0 it returns those of all databases.
func (s *Server) countCluster(database uint8, patience time.Duration) (all databaseCounts, _ error) {
	err := s.withPlan(wholeDatabase(database), patience, func(ctx context.Context, p holdings.Plan) error {
		answers, err := s.askShares(ctx, p.Shares, askCounts, func(*message) {})
		all = databaseCounts{}
		for _, a := range answers {
			for d := range all {
				all[d].keys += int64(a.number())
				all[d].expiring += int64(a.number())
				all[d].sum += int64(a.number())
			}
			err = cmp.Or(err, a.end())
		}
		return err
	})
	return all, err
}

// randomInCluster returns a random key of a database, or nil if there is none.
func (s *Server) randomInCluster(database uint8) (name []byte, _ error) {
	err := s.withPlan(wholeDatabase(database), keyspacePatience, func(ctx context.Context, p holdings.Plan) error {
		first := 0
		for n := rand.Int64N(max(p.Keys, 1)); first < len(p.Shares) && n >= p.Shares[first].Keys; first++ {
			n -= p.Shares[first].Keys
		}
		for i := 0; i < len(p.Shares) && name == nil; i++ { // the keys of a share may have expired
			share := p.Shares[(first+i)%len(p.Shares):][:1]
			answers, err := s.askShares(ctx, share, askRandom, func(in *message) { in.put(int(database)) })
			for _, a := range answers {
				for _, found := range a.someWords() {
					name = append([]byte{}, found...)
				}
				err = a.end()
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return name, err
}

// scanCluster looks at count keys or more from a cursor on, and calls visit with the names of each page, until that returns
// false. It returns the cursor to continue from, or 0 at the end. A cursor is a position in the order of all keys, so it
// depends on no member.
func (s *Server) scanCluster(f keyFilter, from replica.Cursor, count int64, visit func([][]byte) bool) (replica.Cursor, error) {
	for from < replica.EndCursor {
		page := namePage{filter: f, from: from, count: min(count, pageKeys)}
		q := wholeDatabase(f.database)
		q.From, q.Keys = max(q.From, from.Slot()), page.count
		err := s.withPlan(q, keyspacePatience, func(ctx context.Context, p holdings.Plan) error { return page.read(ctx, s, q, p) })
		if err != nil {
			return 0, err
		}
		from, count = page.next, count-page.seen
		if !visit(page.names) || count <= 0 {
			return from % replica.EndCursor, nil
		}
	}
	return 0, nil
}

// namePage is one step of a scan of the cluster.
type namePage struct {
	filter keyFilter
	from   replica.Cursor
	count  int64

	names [][]byte       // of all keys up to next that pass the filter, in their order
	next  replica.Cursor // replica.EndCursor at the end
	seen  int64
}

// read asks the sources for their names.
func (page *namePage) read(ctx context.Context, s *Server, q holdings.Query, p holdings.Plan) error {
	answers, err := s.askShares(ctx, p.Shares, askNames, func(in *message) {
		page.filter.put(in)
		in.putNumber(uint64(page.from))
		in.put(int(page.count) + bit(p.Keys <= page.count)) // with one more, a source notices its end
	})
	page.names, page.next, page.seen = nil, replica.EndCursor, 0
	if p.End < q.End {
		page.next = replica.CursorAt(uint16(p.End))
	}
	type placed struct {
		cursor replica.Cursor
		name   []byte
	}
	var all []placed
	for _, a := range answers {
		if next := replica.Cursor(a.number()); next != 0 {
			a.bad = a.bad || next <= page.from
			page.next = min(page.next, next)
		}
		page.seen += int64(a.upTo(2 * pageKeys))
		for _, name := range a.someWords() {
			all = append(all, placed{s.store.CursorOf(page.filter.database, name), name})
		}
		err = cmp.Or(err, a.end())
	}
	slices.SortFunc(all, func(a, b placed) int {
		if a.cursor != b.cursor {
			return cmp.Compare(a.cursor, b.cursor)
		}
		return bytes.Compare(a.name, b.name)
	})
	for _, x := range all {
		if x.cursor < page.next { // a source that has stopped earlier may have further keys before the later ones
			page.names = append(page.names, x.name)
		}
	}
	page.names = slices.CompactFunc(page.names, bytes.Equal) // a key may have a plain and a logged value
	return err
}

// writeClusterNames writes the names that scanCluster finds. It returns their number and the next cursor.
func (s *Server) writeClusterNames(w *resp.Writer, f keyFilter, from replica.Cursor, count int64) (written int, _ replica.Cursor, _ error) {
	next, err := s.scanCluster(f, from, count, func(names [][]byte) bool {
		for _, name := range names {
			before := w.Len()
			w.Bulk(name)
			if w.Len() == before { // the reply exceeds the client's limit
				return false
			}
			written++
		}
		return true
	})
	return written, next, err
}
