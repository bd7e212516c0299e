package command

import (
	"testing"

	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/replication/replica"
)

func TestWhichReadsFitInASlotBatch(t *testing.T) {
	rows, _ := newTable()
	hintOf := func(command, key string) *hint {
		h := &hint{row: rows.all[command]}
		h.key.Name, h.batchable = []byte(key), h.row.has(batchable)
		return h
	}
	first := hintOf("hget", "k")
	c := &call{row: first.row, key: first.key}
	for _, x := range []struct {
		command, key string
		want         bool
	}{
		{"hget", "k", true}, {"hlen", "k", true},
		{"hget", "other", false}, {"hset", "k", false}, {"get", "k", false}, {"lrange", "k", false},
	} {
		if got := c.fitsInSlot(hintOf(x.command, x.key)); got != x.want {
			t.Errorf("%s %s after HGET k: got %v, want %v", x.command, x.key, got, x.want)
		}
	}
}

func TestWhichCommandsAreSeparate(t *testing.T) {
	rows, _ := newTable()
	store := openTestStore(memory.New())
	defer store.Close()
	for _, x := range []struct {
		command string
		keys    int
		want    bool
	}{
		{"del", 1, true}, {"evalsha", 1, true}, {"fcall", 1, true},
		{"del", 2, false}, {"evalsha", 2, false}, {"blpop", 1, false}, {"watch", 1, false},
	} {
		c := &call{row: rows.all[x.command]}
		c.Txn = new(replica.Txn)
		c.Txn.Reset(store, replica.Write, 0, c)
		for i := range x.keys {
			c.Txn.Key(replica.KeyOf([]byte{byte(i)}))
		}
		if got := c.isSeparate(c.row.flags); got != x.want {
			t.Errorf("%s with %d keys: got %v, want %v", x.command, x.keys, got, x.want)
		}
	}
}
