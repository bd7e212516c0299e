package replica_test

import (
	"fmt"
	"io"
	"log/slog"
	"maps"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"pgregory.net/rapid"
)

// dbKey is a key with its database.
type dbKey struct {
	database uint8
	name     string
}

func (k dbKey) key() engine.Key { return replica.KeyIn(k.database, []byte(k.name)) }

// keptMemory is a memory engine that stays open when its store closes.
type keptMemory struct{ *memory.Engine }

func (keptMemory) Close() error { return nil }

// TestDatabases compares the databases of a store with maps. The same few names are in all of them.
func TestDatabases(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &clock{}
		c.ms.Store(1_700_000_000_000)
		eng := keptMemory{memory.New()}
		defer eng.Engine.Close()
		start := func() *replica.Store {
			return replica.Open(replica.Options{Engine: eng, Clock: record.NewClock(c.now), Actor: 7, Manual: true,
				Log: slog.New(slog.NewTextHandler(io.Discard, nil))})
		}
		s := start()
		defer func() { s.Close() }()
		model := map[dbKey]string{}
		database := rapid.SampledFrom([]uint8{0, 1, 2, 15})
		key := rapid.Custom(func(t *rapid.T) dbKey {
			return dbKey{database.Draw(t, "database"), rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "name")}
		})
		write := func(f step, keys ...dbKey) {
			var x replica.Txn
			x.Reset(s, replica.Write, c.now(), f)
			for _, k := range keys {
				x.Key(k.key())
			}
			s.Do(&x)
		}
		rt.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				k, v := key.Draw(t, "key"), rapid.StringN(0, 3, -1).Draw(t, "value")
				write(func(x *replica.Txn) { x.Set(0, []byte(v), 0) }, k)
				model[k] = v
			},
			"set many": func(t *rapid.T) {
				keys := rapid.SliceOfN(key, 1, 20).Draw(t, "keys")
				write(func(x *replica.Txn) {
					for i := range x.Len() {
						x.Set(i, []byte("many"), 0)
					}
				}, keys...)
				for _, k := range keys {
					model[k] = "many"
				}
			},
			"expire": func(t *rapid.T) {
				k := key.Draw(t, "key")
				write(func(x *replica.Txn) { x.Set(0, nil, c.now()+5) }, k)
				delete(model, k)
				c.ms.Add(5)
				s.Sweep()
			},
			"clear": func(t *rapid.T) {
				d := database.Draw(t, "database")
				if _, err := s.Clear(replica.Database(d), true); err != nil {
					t.Fatal(err)
				}
				maps.DeleteFunc(model, func(k dbKey, _ string) bool { return k.database == d })
			},
			"swap": func(t *rapid.T) {
				a, b := database.Draw(t, "a"), database.Draw(t, "b")
				if a == b {
					return
				}
				if _, err := s.Swap(a, b); err != nil {
					t.Fatal(err)
				}
				swapped := map[dbKey]string{}
				for k, v := range model {
					switch k.database {
					case a:
						k.database = b
					case b:
						k.database = a
					}
					swapped[k] = v
				}
				model = swapped
			},
			"restart": func(*rapid.T) {
				s.Close()
				s = start()
			},
			"": func(t *rapid.T) {
				all := 0
				for d := range uint8(replica.Databases) {
					all += checkDatabase(t, s, c, model, d)
				}
				if n := s.Keys(); n != int64(all) || all != len(model) {
					t.Fatalf("%d keys in all databases, %d in each, want %d", n, all, len(model))
				}
			},
		})
	})
}

// checkDatabase compares a database with the model, and returns the number of its keys.
func checkDatabase(t *rapid.T, s *replica.Store, c *clock, model map[dbKey]string, d uint8) (n int) {
	want, got := map[string]string{}, map[string]string{}
	for k, v := range model {
		if k.database == d {
			want[k.name] = v
		}
	}
	for from, first := replica.Cursor(0), true; first || from != 0; first = false {
		next, err := s.Scan(replica.Database(d), from, 1, c.now(), true, func(name []byte, _ record.Type) {
			got[string(name)] = "?"
		})
		if err != nil {
			t.Fatal(err)
		}
		from = next
		if from >= 1<<53 {
			t.Fatalf("cursor %d", from)
		}
	}
	for name := range got {
		var x replica.Txn
		x.Reset(s, replica.Read, c.now(), step(func(x *replica.Txn) {
			v, _ := x.Get(0)
			got[name] = string(v)
		}))
		x.Key(replica.KeyIn(d, []byte(name)))
		s.Do(&x)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("database %d has %v, want %v", d, got, want)
	}
	if n := s.KeysIn(replica.Database(d)); n != int64(len(want)) {
		t.Fatalf("database %d has %d keys, want %d", d, n, len(want))
	}
	name, ok, err := s.Random(replica.Database(d), c.now(), true)
	if _, has := want[string(name)]; err != nil || ok != (len(want) > 0) || ok && !has {
		t.Fatalf("database %d: drew %q, %v, %v out of %v", d, name, ok, err, want)
	}
	return len(want)
}
