package command

import (
	"cmp"
	"crypto/sha1"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// digest is the hash that DEBUG DIGEST computes. It is made of the SHA-1 hashes of keys and elements in
// the same way as in Redis. So a node has the same digest as the redis-server whose data it has got.
type digest [sha1.Size]byte

// add adds a part whose order among the others does not matter.
func (d *digest) add(part []byte) {
	for i, b := range sha1.Sum(part) {
		d[i] ^= b
	}
}

// next adds a part that follows the others.
func (d *digest) next(part []byte) {
	d.add(part)
	*d = sha1.Sum(d[:])
}

// number is next for 4 bytes.
func (d *digest) number(n uint32) { d.next(binary.BigEndian.AppendUint32(nil, n)) }

func (d *digest) String() string { return hex.EncodeToString(d[:]) }

// pairOf returns the digest of two parts.
func pairOf(a, b []byte) []byte {
	var d digest
	d.next(a)
	d.next(b)
	return d[:]
}

// redisTypes are Redis's numbers of the types.
var redisTypes = [...]uint32{record.String: 0, record.List: 1, record.Set: 2, record.SortedSet: 3, record.Hash: 4,
	record.Stream: 6}

// value adds the value of key i.
func (d *digest) value(t *replica.Txn, i int) error {
	kind := t.Type(i)
	body, _ := t.Get(i)
	d.number(redisTypes[kind])
	if kind == record.String {
		d.next(body)
	} else {
		v, err := replica.OpenCollection(kind, body)
		if err != nil {
			return err
		}
		if v, ok := v.(interface{ Use(collection.Pages) }); ok {
			v.Use(t.Pages())
		}
		d.collection(v)
	}
	if t.ExpireAt(i) != 0 {
		d.add([]byte("!!expire!!"))
	}
	return nil
}

// collection adds the items of a collection.
func (d *digest) collection(v collection.Value) {
	switch v := v.(type) {
	case *collection.List:
		for _, element := range v.From(0) {
			d.next(element)
		}
	case *collection.Set:
		for member := range v.All() {
			d.add(member)
		}
	case *collection.SortedSet:
		for member, score := range v.From(0) {
			d.add(pairOf(member, datatype.AppendFloat(nil, score)))
		}
	case *collection.Hash:
		for field, value := range v.All() {
			d.add(pairOf(field, value))
		}
	case *collection.Stream:
		for id, fields := range v.Range(collection.StreamID{}, collection.MaxStreamID) {
			d.next(fmt.Appendf(nil, "%d.%d", id.Ms, id.Seq))
			for _, f := range fields {
				d.next(f)
			}
		}
	}
}

// digester is the step that computes the digests of keys.
type digester struct {
	srv   *Server
	named bool     // the names are a part of the digests
	keys  []digest // zero if there is no key
	err   error
}

// Decide implements replica.Step. Large collections are read without locks.
func (x *digester) Decide(t *replica.Txn) {
	for i := range t.Len() {
		if body, _ := t.Get(i); !t.Unlocked() && replica.HasPages(t.Type(i), body) {
			t.Leave()
			return
		}
	}
	x.keys = make([]digest, t.Len())
	x.err = x.srv.guarded("debug", func() error {
		for i := range x.keys {
			switch {
			case !t.Exists(i):
				continue
			case t.Corrupt(i):
				return errors.New(datatype.ErrDamaged[len("ERR "):])
			case x.named:
				x.keys[i].next(t.Name(i))
			}
			if err := x.keys[i].value(t, i); err != nil {
				return err
			}
		}
		return nil
	})
}

// Done implements replica.Step.
func (*digester) Done(*replica.Txn) {}

// digestsOf returns the digests of some keys, and their indexes for the names.
func (x *digester) digestsOf(database uint8, names []string) (indexes []int, err error) {
	var found []digest
	for _, store := range x.srv.store.Holders(database) {
		var t replica.Txn
		t.Reset(store, replica.Read, store.Now(time.Now()), x)
		indexes = indexes[:0]
		for _, name := range names {
			indexes = append(indexes, t.Key(replica.KeyIn(database, []byte(name))))
		}
		store.Do(&t)
		if t.Err() != nil || x.err != nil {
			return nil, cmp.Or(t.Err(), x.err)
		}
		for i, d := range found {
			x.keys[i] = cmp.Or(d, x.keys[i])
		}
		found = slices.Clone(x.keys)
	}
	return indexes, nil
}

// cmdDebugDigestValue replies a digest for the value of each key.
func cmdDebugDigestValue(c *call) {
	if c.InScript {
		c.Fail(errDigestInScript)
		return
	}
	var names []string
	for _, name := range c.Args[2:] {
		names = append(names, string(name))
	}
	x, database := digester{srv: c.srv}, c.Database
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		indexes, err := x.digestsOf(database, names)
		if err != nil {
			return err
		}
		w.Array(len(indexes))
		for _, i := range indexes {
			w.Status(x.keys[i].String())
		}
		return nil
	})
}

// A script may have left its locks. Then it has one of the places for that, and a digest may need another.
const errDigestInScript = "ERR digests are not available in scripts"

// digestAtOnce is the number of keys that DEBUG DIGEST reads in one transaction. The memory engine locks whole
// shards for more than 64 large values.
const digestAtOnce = 32

// cmdDebugDigest replies a digest of all databases. It does not lock them, so it is exact only if nobody
// writes meanwhile.
func cmdDebugDigest(c *call) {
	if c.InScript {
		c.Fail(errDigestInScript)
		return
	}
	srv := c.srv
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		var all digest
		for number := range uint8(replica.Databases) {
			d := srv.heldAs(number)
			if srv.store.KeysIn(replica.Database(d)) == 0 {
				continue
			}
			all.number(uint32(number))
			if err := srv.digestDatabase(&all, d); err != nil {
				return err
			}
		}
		w.Status(all.String())
		return nil
	})
}

func (s *Server) digestDatabase(all *digest, d uint8) error {
	x, cursor := digester{srv: s, named: true}, replica.Cursor(0)
	for {
		var names []string
		var err error
		cursor, err = s.store.Scan(replica.Database(d), cursor, digestAtOnce, s.store.Now(time.Now()), true,
			func(name []byte, _ record.Type) { names = append(names, string(name)) })
		if err != nil {
			return err
		}
		_, err = x.digestsOf(d, names)
		if err != nil {
			return err
		}
		for i := range x.keys {
			if x.keys[i] != (digest{}) {
				all.add(x.keys[i][:])
			}
		}
		if cursor == 0 || s.background.ended.Load() {
			return nil
		}
	}
}
