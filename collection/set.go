package collection

import "iter"

// Set is a set of members. Those of a small one are in the order of their insertion, or ascending if
// all of them are integers.
type Set struct {
	common
	members tree
}

// OpenSet opens the set with a body. nil is the body of an empty one.
func OpenSet(body []byte) (*Set, error) {
	s := new(Set)
	return s, s.Reset(body)
}

// Reset is Hash.Reset for sets.
func (s *Set) Reset(body []byte) error {
	if s.trees == nil {
		s.trees = []*tree{&s.members}
		s.members.order, s.members.flags = byHash, integers
	}
	s.Limit(512, 0)
	return s.open(body)
}

// Encoding returns what OBJECT ENCODING returns. A set of integers has no limit for their size.
func (s *Set) Encoding() string { return s.encoding("intset", "hashtable") }

// Expect is Hash.Expect for members.
func (s *Set) Expect(members [][]byte) { s.members.expect(members) }

// Has reports whether a member is in the set.
func (s *Set) Has(member []byte) bool { return s.members.find(member) }

// Add adds a member, and reports whether it is new.
func (s *Set) Add(member []byte) bool {
	if s.members.find(member) {
		return false
	}
	s.members.insert(member, nil)
	_, integer := parseInteger(member)
	s.converted = s.converted || !integer || s.Len() > s.maxItems
	return true
}

// Remove removes a member, and reports whether it was there.
func (s *Set) Remove(member []byte) bool {
	found := s.members.find(member)
	if found {
		s.members.remove(1)
	}
	return found
}

// All returns all members. The set must not change meanwhile.
func (s *Set) All() iter.Seq[[]byte] {
	return func(yield func(member []byte) bool) {
		s.members.walk(0, func(member, _ []byte) bool { return yield(member) })
	}
}

// Random returns a random member of a set that is not empty. All are about equally probable.
func (s *Set) Random() []byte {
	s.members.random()
	member, _, _ := s.members.at.leaf.item(s.members.at.off)
	return member
}

// Pop removes a random member of a set that is not empty. First it calls f with the member, which f must not
// keep.
func (s *Set) Pop(f func(member []byte)) {
	s.members.random()
	member, _, _ := s.members.at.leaf.view(s.members.at.off)
	f(member)
	s.members.remove(1)
}

// Scan is Hash.Scan for members.
func (s *Set) Scan(cursor uint64, count int64, f func(member []byte)) (next uint64) {
	return s.members.scan(cursor, count, func(member, _ []byte) { f(member) })
}
