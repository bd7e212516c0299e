package command

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// hyperLogLogRows returns the rows of the commands on HyperLogLogs.
func hyperLogLogRows() []row {
	return []row{
		{name: "pfadd", arity: -2, flags: write | denyoom | fast, access: "RW insert", run: cmdPFAdd,
			since: "2.8.9", complexity: "O(1) for each element.", syntax: "key [element...]",
			summary: "Adds elements to a HyperLogLog, and returns whether its estimate may have changed."},
		{name: "pfcount", arity: -2, flags: readonly | mayReplicate, last: -1, access: "RW access",
			run: cmdPFCount, since: "2.8.9", complexity: "O(N) with N keys.", syntax: "key...",
			summary: "Estimates how many different elements were added to HyperLogLogs."},
		{name: "pfmerge", arity: -2, flags: write | denyoom, last: -1, access: "RW access insert;RO access",
			run: cmdPFMerge, since: "2.8.9", complexity: "O(N) with N keys.", syntax: "key [key...]",
			summary: "Adds HyperLogLogs to the first one."},
		{name: "pfdebug", arity: 3, flags: write | denyoom | admin, first: 2, access: "RW access", run: cmdPFDebug,
			since: "2.8.9", complexity: "O(1)", syntax: "subcommand key",
			summary: "Shows the registers or the encoding of a HyperLogLog. For tests."},
		{name: "pfselftest", arity: 1, flags: admin, run: cmdPFSelfTest, since: "2.8.9", complexity: "O(1)",
			summary: "Checks the estimates of HyperLogLogs. For tests."},
	}
}

// hyperLogLog returns the HyperLogLog under the i-th key, or an empty one if there is no key.
func (c *call) hyperLogLog(i int) *hyperLogLog {
	v, ok := c.get(i)
	sparse := c.srv.Settings().Small.SparseBytes
	if !ok {
		return newHyperLogLog(sparse)
	}
	if !isHyperLogLog(v) {
		c.stop("WRONGTYPE Key is not a valid HyperLogLog string value.")
	}
	return &hyperLogLog{value: v, sparse: sparse}
}

// damaged ends the handler because a HyperLogLog does not have all registers.
func (c *call) damaged() { c.stop("INVALIDOBJ Corrupted HLL object detected") }

// setHyperLogLog stores a HyperLogLog under the first key.
func (c *call) setHyperLogLog(h *hyperLogLog) {
	h.forgetCount()
	c.set(0, h.value, c.expireAt(0))
	c.notify('$', "pfadd", 0)
}

func cmdPFAdd(c *call) {
	h, changed := c.hyperLogLog(0), !c.exists(0)
	for _, element := range c.args[2:] {
		i, rank := hllPlace(element)
		raised, ok := h.raise(i, rank)
		if !ok {
			c.damaged()
		}
		changed = changed || raised
	}
	if changed {
		c.setHyperLogLog(h)
	}
	c.w.Int(int64(bit(changed)))
}

func cmdPFCount(c *call) {
	if len(c.keys) > 1 {
		all, _ := c.mergedRegisters()
		c.w.Int(all.count())
		return
	}
	h := c.hyperLogLog(0)
	n, known := h.lastCount()
	if !known {
		var ok bool
		n, ok = h.count()
		if !ok {
			c.damaged()
		}
		if c.txn.Writes() { // in a cluster, PFCOUNT only reads
			h.setCount(n)
			c.set(0, h.value, c.expireAt(0))
		}
	}
	c.w.Int(n)
}

// mergedRegisters returns the registers of the union of all HyperLogLogs, and whether one of them is
// dense.
func (c *call) mergedRegisters() (all *hllRegisters, dense bool) {
	all = new(hllRegisters)
	for i := range c.keys {
		if !c.exists(i) {
			continue
		}
		h := c.hyperLogLog(i)
		dense = dense || !h.isSparse()
		if !all.merge(h) {
			c.damaged()
		}
	}
	return all, dense
}

func cmdPFMerge(c *call) {
	all, dense := c.mergedRegisters()
	h := c.hyperLogLog(0)
	if dense {
		h.makeDense() // mergedRegisters has found that it is valid
	}
	for i, rank := range all {
		if rank > 0 {
			h.raise(i, rank)
		}
	}
	c.setHyperLogLog(h)
	c.w.OK()
}

func cmdPFDebug(c *call) {
	if !c.exists(0) {
		c.fail("ERR The specified key does not exist")
		return
	}
	h := c.hyperLogLog(0)
	switch {
	case c.is(1, "GETREG"):
		all := new(hllRegisters)
		all.merge(h)
		c.w.Array(len(all))
		for _, rank := range all {
			c.w.Int(int64(rank))
		}
	case c.is(1, "DECODE") && !h.isSparse():
		c.fail("ERR HLL encoding is not sparse")
	case c.is(1, "DECODE"):
		c.w.BulkString(h.describe())
	case c.is(1, "ENCODING") && h.isSparse():
		c.w.Status("sparse")
	case c.is(1, "ENCODING"):
		c.w.Status("dense")
	case c.is(1, "TODENSE"):
		sparse := h.isSparse()
		if sparse && !h.makeDense() {
			c.damaged()
		}
		c.set(0, h.value, c.expireAt(0))
		c.w.Int(int64(bit(sparse)))
	default:
		c.fail("ERR Unknown PFDEBUG subcommand '" + clean(c.args[1]) + "'")
	}
}

// describe returns the runs of a sparse HyperLogLog as PFDEBUG DECODE shows them.
func (h *hyperLogLog) describe() string {
	var words []string
	for b := h.value[hllHead:]; len(b) > 0; {
		r, ok := parseHLLRun(b)
		if !ok {
			break
		}
		switch {
		case r.rank > 0:
			words = append(words, fmt.Sprintf("v:%d,%d", r.rank, r.n))
		case r.size == 1:
			words = append(words, fmt.Sprintf("z:%d", r.n))
		default:
			words = append(words, fmt.Sprintf("Z:%d", r.n))
		}
		b = b[r.size:]
	}
	return strings.Join(words, " ")
}

// cmdPFSelfTest checks estimates up to 10,000 elements. They are off by 0.8 % on average.
func cmdPFSelfTest(c *call) {
	h := newHyperLogLog(c.srv.Settings().Small.SparseBytes)
	for n := 1; n <= 10_000; n++ {
		h.raise(hllPlace(strconv.AppendInt(nil, int64(n), 10)))
		if n%1000 != 0 {
			continue
		}
		if got, ok := h.count(); !ok || math.Abs(float64(got)/float64(n)-1) > 0.05 {
			c.fail(fmt.Sprintf("TESTFAILED the estimate for %d elements is %d", n, got))
			return
		}
	}
	c.w.OK()
}
