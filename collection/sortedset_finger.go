package collection

import "bytes"

// A transaction often adds or removes members in the order of their scores, as one that reschedules due jobs does. So a
// sorted set remembers where it has last added a member to the tree by score, and where it has last removed one.

// fingers are these two places. They are valid while the tree has had no other edits.
type fingers struct {
	added, removed place // leaf is nil if there is none
	edits          int   // of the tree, after the last change that they know of
}

// applyScore makes a change of the tree by score. If atLeaf is true, the current place is in the right leaf.
func (z *SortedSet) applyScore(x *scoreChange, atLeaf bool) {
	t, own, other := &z.scores, &z.fingers.added, &z.fingers.removed
	if x.remove {
		own, other = other, own
	}
	if z.fingers.edits != t.edits {
		own.leaf, other.leaf = nil, nil
	}
	if atLeaf || !z.follow(own, x.Member) {
		if !atLeaf {
			z.seekLeaf(x.Name, x.Score)
		}
		t.at.off = t.at.leaf.findScore(pageHead, x.Name, x.Score)
	}
	if other.leaf == t.at.leaf {
		other.leaf = nil
	}
	own.leaf = nil
	if !atLeaf {
		own.path, own.leaf, own.off = append(own.path[:0], t.at.path...), t.at.leaf, t.at.off
		if own.leaf.has(sameLengths) { // the change may pack it again
			own.off = pageHead
		}
	}
	z.fingers.edits = t.edits + 1 // a change of the tree's shape counts as one more
	if x.remove {
		t.remove(1)
	} else {
		t.insert(x.Name, t.pad(x.Name, putScore(&z.buffer, x.Score)))
	}
}

// follow moves to where a member is or belongs, if that is in the leaf of a finger and not before it.
func (z *SortedSet) follow(f *place, m Member) bool {
	if f.leaf == nil || f.off >= len(f.leaf.b) {
		return false
	}
	name, value, _ := f.leaf.view(f.off)
	if s := readScore(value); s > m.Score || s == m.Score && bytes.Compare(name, m.Name) > 0 {
		return false
	}
	off := f.leaf.findScore(f.off, m.Name, m.Score)
	if off == len(f.leaf.b) && !f.inLastLeaf() {
		return false
	}
	at := &z.scores.at
	at.path, at.leaf, at.off = append(at.path[:0], f.path...), f.leaf, off
	return true
}

// inLastLeaf reports whether no leaf follows that of the place.
func (at *place) inLastLeaf() bool {
	for _, s := range at.path {
		if _, _, next := s.page.bounds(s.off); next < len(s.page.b) {
			return false
		}
	}
	return true
}
