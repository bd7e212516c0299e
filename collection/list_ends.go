package collection

// Commands of a pipeline often use the same end of a list. So a list only notes what is pushed and popped
// there, and changes its tree for all of them at once: before it is used in another way, and before it is
// encoded. The tree then copies the page at that end once.

// pushed are elements that were added to an end of a list and are not in its tree yet.
type pushed struct {
	b []byte // each after its length, as in pages; the one next to the tree comes first
	n int64
}

// mostPushed bounds the size of pushed elements, in bytes. Larger ones are added to the tree at once.
const mostPushed = 4 << 10

// popped are elements at an end of a list that were removed and still are in its tree, all in one leaf. The
// current place of the tree is the first of them.
type popped struct {
	n       int64
	last    bool  // they are the last elements, not the first ones
	next    int   // the offset behind them
	offsets []int // of all elements of the leaf, if they are the last ones and their lengths differ
}

// push adds an element before the first one, or after the last one.
func (l *List) push(last bool, element []byte) {
	x := l.ends(last)
	if len(x.b)+len(element) > mostPushed {
		l.Settle()
	}
	from := len(x.b)
	x.b = append(x.b, 0, 0, 0, 0, 0)[:from+lengthSize(len(element))]
	putLength(x.b[from:], len(element))
	x.b = append(x.b, element...)
	x.n++
	l.pages.edited = true
}

// ends returns the elements that were pushed before the first one, or after the last one.
func (l *List) ends(last bool) *pushed {
	if last {
		return &l.after
	}
	return &l.before
}

// pop removes the first or the last element and returns it. The result is valid until the next change.
func (l *List) pop(last bool) (element []byte) {
	t, x := &l.elements, &l.popped
	if l.ends(last).n > 0 || x.n > 0 && (x.last != last || x.n == int64(t.at.leaf.len())) || x.n == t.n {
		l.Settle()
	}
	if x.n == 0 {
		x.last = last
		l.seekEnd(last)
	}
	if leaf := t.at.leaf; last {
		t.at.off = x.offset(leaf, leaf.len()-1-int(x.n))
		element, _, _ = leaf.view(t.at.off)
	} else {
		element, _, x.next = leaf.view(x.next)
	}
	x.n++
	l.pages.edited = true
	return element
}

// seekEnd moves to the start or to the end of the tree.
func (l *List) seekEnd(last bool) {
	if t := &l.elements; last {
		t.seek(&t.at, t.n)
	} else {
		t.seek(&t.at, 0)
		l.popped.next = t.at.off
	}
}

// offset returns the offset of the i-th element of a leaf.
func (x *popped) offset(leaf *page, i int) int {
	if leaf.has(sameLengths) {
		return leaf.offset(i)
	}
	if x.n == 0 {
		x.offsets = x.offsets[:0]
		for off := pageHead; off < len(leaf.b); _, _, off = leaf.bounds(off) {
			x.offsets = append(x.offsets, off)
		}
	}
	return x.offsets[i]
}

// Settle changes the tree as it was noted. Encoding the list does this, too.
func (l *List) Settle() {
	if n := l.popped.n; n > 0 {
		l.popped.n = 0
		l.elements.remove(n)
	}
	for _, last := range [...]bool{false, true} {
		x := l.ends(last)
		for b := x.b; x.n > 0; {
			l.seekEnd(last)
			n, size := l.elements.pushSome(last, b)
			b, x.n = b[size:], x.n-n
		}
		x.b = x.b[:0]
	}
}

// pushSome adds the first ones of some pushed elements to the tree, whose current place is where they
// belong. It returns their number and size. Then there is no current place.
func (t *tree) pushSome(last bool, b []byte) (n int64, size int) {
	leaf := t.at.leaf
	n, size = leaf.takes(b, t.limit(leaf)-len(leaf.b))
	if n == 0 {
		length, from := readLength(b, 0)
		size = from + length
		t.pushBeside(last, b[from:size])
		return 1, size
	}
	t.count(n)
	stored := size // in the page, which may leave out the lengths
	if leaf.has(sameLengths) {
		stored = int(n) * int(leaf.b[3])
	}
	to := leaf.splice(t.at.off, 0, stored)
	leaf.setLen(leaf.len() + int(n))
	for from := 0; from < size; {
		length, start := readLength(b, from)
		end := start + length
		if leaf.has(sameLengths) {
			from = start
		}
		item := b[from:end]
		if last {
			to = to[copy(to, item):]
		} else {
			to = to[:len(to)-copy(to[len(to)-len(item):], item)]
		}
		from = end
	}
	return n, size
}

// takes returns how many of some pushed elements the page can take without being packed again or getting
// more than room bytes larger, and their size.
func (p *page) takes(b []byte, room int) (n int64, size int) {
	same := p.has(sameLengths)
	for size < len(b) {
		length, from := readLength(b, size)
		end := from + length
		if same {
			if length != int(p.b[3]) || length == 0 {
				break
			}
			room -= length
		} else {
			room -= end - size
		}
		if room < 0 {
			break
		}
		n, size = n+1, end
	}
	return n, size
}

// pushBeside adds an element that the first or last leaf cannot take as it is. If that is full, the element
// gets a new leaf.
func (t *tree) pushBeside(last bool, element []byte) {
	leaf, above := t.at.leaf, len(t.at.path)-1
	if above < 0 || len(leaf.b)+lengthSize(len(element))+len(element) <= t.limit(leaf) {
		t.insert(element, nil)
		return
	}
	branch := t.at.path[above].page
	t.at.leaf, t.at.path = branch, t.at.path[:above]
	t.count(1)
	off, where := pageHead, atStart
	if last {
		off, where = len(branch.b), atEnd
	}
	branch.insert(off, t.labelFor(element), t.add(part{b: pack(&t.pages.mem, t.flags, []item{{key: element}}), count: 1}))
	t.split(where)
}
