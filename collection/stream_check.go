package collection

import (
	"bytes"
	"errors"
	"fmt"
)

// Check implements Value.
func (s *Stream) Check(used func(page uint64)) (err error) {
	defer recoverFormat(&err)
	s.Settle()
	if err := s.list.Check(used); err != nil {
		return err
	}
	if err := s.checkBlocks(); err != nil {
		return err
	}
	elements := 1 + s.blocks.n
	for i, g := range s.Groups() {
		if i > 0 && bytes.Compare(s.groups[i-1].Name, g.Name) >= 0 {
			return fmt.Errorf("the group %.80q comes after a greater one", g.Name)
		}
		if err := g.check(); err != nil {
			return fmt.Errorf("group %.80q: %w", g.Name, err)
		}
		elements += g.byID.n + g.byConsumer.n
	}
	if elements != s.list.Len() {
		return fmt.Errorf("the stream has %d parts, but %d are counted", s.list.Len(), elements)
	}
	return nil
}

// checkBlocks checks the order and number of the entries.
func (s *Stream) checkBlocks() error {
	var last, first StreamID
	var fields [][]byte
	length := int64(0)
	for i, encoded := range s.list.From(s.blocks.start()) {
		x := parseBlock(encoded)
		if i > s.blocks.start() && x.first.Compare(first) <= 0 {
			return fmt.Errorf("a block begins with %s, after one that begins with %s", x.first.Append(nil), first.Append(nil))
		}
		first = x.first
		n := int64(0)
		for d := (streamDecoder{x.entries}); len(d.rest) > 0; n++ {
			var id StreamID
			id, fields = x.next(&d, fields[:0])
			if id.Compare(last) <= 0 || id.Compare(first) < 0 || id.Compare(x.last) > 0 {
				return fmt.Errorf("the entry %s is out of order", id.Append(nil))
			}
			last = id
		}
		if n != x.live || n == 0 {
			return fmt.Errorf("a block has %d entries, but counts %d", n, x.live)
		}
		length += n
	}
	if length != s.length || last.Compare(s.Last) > 0 {
		return fmt.Errorf("there are %d entries up to %s, but %d up to %s are counted",
			length, last.Append(nil), s.length, s.Last.Append(nil))
	}
	return nil
}

// check checks the consumers and the pending entries of a group.
func (g *Group) check() error {
	g.byID.flush()
	g.byConsumer.flush()
	pending, numbers := map[*Consumer]int64{}, map[uint64]bool{}
	for i, c := range g.consumers {
		if i > 0 && bytes.Compare(g.consumers[i-1].Name, c.Name) >= 0 || numbers[c.number] {
			return fmt.Errorf("the consumer %.80q comes after a greater one", c.Name)
		}
		numbers[c.number] = true
	}
	all, err := g.byID.check()
	if err != nil {
		return err
	}
	for _, p := range all {
		pending[p.Consumer]++
	}
	owned, err := g.byConsumer.check()
	if err != nil {
		return err
	}
	for _, p := range owned {
		if of, found := g.Find(p.ID); !found || of.Consumer != p.Consumer {
			return fmt.Errorf("the entry %s is not pending for %.80q", p.ID.Append(nil), p.Consumer.Name)
		}
	}
	if len(owned) != len(all) {
		return fmt.Errorf("%d entries are pending, but %d belong to consumers", len(all), len(owned))
	}
	for _, c := range g.consumers {
		if pending[c] != c.Pending {
			return fmt.Errorf("the consumer %.80q has %d pending entries, but counts %d", c.Name, pending[c], c.Pending)
		}
	}
	return nil
}

// check checks the order of pending entries, and returns them.
func (x *pendingParts) check() (all []Pending, err error) {
	for i := range x.n {
		for _, p := range x.decode(x.at(i)) {
			if n := len(all); n > 0 && x.spot(&p).compare(x.spot(&all[n-1])) <= 0 {
				return nil, errors.New("the pending entries are not in order")
			}
			all = append(all, p)
		}
	}
	return all, nil
}
