package datatype

import (
	"math/bits"
	"slices"

	"github.com/rldb/rldb/record"
)

func cmdLCS(c *Call) {
	for _, k := range c.Keys {
		if c.Txn.Exists(k) && c.Txn.Type(k) != record.String {
			c.Fail("ERR The specified keys must contain string values")
		}
	}
	var o lcsOptions
	c.Options(3, "LEN", &o.length, "IDX", &o.index, "WITHMATCHLEN", &o.withLen, "MINMATCHLEN", &o.minLen)
	if o.length && o.index {
		c.Fail("ERR If you want both the length and indexes, please just use IDX.")
	}
	if c.Failed {
		return
	}
	a, _ := c.Get(0)
	b, _ := c.Get(1)
	// Redis fills a table of 32-bit numbers and bounds its size. This server needs only one bit for
	// each number, but keeps the limit because it also bounds the time.
	if uint64(len(a)+1)*uint64(len(b)+1)*4 > uint64(c.settings().MaxBulk) {
		c.Fail("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len")
		return
	}
	if o.length {
		c.W.Int(int64(newLCS(a, b, false).length))
		return
	}
	t := newLCS(a, b, true)
	runs := t.runs()
	if o.index {
		replyRuns(c, runs, &o, t.length)
		return
	}
	out := c.scratch(t.length)
	end := len(out)
	for _, r := range runs {
		end -= copy(out[end-r.n:end], a[r.a:r.a+r.n])
	}
	c.W.Bulk(out)
}

// lcsOptions are the options of LCS.
type lcsOptions struct {
	length, index, withLen bool
	minLen                 int64
}

// replyRuns replies the positions of the runs, the last one first.
func replyRuns(c *Call, runs []lcsRun, o *lcsOptions, length int) {
	runs = slices.DeleteFunc(runs, func(r lcsRun) bool { return int64(r.n) < o.minLen })
	c.W.Map(2)
	c.W.BulkString("matches")
	c.W.Array(len(runs))
	for _, r := range runs {
		c.W.Array(2 + bit(o.withLen))
		for _, first := range [2]int{r.a, r.b} {
			c.W.Array(2)
			c.W.Int(int64(first))
			c.W.Int(int64(first + r.n - 1))
		}
		if o.withLen {
			c.W.Int(int64(r.n))
		}
	}
	c.W.BulkString("len")
	c.W.Int(int64(length))
}

// lcs computes the longest common subsequence of two strings. It processes 64 columns of the
// textbook's table at a time (Hyyrö's bit-vector algorithm). L(i, j) is the length for the first i
// bytes of a and the first j bytes of b. A row has one bit for each column, which is 0 where L(i,
// j) = L(i, j-1) + 1. This is enough to walk back through the table.
type lcs struct {
	a, b   []byte
	length int
	table  []uint64 // the rows without gaps, len(b) bits each; nil if they are not kept
}

// lcsRun is a run of n equal bytes at position a of a and b of b.
type lcsRun struct{ a, b, n int }

func newLCS(a, b []byte, keep bool) *lcs {
	t := &lcs{a: a, b: b}
	m := len(b)
	if len(a) == 0 || m == 0 {
		return t
	}
	words := (m + 63) / 64
	if keep {
		t.table = make([]uint64, (len(a)*m+63)/64+1)
	}
	where := lcsPositions(a, b, words)
	last := ^uint64(0) >> (-m & 63) // the valid columns of the last word
	row := make([]uint64, words)
	for k := range row {
		row[k] = ^uint64(0)
	}
	for i, ch := range a {
		carry := uint64(0)
		for k, mask := range where[ch] {
			u := row[k] & mask
			var sum uint64
			sum, carry = bits.Add64(row[k], u, carry)
			row[k] = sum | row[k]&^mask
		}
		if keep {
			row[words-1] &= last
			t.store(i*m, row)
		}
	}
	row[words-1] &= last
	t.length = m
	for _, v := range row {
		t.length -= bits.OnesCount64(v)
	}
	return t
}

// lcsPositions returns for each byte of a where it occurs in b, with one bit for each column.
func lcsPositions(a, b []byte, words int) (where [256][]uint64) {
	for _, ch := range a {
		if where[ch] == nil {
			where[ch] = make([]uint64, words)
		}
	}
	for j, ch := range b {
		if mask := where[ch]; mask != nil {
			mask[j/64] |= 1 << (j & 63)
		}
	}
	return where
}

// store writes a row to the table. The bits of the table from `at` on must still be zero.
func (t *lcs) store(at int, row []uint64) {
	shift := at & 63
	for k, v := range row {
		t.table[at/64+k] |= v << shift
		if shift > 0 && v>>(64-shift) != 0 {
			t.table[at/64+k+1] |= v >> (64 - shift)
		}
	}
}

// grows reports whether L(i, j) = L(i, j-1) + 1.
func (t *lcs) grows(i, j int) bool {
	at := (i-1)*len(t.b) + j - 1
	return t.table[at/64]>>(at&63)&1 == 0
}

// runs walks back through the table. If there are several results, it returns the same one as
// Redis: it drops the last byte of b unless that makes the result shorter.
func (t *lcs) runs() (out []lcsRun) {
	var run lcsRun
	for i, j := len(t.a), len(t.b); i > 0 && j > 0; {
		if t.a[i-1] == t.b[j-1] {
			i, j = i-1, j-1
			run.a, run.b, run.n = i, j, run.n+1
			continue
		}
		if run.n > 0 {
			out = append(out, run)
			run.n = 0
		}
		if t.grows(i, j) {
			i--
		} else {
			j--
		}
	}
	if run.n > 0 {
		out = append(out, run)
	}
	return out
}
