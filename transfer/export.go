package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/rldb/rldb/rdb"
)

// An acknowledged write is on several nodes, but perhaps not on the primary of its key yet. So the names of the keys are
// asked of all nodes. Their values are then read as any client reads them.

// listed is a key at its position in the order of its database.
type listed struct {
	database int
	cursor   int64
	name     string
	version  int64 // 0: unknown
}

func (a listed) compare(b listed) int {
	return cmp.Or(cmp.Compare(a.database, b.database), cmp.Compare(a.cursor, b.cursor), strings.Compare(a.name, b.name))
}

func sameKey(a, b listed) bool { return a.compare(b) == 0 }

const (
	listKeys  = 2048
	endCursor = math.MaxInt64
)

// lister lists the keys of one node.
type lister struct {
	addr string
	keys []listed // that were not taken yet
	next int64    // the cursor after them
	err  error    // why its list may lack keys
}

// fetch gets the next keys.
func (l *lister) fetch(ctx context.Context, s *Server, database int) {
	ops := []*op{{args: []any{"RLDB.KEYS", database, l.next, listKeys}}, {args: []any{"INFO", "cluster"}}}
	pipeline(ctx, s.client(l.addr, 0), ops)
	reply := as[[]any](ops[0].reply)
	if err := cmp.Or(ops[0].err, ops[1].err); err != nil || len(reply) == 0 {
		l.err, l.next = fmt.Errorf("%s lists no keys: %w", l.addr, err), endCursor
		return
	}
	if strings.Contains(as[string](ops[1].reply), "rldb_catching_up:1") {
		l.err = fmt.Errorf("%s is catching up", l.addr)
	}
	l.next = cmp.Or(as[int64](reply[0]), endCursor)
	for i := 1; i+1 < len(reply); i += 2 {
		l.keys = append(l.keys, listed{database: database, name: as[string](reply[i]), cursor: as[int64](reply[i+1])})
	}
	slices.SortFunc(l.keys, listed.compare)
}

// spare returns how many nodes may be left out: one less than have each write.
func (s *Server) spare(ctx context.Context) (int, error) {
	if s.members == nil {
		return 0, nil
	}
	q, err := s.client(s.options.Addr, 0).Do(ctx, "RLDB.QUORUM").Result()
	n, w := min(as[int64](item(q, 1)), int64(len(s.members))), as[int64](item(q, 5))
	return int(min(w, n/2+1)) - 1, err
}

// list calls visit with all keys in their order, some at a time. They are all that come before end.
func (s *Server) list(ctx context.Context, visit func(keys []listed, end listed) error) error {
	spare, err := s.spare(ctx)
	if err != nil {
		return err
	}
	members := s.nodes()
	all := make([]lister, len(members))
	for database := range databases {
		for i := range all {
			all[i].addr, all[i].next = members[i], 0
		}
		for from := int64(0); from != endCursor; {
			keys, end, err := s.nextKeys(ctx, all, spare, listed{database: database, cursor: from})
			if err == nil {
				err = visit(keys, end)
			}
			from = end.cursor
			if err != nil {
				return err
			}
		}
	}
	s.refresh(ctx)
	if !slices.Equal(members, s.nodes()) {
		return errors.New("the members of the cluster have changed meanwhile: try again")
	}
	return nil
}

// nextKeys returns the keys from a position on, as far as all nodes have listed theirs.
func (s *Server) nextKeys(ctx context.Context, all []lister, spare int, from listed) (keys []listed, end listed, err error) {
	var lacking []error
	end = listed{database: from.database, cursor: endCursor}
	for i := range all {
		l := &all[i]
		if l.err == nil && l.next == from.cursor {
			l.fetch(ctx, s, from.database)
		}
		if l.err != nil {
			lacking = append(lacking, l.err)
		} else {
			end.cursor = min(end.cursor, l.next)
		}
	}
	if len(lacking) > spare {
		return nil, end, fmt.Errorf("keys could be missed: %w", errors.Join(lacking...))
	}
	for i := range all {
		n, _ := slices.BinarySearchFunc(all[i].keys, end, listed.compare)
		keys, all[i].keys = append(keys, all[i].keys[:n]...), all[i].keys[n:]
	}
	slices.SortFunc(keys, listed.compare)
	return slices.CompactFunc(keys, sameKey), end, nil
}

// dumped is a key as RLDB.DUMP has returned it.
type dumped struct {
	listed
	exists   bool
	expireAt int64
	payload  []byte // nil if it does not exist, or still has the version that was known
}

// dumper reads keys. It asks for as many at a time as have about dumpBytes.
type dumper struct {
	from   *Server
	window int
}

const dumpBytes = 64 << 20

func (d *dumper) dump(ctx context.Context, keys []listed, visit func(*dumped) error) error {
	for len(keys) > 0 {
		ops := make([]*op, min(len(keys), max(d.window, 1)))
		for i := range ops {
			k := &keys[i]
			ops[i] = &op{database: k.database, key: []byte(k.name), args: []any{"RLDB.DUMP", k.name}}
			if k.version != 0 {
				ops[i].args = append(ops[i].args, k.version)
			}
		}
		if err := d.from.do(ctx, ops); err != nil {
			return fmt.Errorf("cannot read keys: %w", err)
		}
		largest := 1
		for i, o := range ops {
			if o.err != nil {
				return fmt.Errorf("cannot read key %.100q of database %d: %w", o.key, o.database, o.err)
			}
			x := &dumped{listed: keys[i], exists: o.reply != nil, expireAt: as[int64](item(o.reply, 1))}
			x.version = as[int64](item(o.reply, 0))
			if item(o.reply, 2) != nil {
				x.payload = []byte(as[string](item(o.reply, 2)))
			}
			if err := visit(x); err != nil {
				return err
			}
			largest = max(largest, len(x.payload))
		}
		keys, d.window = keys[len(ops):], min(4*max(d.window, 1), dumpBytes/largest, batchKeys)
	}
	return nil
}

// libraries returns those of all nodes that answer, because each has its own. If two have the same name, the one of the
// node that was named counts, and differs gets its first line.
func (s *Server) libraries(ctx context.Context, differs func(head string)) (all []*rdb.Value, err error) {
	byName, answered := map[string]string{}, false
	for _, addr := range append([]string{s.options.Addr}, s.members...) {
		var payload string
		payload, err = s.client(addr, 0).FunctionDump(ctx).Result()
		if passing(err) {
			continue
		}
		texts, damage := rdb.RestoreLibraries([]byte(payload))
		answered = true
		if err != nil || damage != nil {
			return nil, fmt.Errorf("cannot read the functions of %s: %w", addr, cmp.Or(err, damage))
		}
		for _, text := range texts {
			head, _, _ := strings.Cut(text, "\n")
			_, name, _ := strings.Cut(head, "name=")
			name, _, _ = strings.Cut(strings.TrimSpace(name), " ")
			if first, known := byName[name]; !known {
				byName[name], all = text, append(all, &rdb.Value{Type: rdb.Library, Items: [][]byte{[]byte(text)}})
			} else if first != text {
				differs(head)
			}
		}
	}
	if answered {
		err = nil
	}
	return all, err
}

// keys returns the libraries and keys of a running rldb.
func (s *Server) keys(ctx context.Context) Source {
	return func(visit func(*rdb.Key) error) error {
		libraries, err := s.libraries(ctx, func(string) {})
		for i := 0; i < len(libraries) && err == nil; i++ {
			err = visit(&rdb.Key{Value: *libraries[i]})
		}
		if err != nil {
			return err
		}
		d := dumper{from: s}
		return s.list(ctx, func(keys []listed, _ listed) error {
			return d.dump(ctx, keys, func(x *dumped) error {
				if !x.exists {
					return nil
				}
				v, err := rdb.Restore(x.payload, 0)
				if err != nil {
					return err
				}
				return visit(&rdb.Key{Database: x.database, Name: []byte(x.name), ExpireAt: x.expireAt, Value: v})
			})
		})
	}
}
