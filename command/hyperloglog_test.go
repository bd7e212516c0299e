package command

import (
	"testing"
)

func TestHyperLogLog(t *testing.T) {
	playTable(t, []genericStep{
		{"PFADD h a b c d e f g", ":1"},
		{"PFADD h a b c", ":0"},
		{"PFCOUNT h", ":7"},
		{"PFCOUNT h", ":7"},
		{"PFADD h2 1 2 3", ":1"},
		{"PFCOUNT h h2 none", ":10"},
		{"PFMERGE h3 h h2", "+OK"},
		{"PFCOUNT h3", ":10"},
		{"PFADD empty", ":1"},
		{"PFADD empty", ":0"},
		{"PFCOUNT empty", ":0"},
		{"PFCOUNT none", ":0"},
		{"PFMERGE none", "+OK"},
		{"EXISTS none", ":1"},
		{"TYPE h", "+string"},
		{"PFDEBUG ENCODING h", "+sparse"},
		{"PFDEBUG TODENSE h", ":1"},
		{"PFDEBUG TODENSE h", ":0"},
		{"PFCOUNT h", ":7"},
		{"PFMERGE h2 h", "+OK"},
		{"PFDEBUG ENCODING h2", "+dense"},
		{"PFCOUNT h2", ":10"},
		{"PFSELFTEST", "+OK"},
	})
}

func TestHyperLogLogErrors(t *testing.T) {
	const invalid = "-WRONGTYPE Key is not a valid HyperLogLog string value."
	const damaged = "-INVALIDOBJ Corrupted HLL object detected"
	playTable(t, []genericStep{
		{"SET s x", "+OK"},
		{"PFADD s a", invalid},
		{"PFCOUNT s", invalid},
		{"PFMERGE h s", invalid},
		{"PFADD h a", ":1"},
		{"SETRANGE h 4 \x02", ":21"},
		{"PFCOUNT h", invalid},
		{"SETRANGE h 4 \x00", ":21"},
		{"PFCOUNT h", invalid},
		{"SETRANGE h 4 \x01", ":21"},
		{"APPEND h hello", ":26"},
		{"PFCOUNT h", damaged},
		{"PFCOUNT h s", damaged},
		{"PFMERGE h", damaged},
		{"PFDEBUG ENCODING missing", "-ERR The specified key does not exist"},
	})
}

// TestHyperLogLogBytes compares the bytes of values with those that redis-server 7.0.15 stores.
func TestHyperLogLogBytes(t *testing.T) {
	playTable(t, []genericStep{
		{"PFADD h a", ":1"},
		{"GET h", `"HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80q\xa6\x84NW"`},
	})
}

// TestSparseLimit changes hll-sparse-max-bytes. The replies are those of redis-server 7.0.
func TestSparseLimit(t *testing.T) {
	n := newGenericNode(t, 2)
	c := dialGeneric(t, n.addr)
	for _, x := range []struct {
		limit int64
		want  string
	}{{3000, "+sparse"}, {21, "+sparse"}, {20, "+dense"}, {0, "+dense"}} {
		set := *n.srv.Settings()
		set.Small.SparseBytes = x.limit
		n.srv.SetSettings(set)
		c.do("DEL", "h")
		c.do("PFADD", "h", "a")
		if got := c.do("PFDEBUG", "ENCODING", "h"); got != x.want {
			t.Errorf("with at most %d bytes, PFDEBUG ENCODING replies %s, want %s", x.limit, got, x.want)
		}
	}
}
