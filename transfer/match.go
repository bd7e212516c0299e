package transfer

import (
	"context"
	"fmt"

	"github.com/rldb/rldb/glob"
	"github.com/rldb/rldb/rdb"
)

// Matching returns the keys of a source whose names match a pattern, as in KEYS. It leaves out the libraries.
func Matching(from Source, pattern string) Source {
	p := []byte(pattern)
	return func(visit func(*rdb.Key) error) error {
		return from(func(k *rdb.Key) error {
			if k.Type == rdb.Library || !glob.Match(p, k.Name) {
				return nil
			}
			return visit(k)
		})
	}
}

// MustLack returns an error if the server has a key whose name matches a pattern.
func (s *Server) MustLack(ctx context.Context, pattern string) error {
	p, d := []byte(pattern), dumper{from: s}
	return s.list(ctx, func(keys []listed, _ listed) error {
		var matches []listed
		for _, k := range keys {
			if glob.Match(p, []byte(k.name)) {
				matches = append(matches, k)
			}
		}
		// A node may still list a key whose deletion it has missed.
		return d.dump(ctx, matches, func(x *dumped) error {
			if !x.exists {
				return nil
			}
			return fmt.Errorf("%s %w that match, such as %.100q in database %d: pass --merge to replace those with the same names",
				s.options.Addr, ErrHasKeys, x.name, x.database)
		})
	})
}
