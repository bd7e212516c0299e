package datatype

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// sortRows returns the rows of SORT and SORT_RO.
func sortRows() []Row {
	const (
		complexity = "O(N+M*log(M)) with M elements, of which N are returned."
		syntax     = "key [BY=by-pattern:pattern] [LIMIT=limit{offset:integer count:integer}] " +
			"[GET=get-pattern:pattern]...+ [order(ASC|DESC)] [ALPHA]"
		cats = "set sortedset list dangerous"
	)
	return []Row{
		{Name: "sort", Arity: -2, Flags: Write | DenyOOM | Movable | Typed, First: 1, Last: 1, Step: 1, Keys: sortKeys, Patterns: true,
			Access: "RO access;unknown RO access;OW update", Run: cmdSort, Categories: cats,
			Since: "1.0.0", Complexity: complexity, Syntax: syntax + " [STORE=destination:key]",
			Summary: "Sorts the elements of a list, a set or a sorted set, and returns or stores them."},
		{Name: "sort_ro", Arity: -2, Flags: ReadOnly | Movable | Typed, Access: "RO access;unknown RO access", Run: cmdSort,
			Categories: cats, Patterns: true,
			Since: "7.0.0", Complexity: complexity, Syntax: syntax,
			Summary: "Returns the sorted elements of a list, a set or a sorted set."},
	}
}

// sortKeys is the KeysFunc of SORT. The last destination counts.
func sortKeys(args [][]byte, pos []int) ([]int, bool) {
	pos = append(pos, 1)
	store := 0
	for i := 2; i < len(args); i++ {
		switch {
		case EqualFold(args[i], "LIMIT"):
			i += 2
		case EqualFold(args[i], "GET"), EqualFold(args[i], "BY"):
			i++
		case EqualFold(args[i], "STORE") && i+1 < len(args):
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

func (c *Call) sortOptions() sorting {
	o := sorting{count: -1}
	for i := 2; i < len(c.Args) && !c.Failed; i++ {
		switch left := len(c.Args) - i - 1; {
		case c.Is(i, "ASC"):
			o.desc = false
		case c.Is(i, "DESC"):
			o.desc = true
		case c.Is(i, "ALPHA"):
			o.alpha = true
		case c.Is(i, "LIMIT") && left >= 2:
			o.offset, o.count = c.IntArg(i+1), c.IntArg(i+2)
			i += 2
		case c.Is(i, "BY") && left >= 1:
			i++
			by := newKeyPattern(c.Args[i])
			if !by.constant && c.keepsToSlot() {
				c.Fail("ERR BY option of SORT denied in Cluster mode.")
			}
			if !by.constant && !c.ReadsAll {
				c.Fail("ERR BY option of SORT denied due to insufficient ACL permissions.")
			}
			if o.by == nil || !o.by.constant { // as in Redis
				o.by = &by
			}
		case c.Is(i, "GET") && left >= 1:
			i++
			if c.keepsToSlot() {
				c.Fail("ERR GET option of SORT denied in Cluster mode.")
			}
			if !c.ReadsAll {
				c.Fail("ERR GET option of SORT denied due to insufficient ACL permissions.")
			}
			o.gets = append(o.gets, newKeyPattern(c.Args[i]))
		case c.Is(i, "STORE") && left >= 1 && c.Row.has(Write):
			i++
			o.store = true
		default:
			c.Fail(ErrSyntax)
		}
	}
	return o
}

// distributed reports whether the keys of the database are spread over the nodes of a cluster.
func (c *Call) distributed() bool { return c.Env.InCluster && replica.ByName(c.Database) }

// keepsToSlot reports whether the command cannot use all keys of its database.
func (c *Call) keepsToSlot() bool { return c.distributed() && !c.settings().AnySlots }

// limits returns the range of elements to return, of n.
func (o *sorting) limits(n int64) (from, to int64) {
	from = min(max(o.offset, 0), n)
	if o.count < 0 {
		return from, n
	}
	return from, from + min(o.count, n-from)
}

func cmdSort(c *Call) {
	o := c.sortOptions()
	n, elements := c.sortable()
	if c.Failed {
		return
	}
	from, to := o.limits(n)
	ordered := o.by != nil && o.by.constant
	if ordered && (o.store || c.InScript) && c.Txn.Type(c.Keys[0]) == record.Set {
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
		if !c.Failed {
			found = found[from:to]
		}
	}
	if !c.Failed {
		c.replySorted(&o, found)
	}
}

// sortable returns the number of elements of the first key's value, and a function that returns the
// elements from a position on, which counts from the end if back is set. The members of a set are
// always in the same order.
func (c *Call) sortable() (n int64, elements func(i int64, back bool) iter.Seq[[]byte]) {
	if !c.Exists(0) {
		return 0, func(int64, bool) iter.Seq[[]byte] { return func(func([]byte) bool) {} }
	}
	switch c.Txn.Type(c.Keys[0]) {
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
	c.stop(ErrWrongType)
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
func (c *Call) sorted(o *sorting, elements [][]byte, n int) [][]byte {
	if o.by != nil {
		c.expect(elements, *o.by)
	}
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
			c.Fail("ERR One or more scores can't be converted into double")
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
func (c *Call) sortedTexts(o *sorting, elements [][]byte, n int) [][]byte {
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
	if n, ok := ParseInt(b); ok {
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
func (c *Call) replySorted(o *sorting, found [][]byte) {
	if len(o.gets) == 0 {
		o.gets = []keyPattern{{self: true}}
	}
	if len(o.gets) > fewGets && len(found)*len(o.gets) > maxSorted {
		c.stop("ERR SORT would return more than 16777216 values with more than 16 GET options")
	}
	c.expect(found, o.gets...)
	if !o.store {
		c.W.Array(len(found) * len(o.gets))
	}
	to, _ := collection.OpenList(nil)
	for _, e := range found {
		for i := range o.gets {
			v, ok := c.lookUp(&o.gets[i], e)
			switch {
			case o.store:
				to.Insert(to.Len(), v)
			case ok:
				c.W.Bulk(v)
			default:
				c.W.Null()
			}
		}
	}
	if o.store {
		c.replace(1, record.List, to)
		if to.Len() > 0 {
			c.Notify('l', "sortstore", 1)
		}
		c.W.Int(to.Len())
	}
}
