package bitcask

import (
	"math"
	"math/bits"
	"slices"
	"sync/atomic"
)

// ledger accounts for the use of the disk, so that a write can wait before the files become too
// large. All numbers are bytes. docs/internals/bitcask.md explains the arithmetic.
type ledger struct {
	limit int64 // size of a complete segment

	live    atomic.Int64 // keys, metas and values
	disk    atomic.Int64 // all files of segments and hints, also unfinished ones
	pending atomic.Int64 // the tail, which the next write(2) adds
	owed    atomic.Int64 // hint files that the segments of this process will get
	reserve atomic.Int64 // what the running merge, or the next one, will still write
	needed  atomic.Int64 // the part of complete segments for live data, when last computed
	dirty   atomic.Int64 // the entries that dirty values will have
	window  atomic.Int64 // size of the cache, once there are edits; otherwise 0
}

// marginShare is the part of a segment that is kept free for the small files of the directory, and
// for what concurrent calls append.
const marginShare = 8

// left returns the number of bytes that may still be written. None may if it is not positive.
func (l *ledger) left() int64 {
	// Bytes that move from one account to another are in both for a moment. They are read in the
	// order in which they move, so none is missed.
	pending, owed, reserve := l.pending.Load(), l.owed.Load(), l.reserve.Load()
	live := l.live.Load()
	allowed := max(2*live, l.needed.Load()*9/8) + 2*l.limit
	if window := l.window.Load(); window > 0 {
		allowed += (editsPerDirty+1)*min(live, window) - l.dirty.Load()
	}
	return allowed - l.disk.Load() - pending - owed - reserve - l.limit/marginShare
}

// deadBytes returns the part of the segments, and of their present or future hint files, that is not
// for live values. The tail counts as part of its segments.
//
// Writes and merges may continue meanwhile. The result is never negative, because a value counts as
// live only after its bytes are counted, and is read before them.
func (w *wal) deadBytes(all []*segment) (dead int64) {
	for _, s := range all {
		dead -= s.liveBytes.Load()
		hint := s.hint.Load() + s.owed.Load()
		dead += hint - s.hintShare(hint)
	}
	w.mu.Lock() // bytes move from the tail to the size of a segment while mu is held
	defer w.mu.Unlock()
	for _, s := range all {
		dead += s.size.Load()
	}
	for i := range w.mu.tail {
		if c := &w.mu.tail[i]; slices.Contains(all, c.segment) {
			dead += c.size()
		}
	}
	return dead
}

// hintSize returns the size of an entry in the hint file of a segment of the log. There the entries
// follow each other, so the distance between them is a small number.
func hintSize(h *entryHead) int64 {
	key := h.keyBytes()
	length := key
	if h.spaced {
		length |= spaceBit
	}
	return 2 + 1 + uvarintLen(length) + uvarintLen(h.valueBytes()) + key
}

func uvarintLen(n int64) int64 { return int64(bits.Len64(uint64(n)|1)+6) / 7 }

// budget compares the disk space that the complete segments use with what they need. docs/internals/bitcask.md
// explains the arithmetic.
type budget struct {
	used   int64
	needed int64
	soft   int64 // waste above which merging is not slowed down
}

func (b budget) waste() int64 { return b.used - b.needed }

// begins reports whether there is enough waste to merge, and hurry whether there is so much that
// merging must not be slowed down. The ledger says when writes must wait for it.
func (b budget) begins() bool { return b.waste() > b.soft/2 }
func (b budget) hurry() bool  { return b.waste() > b.soft }

// account returns the budget. live is the number of live bytes of the engine.
func account(all []*segment, live, limit int64) (b budget) {
	for _, s := range all {
		if s.settled.Load() && !s.pinned.Load() {
			b.used += s.disk() + s.owed.Load()
			b.needed += s.needed()
		}
	}
	b.soft = max((2*live-b.needed)*3/4, b.needed/8) + limit/4
	return b
}

// run is a series of neighbouring segments that a merge turns into one.
type run struct {
	segments []*segment
	reap     bool // the merge may remove delete markers
}

// planner chooses what to merge.
type planner struct {
	all      []*segment // in the order of the log
	limit    int64
	room     int64  // on the disk for the output of a merge
	dropping bool   // some drop has not accounted for all removed values
	open     uint32 // the entries of later drops are in this segment or in higher ones; 0: unknown

	blocked []uint32 // by index in all: see mayReap
}

const (
	worthwhile = 8  // a merge should win an eighth of what it reads
	leastWin   = 64 // and must win this part of it, so that merging ends
	fewFiles   = 8
)

// mayMerge reports whether a segment is complete and readable, and no value depends on its edits.
func mayMerge(s *segment) bool { return s.settled.Load() && !s.damaged.Load() && !s.pinned.Load() }

// reapable reports whether a merge of all[from:to] may remove delete markers. It may if no older
// segment has a value that a marker hides: either the segment has no dead values, or a merge has
// removed those that were dead when the last marker was written.
func (p *planner) reapable(from, to int) bool {
	if p.dropping {
		return false
	}
	hi := p.all[to-1].Hi
	if p.open != 0 && hi >= p.open {
		return false
	}
	for _, s := range p.all[:from] {
		if !s.needsNoMarkers() && (s.Cleaned <= hi || s.damaged.Load()) {
			return false
		}
	}
	return true
}

// mayReap returns what reapable would have returned for all[i] at the first call. Its cost does not
// grow with the number of segments. It is only used to choose a run; reapable decides.
func (p *planner) mayReap(i int) bool {
	if p.blocked == nil { // blocked[i] is the lowest number that a marker in all[i] must be below
		least := uint32(math.MaxUint32)
		for _, s := range p.all {
			p.blocked = append(p.blocked, least)
			switch {
			case s.damaged.Load():
				least = 0
			case !s.needsNoMarkers():
				least = min(least, s.Cleaned)
			}
		}
	}
	return !p.dropping && p.all[i].Hi < p.blocked[i]
}

// gain returns the number of bytes that a merge of one segment would win, without its hint file.
func (p *planner) gain(i int) int64 {
	s := p.all[i]
	g := s.size.Load() - s.liveBytes.Load() - headerSize
	if !p.mayReap(i) {
		g -= s.markers.Load()
	}
	return g
}

// choose returns the run that wins most for its cost. If the waste consists of delete markers that
// are still needed, it returns the oldest segment that needs them instead.
func (p *planner) choose() (run, bool) {
	best, bestShare := -1, 0.0
	for i, s := range p.all {
		share := float64(p.gain(i)) / float64(s.size.Load())
		if !mayMerge(s) || share <= 1.0/leastWin {
			continue
		}
		if best < 0 || p.better(s, p.all[best], share > bestShare) {
			best, bestShare = i, share
		}
	}
	if bestShare < 1.0/worthwhile {
		if i, ok := p.blocker(); ok && maxOutput(p.all[i]) <= p.room {
			return p.extend(i), true
		}
	}
	if best < 0 {
		return run{}, false
	}
	return p.extend(best), true
}

// better reports whether to merge s rather than o. If there is room for both, the one that wins more
// is better; otherwise the one with the smaller output.
func (p *planner) better(s, o *segment, winsMore bool) bool {
	a, b := maxOutput(s), maxOutput(o)
	if a <= p.room && b <= p.room {
		return winsMore
	}
	return a < b
}

// blocker returns the oldest segment that needs delete markers of later ones.
func (p *planner) blocker() (int, bool) {
	if p.dropping { // the output would not count as cleaned
		return 0, false
	}
	newest := uint32(0) // segment with markers
	for _, s := range p.all {
		if s.settled.Load() && s.markers.Load() > 0 {
			newest = max(newest, s.Hi)
		}
	}
	for i, s := range p.all {
		if mayMerge(s) && s.Hi < newest && !s.needsNoMarkers() && s.Cleaned <= newest {
			return i, true
		}
	}
	return 0, false
}

// extend returns the longest run around all[i] whose output fits one segment, and whose other
// segments are worth merging: a third of them is dead, or they are small.
func (p *planner) extend(i int) run {
	from, to := i, i+1
	sum := maxOutput(p.all[i])
	fits := func(j int) bool {
		s := p.all[j]
		worth := p.gain(j) > s.size.Load()/3 || s.size.Load() < p.limit/4
		if !mayMerge(s) || !worth || sum+maxOutput(s) > min(p.limit, p.room) {
			return false
		}
		sum += maxOutput(s)
		return true
	}
	for from > 0 && fits(from-1) {
		from--
	}
	for to < len(p.all) && fits(to) {
		to++
	}
	return p.run(from, to)
}

func (p *planner) run(from, to int) run {
	return run{segments: p.all[from:to], reap: p.reapable(from, to)}
}

// maxOutput bounds the number of bytes that a merge of a segment writes, with the hint file.
func maxOutput(s *segment) int64 {
	return headerSize + s.needed() + s.markers.Load()*2 // the hint file has the markers, too
}

// cost bounds the number of bytes that the merge writes.
func (r run) cost() (sum int64) {
	for _, s := range r.segments {
		sum += maxOutput(s)
	}
	return sum + hintExtra
}

// hintExtra is for the head and end of a hint file, and the heads of its blocks.
const hintExtra = 4 << 10

// small returns a run of small segments if there are many. Every restart leaves one, and each is an
// open file.
func (p *planner) small(used int64) (run, bool) {
	if int64(len(p.all)) < fewFiles+2*used/p.limit {
		return run{}, false
	}
	best, bestLen := 0, 0
	for from := range p.all {
		to, sum := from, int64(0)
		for to < len(p.all) && mayMerge(p.all[to]) && sum+maxOutput(p.all[to]) <= p.limit {
			sum += maxOutput(p.all[to])
			to++
		}
		if to-from > bestLen {
			best, bestLen = from, to-from
		}
	}
	if bestLen < fewFiles/2 {
		return run{}, false
	}
	return p.run(best, best+bestLen), true
}
