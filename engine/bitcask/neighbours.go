package bitcask

// Keys that were written together are often read together. A system call costs as much as copying several kilobytes, so
// one call reads values that lie close to each other.

const (
	maxGap  = 1 << 10  // bytes between two neighbours
	maxSpan = 32 << 10 // bytes of one read
)

// readNeighbours reads the missing values of consecutive keys that are neighbours in a file, if the page cache has them.
func (o *op) readNeighbours() {
	for from := 0; from+1 < len(o.values); {
		to, end, n := o.neighbours(from)
		if n > 1 {
			o.readSpan(from, to, end)
		}
		from = to
	}
}

// neighbours returns the end of the keys whose values follow that of a key, the offset where the last value ends, and
// the number of these values. Keys whose values are not missing may lie between.
func (o *op) neighbours(from int) (to int, end int64, n int) {
	first := &o.values[from]
	end = first.loc.off
	for to = from; to < len(o.values) && first.segment != nil; to++ {
		v := &o.values[to]
		if v.segment == nil {
			continue
		}
		next := v.loc.off + putSize(nameSize(&o.t.Keys[to]), v.loc.value)
		near := v.segment == first.segment && v.loc.off >= end && v.loc.off-end <= maxGap
		if !near || next-first.loc.off > maxSpan || next > first.segment.size.Load() {
			break
		}
		end = next
		n++
	}
	return max(to, from+1), end, n
}

// readSpan reads the values of some keys at once. It leaves a value that it cannot read to fetch, which reports damage.
func (o *op) readSpan(from, to int, end int64) {
	s, start := o.values[from].segment, o.values[from].loc.off
	if o.span == nil {
		o.span = make([]byte, maxSpan)
	}
	span := o.span[:end-start]
	if _, err := s.file.ReadCached(span, start); err != nil {
		return
	}
	for i := from; i < to; i++ {
		v, k := &o.values[i], &o.t.Keys[i]
		if v.segment == nil {
			continue
		}
		v.buf = append(v.buf[:0], span[v.loc.off-start:][:putSize(nameSize(k), v.loc.value)]...)
		value, err := s.check(v.buf, v.loc.off, k)
		if err == nil {
			v.value, v.have, v.fromFile = value, true, true
		}
	}
}
