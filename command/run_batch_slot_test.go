package command

import "testing"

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
