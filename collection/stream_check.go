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
	groups := s.Groups()
	elements, err := s.layout.check(groups)
	if err != nil {
		return err
	}
	for i, g := range groups {
		if i > 0 && bytes.Compare(groups[i-1].Name, g.Name) >= 0 {
			return fmt.Errorf("the group %.80q comes after a greater one", g.Name)
		}
		if err := g.check(); err != nil {
			return fmt.Errorf("group %.80q: %w", g.Name, err)
		}
	}
	elements += s.blocks.n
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
	consumers, owned := g.Consumers(), int64(0)
	for i, c := range consumers {
		if i > 0 && bytes.Compare(consumers[i-1].Name, c.Name) >= 0 {
			return fmt.Errorf("the consumer %.80q comes after a greater one", c.Name)
		}
		n := int64(0)
		for p := range g.Of(c, StreamID{}) {
			if same, _ := g.Find(p.ID); same != p {
				return fmt.Errorf("the entry %s is not pending for %.80q", p.ID.Append(nil), c.Name)
			}
			n++
		}
		if n != c.Pending {
			return fmt.Errorf("the consumer %.80q has %d pending entries, but counts %d", c.Name, n, c.Pending)
		}
		owned += n
	}
	if n := int64(len(consumers)); n != g.consumers || owned != g.pending {
		return fmt.Errorf("%d consumers have %d pending entries, but %d and %d are counted", n, owned, g.consumers, g.pending)
	}
	return nil
}

func (x *indexedGroups) check(groups []*Group) (elements int64, err error) {
	var consumers, pending int64
	for _, g := range groups {
		if g.number >= x.numbers {
			return 0, fmt.Errorf("the group %.80q has a number that is not in use", g.Name)
		}
		for _, c := range g.Consumers() {
			name, found := x.names.get(x.keyOf(c.number, nil))
			if !found || !bytes.Equal(name, c.Name) || c.number >= x.numbers || c.group != g {
				return 0, fmt.Errorf("the consumer %.80q has a wrong number", c.Name)
			}
		}
		consumers, pending = consumers+g.consumers, pending+g.pending
	}
	if x.consumers.n != consumers || x.names.n != consumers || x.pending.n != pending || x.owned.n != pending {
		return 0, errors.New("the numbers of consumers or pending entries differ from those that the groups count")
	}
	if len(x.s.list.peek(0)) > 0 {
		return 0, errors.New("the stream has groups in both layouts")
	}
	return 1, nil
}

func (*listedGroups) check(groups []*Group) (elements int64, err error) {
	for _, g := range groups {
		l := g.listed
		for _, c := range l.consumers {
			if l.numbered(c.number) != c {
				return 0, fmt.Errorf("the consumer %.80q has the number of another one", c.Name)
			}
		}
		for _, x := range []*pendingParts{&l.byID, &l.byConsumer} {
			if err := x.check(); err != nil {
				return 0, fmt.Errorf("group %.80q: %w", g.Name, err)
			}
			elements += x.n
		}
	}
	return 1 + elements, nil
}

// check checks the order and the number of the pending entries.
func (x *pendingParts) check() error {
	var previous spot
	n := int64(0)
	for i := range x.n {
		for _, p := range x.decode(x.at(i)) {
			if n > 0 && x.spot(&p).compare(previous) <= 0 {
				return errors.New("the pending entries are not in order")
			}
			previous, n = x.spot(&p), n+1
		}
	}
	if n != x.g.pending {
		return fmt.Errorf("%d entries are pending, but %d are counted", n, x.g.pending)
	}
	return nil
}
