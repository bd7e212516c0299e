package command

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// sortRows returns the rows of SORT and SORT_RO.
func sortRows() []row {
	const (
		complexity = "O(N+M*log(M)) with M elements, of which N are returned."
		syntax     = "key [BY=by-pattern:pattern] [LIMIT=limit{offset:integer count:integer}] " +
			"[GET=get-pattern:pattern]...+ [order(ASC|DESC)] [ALPHA]"
		cats = "set sortedset list dangerous"
	)
	return []row{
		{name: "sort", arity: -2, flags: write | denyoom | movable | typed, first: 1, last: 1, step: 1, keys: sortKeys,
			access: "RO access;unknown RO access;OW update", run: cmdSort, cats: cats,
			since: "1.0.0", complexity: complexity, syntax: syntax + " [STORE=destination:key]",
			summary: "Sorts the elements of a list, a set or a sorted set, and returns or stores them."},
		{name: "sort_ro", arity: -2, flags: readonly | movable | typed, access: "RO access;unknown RO access", run: cmdSort,
			cats:  cats,
			since: "7.0.0", complexity: complexity, syntax: syntax,
			summary: "Returns the sorted elements of a list, a set or a sorted set."},
	}
}

// sortKeys is the keysFunc of SORT. The last destination counts.
func sortKeys(args [][]byte, pos []int) ([]int, bool) {
	pos = append(pos, 1)
	store := 0
	for i := 2; i < len(args); i++ {
		switch {
		case equalFold(args[i], "LIMIT"):
			i += 2
		case equalFold(args[i], "GET"), equalFold(args[i], "BY"):
			i++
		case equalFold(args[i], "STORE") && i+1 < len(args):
			i++
			store = i
		}
	}
	if store > 0 {
		pos = append(pos, store)
	}
	return pos, true
}

// sorting is the options of SORT.
type sorting struct {
	desc, alpha   bool
	offset, count int64 // a negative count means all
	by            *keyPattern
	gets          []keyPattern
	store         bool // under the second key
}

func (c *call) sortOptions() sorting {
	o := sorting{count: -1}
	for i := 2; i < len(c.args) && !c.failed; i++ {
		switch left := len(c.args) - i - 1; {
		case c.is(i, "ASC"):
			o.desc = false
		case c.is(i, "DESC"):
			o.desc = true
		case c.is(i, "ALPHA"):
			o.alpha = true
		case c.is(i, "LIMIT") && left >= 2:
			o.offset, o.count = c.intArg(i+1), c.intArg(i+2)
			i += 2
		case c.is(i, "BY") && left >= 1:
			i++
			by := newKeyPattern(c.args[i])
			if !by.constant && c.distributed() {
				c.fail("ERR BY option of SORT denied in Cluster mode.")
			}
			if !by.constant && !c.readsAll() {
				c.fail("ERR BY option of SORT denied due to insufficient ACL permissions.")
			}
			if o.by == nil || !o.by.constant { // as in Redis
				o.by = &by
			}
		case c.is(i, "GET") && left >= 1:
			i++
			if c.distributed() {
				c.fail("ERR GET option of SORT denied in Cluster mode.")
			}
			if !c.readsAll() {
				c.fail("ERR GET option of SORT denied due to insufficient ACL permissions.")
			}
			o.gets = append(o.gets, newKeyPattern(c.args[i]))
		case c.is(i, "STORE") && left >= 1 && c.row.has(write):
			i++
			o.store = true
		default:
			c.fail(errSyntax)
		}
	}
	return o
}

// distributed reports whether the keys of the database are spread over the nodes of a cluster.
func (c *call) distributed() bool { return c.srv.coordinator != nil && c.database == 0 }

// limits returns the range of elements to return, of n.
func (o *sorting) limits(n int64) (from, to int64) {
	from = min(max(o.offset, 0), n)
	if o.count < 0 {
		return from, n
	}
	return from, from + min(o.count, n-from)
}

func cmdSort(c *call) {
	o := c.sortOptions()
	n, elements := c.sortable()
	if c.failed {
		return
	}
	from, to := o.limits(n)
	ordered := o.by != nil && o.by.constant
	if ordered && (o.store || c.script) && c.txn.Type(c.keys[0]) == record.Set {
		// The members of a set have no order, so Redis sorts them for a script, and before it stores them.
		o.alpha, o.by, ordered = true, nil, false
	}
	var found [][]byte
	if ordered { // nothing is sorted
		if to > from {
			for e := range elements(from, o.desc) {
				found = append(found, e)
				if int64(len(found)) == to-from {
					break
				}
			}
		}
	} else {
		found = c.sorted(&o, slices.AppendSeq(make([][]byte, 0, n), elements(0, false)), int(to))
		if !c.failed {
			found = found[from:to]
		}
	}
	if !c.failed {
		c.replySorted(&o, found)
	}
}

// sortable returns the number of elements of the first key's value, and a function that returns the
// elements from a position on, which counts from the end if back is set. The members of a set are
// always in the same order.
func (c *call) sortable() (n int64, elements func(i int64, back bool) iter.Seq[[]byte]) {
	if !c.exists(0) {
		return 0, func(int64, bool) iter.Seq[[]byte] { return func(func([]byte) bool) {} }
	}
	switch c.txn.Type(c.keys[0]) {
	case record.List:
		l := c.list(0)
		return l.Len(), func(i int64, back bool) iter.Seq[[]byte] { return listElements(l, i, back) }
	case record.Set:
		s := c.members(0)
		return s.Len(), func(i int64, _ bool) iter.Seq[[]byte] { return skip(s.All(), i) }
	case record.SortedSet:
		z := c.sortedSet(0)
		return z.Len(), func(i int64, back bool) iter.Seq[[]byte] { return sortedSetMembers(z, i, back) }
	}
	c.stop(errWrongType)
	return 0, nil
}

func listElements(l *collection.List, i int64, back bool) iter.Seq[[]byte] {
	all := l.From(i)
	if back {
		all = l.Back(l.Len() - 1 - i)
	}
	return func(yield func([]byte) bool) {
		for _, e := range all {
			if !yield(e) {
				return
			}
		}
	}
}

func sortedSetMembers(z *collection.SortedSet, i int64, back bool) iter.Seq[[]byte] {
	all := z.From(i)
	if back {
		all = z.Back(z.Len() - 1 - i)
	}
	return func(yield func([]byte) bool) {
		for m := range all {
			if !yield(m) {
				return
			}
		}
	}
}

// skip returns all but the first n elements.
func skip(all iter.Seq[[]byte], n int64) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for e := range all {
			n--
			if n < 0 && !yield(e) {
				return
			}
		}
	}
}

// sorted returns the first n elements in the order that the options ask for.
func (c *call) sorted(o *sorting, elements [][]byte, n int) [][]byte {
	if o.alpha {
		return c.sortedTexts(o, elements, n)
	}
	// Elements with the same number are in the order of their bytes, as in a sorted set.
	all := make([]collection.Member, len(elements))
	for i, e := range elements {
		text, ok := e, true
		if o.by != nil {
			text, ok = c.lookUp(o.by, e)
		}
		all[i].Name = e
		if !ok {
			continue
		}
		all[i].Score, ok = sortNumber(text)
		if !ok {
			c.fail("ERR One or more scores can't be converted into double")
			return nil
		}
	}
	collection.SortMembers(all)
	if o.desc {
		slices.Reverse(all)
	}
	elements = elements[:n]
	for i := range elements {
		elements[i] = all[i].Name
	}
	return elements
}

// weighted is an element with the text that it is sorted by.
type weighted struct {
	element []byte
	at      int  // its position before
	missing bool // the key of BY does not exist
	text    []byte
}

// sortedTexts is sorted for ALPHA.
func (c *call) sortedTexts(o *sorting, elements [][]byte, n int) [][]byte {
	all := make([]weighted, len(elements))
	for i, e := range elements {
		text, ok := e, true
		if o.by != nil {
			text, ok = c.lookUp(o.by, e)
		}
		all[i] = weighted{element: e, at: i, missing: !ok, text: text}
	}
	elements = elements[:n]
	for i, w := range firstOrdered(all, n, o.compare) {
		elements[i] = w.element
	}
	return elements
}

// firstOrdered returns the first n elements, in order. It uses the memory of all.
func firstOrdered(all []weighted, n int, compare func(a, b weighted) int) []weighted {
	if n == 0 {
		return nil
	}
	first := all[:0]
	for i, w := range all {
		if i >= 2*n && compare(w, first[n-1]) > 0 { // n elements come before it
			continue
		}
		first = append(first, w)
		if len(first) == 2*n {
			slices.SortFunc(first, compare)
			first = first[:n]
		}
	}
	slices.SortFunc(first, compare)
	return first[:n]
}

// compare compares two elements. Those whose key of BY does not exist come first.
func (o *sorting) compare(a, b weighted) int {
	n := cmp.Or(bit(b.missing)-bit(a.missing), bytes.Compare(a.text, b.text))
	if o.desc {
		n = -n
	}
	return cmp.Or(n, a.at-b.at)
}

// sortNumber parses a number as C's strtod does. An empty text is 0.
func sortNumber(b []byte) (float64, bool) {
	if n, ok := parseInt(b); ok {
		return float64(n), true
	}
	text := string(beforeNUL(b))
	if text == "" {
		return 0, true
	}
	f, inRange, ok := parseFloat(strings.TrimLeft(text, " \t\n\v\f\r"))
	const least = 0x1p-1022 // C reports a range error below
	return f, inRange && ok && (f == 0 || math.Abs(f) >= least)
}

// A SORT with more than fewGets GET options may return or store at most maxSorted values.
const (
	fewGets   = 16
	maxSorted = 1 << 24
)

// replySorted replies or stores the elements that SORT has found, or what GET asks for.
func (c *call) replySorted(o *sorting, found [][]byte) {
	if len(o.gets) == 0 {
		o.gets = []keyPattern{{self: true}}
	}
	if len(o.gets) > fewGets && len(found)*len(o.gets) > maxSorted {
		c.stop("ERR SORT would return more than 16777216 values with more than 16 GET options")
	}
	if !o.store {
		c.w.Array(len(found) * len(o.gets))
	}
	to, _ := collection.OpenList(nil)
	for _, e := range found {
		for i := range o.gets {
			v, ok := c.lookUp(&o.gets[i], e)
			switch {
			case o.store:
				to.Insert(to.Len(), v)
			case ok:
				c.w.Bulk(v)
			default:
				c.w.Null()
			}
		}
	}
	if o.store {
		c.replace(1, record.List, to)
		if to.Len() > 0 {
			c.notify('l', "sortstore", 1)
		}
		c.w.Int(to.Len())
	}
}
