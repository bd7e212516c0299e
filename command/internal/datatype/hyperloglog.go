package datatype

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// hyperLogLogRows returns the rows of the commands on HyperLogLogs.
func hyperLogLogRows() []Row {
	return []Row{
		{Name: "pfadd", Arity: -2, Flags: Write | DenyOOM | Fast, Access: "RW insert", Run: cmdPFAdd,
			Since: "2.8.9", Complexity: "O(1) for each element.", Syntax: "key [element...]",
			Summary: "Adds elements to a HyperLogLog, and returns whether its estimate may have changed."},
		{Name: "pfcount", Arity: -2, Flags: ReadOnly | MayReplicate, Last: -1, Access: "RW access",
			Run: cmdPFCount, Since: "2.8.9", Complexity: "O(N) with N keys.", Syntax: "key...",
			Summary: "Estimates how many different elements were added to HyperLogLogs."},
		{Name: "pfmerge", Arity: -2, Flags: Write | DenyOOM, Last: -1, Access: "RW access insert;RO access",
			Run: cmdPFMerge, Since: "2.8.9", Complexity: "O(N) with N keys.", Syntax: "key [key...]",
			Summary: "Adds HyperLogLogs to the first one."},
		{Name: "pfdebug", Arity: 3, Flags: Write | DenyOOM | Admin, First: 2, Access: "RW access", Run: cmdPFDebug,
			Since: "2.8.9", Complexity: "O(1)", Syntax: "subcommand key",
			Summary: "Shows the registers or the encoding of a HyperLogLog. For tests."},
		{Name: "pfselftest", Arity: 1, Flags: Admin, Run: cmdPFSelfTest, Since: "2.8.9", Complexity: "O(1)",
			Summary: "Checks the estimates of HyperLogLogs. For tests."},
	}
}

// hyperLogLog returns the HyperLogLog under the i-th key, or an empty one if there is no key.
func (c *Call) hyperLogLog(i int) *hyperLogLog {
	v, ok := c.Get(i)
	sparse := c.settings().Small.SparseBytes
	if !ok {
		return newHyperLogLog(sparse)
	}
	if !isHyperLogLog(v) {
		c.stop("WRONGTYPE Key is not a valid HyperLogLog string value.")
	}
	return &hyperLogLog{value: v, sparse: sparse}
}

// damaged ends the handler because a HyperLogLog does not have all registers.
func (c *Call) damaged() { c.stop("INVALIDOBJ Corrupted HLL object detected") }

// setHyperLogLog stores a HyperLogLog under the first key.
func (c *Call) setHyperLogLog(h *hyperLogLog) {
	h.forgetCount()
	c.Set(0, h.value, c.ExpireAt(0))
	c.Notify('$', "pfadd", 0)
}

func cmdPFAdd(c *Call) {
	h, changed := c.hyperLogLog(0), !c.Exists(0)
	for _, element := range c.Args[2:] {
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
	c.W.Int(int64(bit(changed)))
}

func cmdPFCount(c *Call) {
	if len(c.Keys) > 1 {
		all, _ := c.mergedRegisters()
		c.W.Int(all.count())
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
		if c.Txn.Writes() { // in a cluster, PFCOUNT only reads
			h.setCount(n)
			c.Set(0, h.value, c.ExpireAt(0))
		}
	}
	c.W.Int(n)
}

// mergedRegisters returns the registers of the union of all HyperLogLogs, and whether one of them is
// dense.
func (c *Call) mergedRegisters() (all *hllRegisters, dense bool) {
	all = new(hllRegisters)
	for i := range c.Keys {
		if !c.Exists(i) {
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

func cmdPFMerge(c *Call) {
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
	c.W.OK()
}

func cmdPFDebug(c *Call) {
	if !c.Exists(0) {
		c.Fail("ERR The specified key does not exist")
		return
	}
	h := c.hyperLogLog(0)
	switch {
	case c.Is(1, "GETREG"):
		all := new(hllRegisters)
		all.merge(h)
		c.W.Array(len(all))
		for _, rank := range all {
			c.W.Int(int64(rank))
		}
	case c.Is(1, "DECODE") && !h.isSparse():
		c.Fail("ERR HLL encoding is not sparse")
	case c.Is(1, "DECODE"):
		c.W.BulkString(h.describe())
	case c.Is(1, "ENCODING") && h.isSparse():
		c.W.Status("sparse")
	case c.Is(1, "ENCODING"):
		c.W.Status("dense")
	case c.Is(1, "TODENSE"):
		sparse := h.isSparse()
		if sparse && !h.makeDense() {
			c.damaged()
		}
		c.Set(0, h.value, c.ExpireAt(0))
		c.W.Int(int64(bit(sparse)))
	default:
		c.Fail("ERR Unknown PFDEBUG subcommand '" + Clean(c.Args[1]) + "'")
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
func cmdPFSelfTest(c *Call) {
	h := newHyperLogLog(c.settings().Small.SparseBytes)
	for n := 1; n <= 10_000; n++ {
		h.raise(hllPlace(strconv.AppendInt(nil, int64(n), 10)))
		if n%1000 != 0 {
			continue
		}
		if got, ok := h.count(); !ok || math.Abs(float64(got)/float64(n)-1) > 0.05 {
			c.Fail(fmt.Sprintf("TESTFAILED the estimate for %d elements is %d", n, got))
			return
		}
	}
	c.W.OK()
}
