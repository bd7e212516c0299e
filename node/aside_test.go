package node

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/transfer"
)

// watchedConn calls a function before each write.
type watchedConn struct {
	net.Conn
	before func(data []byte)
}

func (c watchedConn) Write(data []byte) (int, error) {
	c.before(data)
	return c.Conn.Write(data)
}

// mergeKey merges a key, and returns the number of findings. It calls meanwhile before it first sends a text.
func mergeKey(t *testing.T, addr string, k *rdb.Key, text string, meanwhile func()) int64 {
	t.Helper()
	var once sync.Once
	watch := func(data []byte) {
		if bytes.Contains(data, []byte(text)) {
			once.Do(meanwhile)
		}
	}
	server, err := transfer.Connect(t.Context(), &redis.Options{Addr: addr, Dialer: func(_ context.Context, network, addr string) (net.Conn, error) {
		c, err := net.Dial(network, addr)
		return watchedConn{c, watch}, err
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	report := transfer.NewReport(t.Output(), io.Discard)
	err = transfer.Merge(t.Context(), server, report, func(visit func(*rdb.Key) error) error { return visit(k) })
	if err != nil {
		t.Fatal(err)
	}
	return report.Faults
}

// TestMergeLeavesClientsKeysAlone has a client use a key while that is merged.
func TestMergeLeavesClientsKeysAlone(t *testing.T) {
	nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
	c := dialPlain(t, nodes[0])
	addr := nodes[0].Addr()
	const data, end = "xxxxxxxx", "last item"
	text := rdb.Value{Type: rdb.String, Items: [][]byte{bytes.Repeat([]byte(data), 140_000)}}
	list := rdb.Value{Type: rdb.List, Items: append(slices.Repeat([][]byte{bytes.Repeat([]byte(data), 5000)}, 28), []byte(end))}
	inADay := time.Now().Add(24 * time.Hour).UnixMilli()

	for i, k := range []rdb.Key{{Value: text}, {Value: text, ExpireAt: inADay}, {Value: list}, {Value: list, ExpireAt: inADay, Database: 3}} {
		c.want("OK", "SELECT", strconv.Itoa(k.Database))
		name := "used}" + strconv.Itoa(i) // cannot be a hash tag
		k.Name = []byte(name)
		if left := mergeKey(t, addr, &k, data, func() { c.want("OK", "SET", name, "client", "NX") }); left != 1 {
			t.Errorf("%s: %d keys are not taken, want 1", name, left)
		}
		c.want(len("client"), "STRLEN", name)

		name = "free}" + strconv.Itoa(i)
		k.Name = []byte(name)
		for range 2 { // the second merge compares the values
			if left := mergeKey(t, addr, &k, end, func() { c.want(0, "EXISTS", name) }); left != 0 {
				t.Errorf("%s is not taken", name)
			}
		}
		if at, _ := c.do("PEXPIRETIME", name).(int); int64(max(at, 0)) != k.ExpireAt {
			t.Errorf("%s expires at %d, want %d", name, at, k.ExpireAt)
		}
	}
	c.want(2, "DBSIZE") // no temporary key is left

	// The merge meets the client's key, which is deleted before the comparison.
	c.want("OK", "SET", "lock", "client")
	small := &rdb.Key{Database: 3, Name: []byte("lock"), Value: rdb.Value{Type: rdb.String, Items: [][]byte{[]byte("old")}}}
	if left := mergeKey(t, addr, small, "RLDB.DUMP", func() { c.want(1, "DEL", "lock") }); left != 1 {
		t.Errorf("lock: %d keys are not taken, want 1", left)
	}
	c.want(0, "EXISTS", "lock")

	// The temporary key has a time to live. If it disappears, the rest of it must not become the key.
	list.Items = append(slices.Repeat([][]byte{bytes.Repeat([]byte(data), 9000)}, 16), []byte(end))
	evict := func() {
		var names []any
		c.await("the temporary key has a time to live", func() bool {
			names, _ = c.do("KEYS", "*rldb-merging*").([]any)
			return len(names) == 1 && c.do("TTL", names[0].(string)).(int) > 0
		})
		c.want(1, "DEL", names[0].(string))
	}
	if left := mergeKey(t, addr, &rdb.Key{Database: 3, Name: []byte("evicted"), Value: list}, end, evict); left != 1 {
		t.Errorf("evicted: %d keys are not taken, want 1", left)
	}
	c.want(2, "DBSIZE")
}

// damagedSlots is an engine.Reader without entries, whose slots 1 and 2 are damaged.
type damagedSlots struct{}

func (damagedSlots) Get(engine.Key) (engine.Entry, error) { return engine.Entry{}, nil }

func (damagedSlots) Each(slot uint16, _ uint8, _ func(engine.Key, engine.Meta)) error {
	if slot == 1 || slot == 2 {
		return engine.ErrCorrupt
	}
	return nil
}

func TestArchiveCountsDamage(t *testing.T) {
	store := replica.Open(replica.Options{Engine: memory.New(), Manual: true, Clock: record.NewClock(func() int64 { return 1e12 })})
	defer store.Close()
	keys, damaged, err := archive{store: store, log: slog.New(slog.DiscardHandler)}.Save(t.Context(), damagedSlots{}, io.Discard)
	if keys != 0 || damaged != 2 || err != nil {
		t.Errorf("%d keys are saved and %d slots are damaged, error %v; want 0 and 2", keys, damaged, err)
	}
}
