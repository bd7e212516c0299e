package command

import (
	"cmp"
	"iter"
	"slices"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/record"
)

// queue has the clients at a place. The lock of waits guards it and its waiters.
type queue struct {
	at       place
	n        int             // number of clients
	others   line            // the clients that are no consumers of a group
	groups   map[string]line // the consumers, by Wish.Source; no line is empty
	watchers []waitingNode

	// idle is the number of commands that found nothing in the last poll. It is 0 if the next poll must not skip the
	// place. skipped counts the polls since then.
	idle, skipped int
}

// line has clients in the order in which they came.
type line struct{ first, last *waiter }

// waiter is a client in a queue.
type waiter struct {
	*waiting
	datatype.Wish
	q              *queue
	previous, next *waiter // in its line
}

func (q *queue) lineOf(source string) line {
	if source == "" {
		return q.others
	}
	return q.groups[source]
}

func (q *queue) setLine(source string, l line) {
	switch {
	case source == "":
		q.others = l
	case l.first == nil:
		delete(q.groups, source)
	case q.groups == nil:
		q.groups = map[string]line{source: l}
	default:
		q.groups[source] = l
	}
}

// add adds a client at the end of its line.
func (q *queue) add(x *waiter) {
	l := q.lineOf(x.Source)
	if l.last == nil {
		l.first = x
	} else {
		l.last.next = x
	}
	x.previous, l.last = l.last, x
	q.setLine(x.Source, l)
	q.n++
}

func (q *queue) remove(x *waiter) {
	l := q.lineOf(x.Source)
	if x.previous == nil {
		l.first = x.next
	} else {
		x.previous.next = x.next
	}
	if x.next == nil {
		l.last = x.previous
	} else {
		x.next.previous = x.previous
	}
	x.previous, x.next = nil, nil
	q.setLine(x.Source, l)
	q.n--
}

// all returns the clients in no particular order.
func (q *queue) all() iter.Seq[*waiter] {
	return func(yield func(*waiter) bool) {
		each := func(x *waiter) bool {
			for x != nil && yield(x) {
				x = x.next
			}
			return x == nil
		}
		if !each(q.others.first) {
			return
		}
		for _, l := range q.groups {
			if !each(l.first) {
				return
			}
		}
	}
}

// candidates appends the clients with which a visit begins. Commands that wait for a list, a sorted set or a group take
// elements. If the first one finds none, the others do not either, so only the first one is a candidate. The other readers
// of a stream differ in what they want: see datatype.Wish.
func (q *queue) candidates(all []*waiter) []*waiter {
	for x := q.others.first; x != nil; x = x.next {
		all = append(all, x)
		if q.at.kind != record.Stream {
			return all
		}
	}
	for _, l := range q.groups {
		all = append(all, l.first)
	}
	slices.SortFunc(all, func(a, b *waiter) int { return cmp.Or(a.After.Compare(b.After), cmp.Compare(a.turn, b.turn)) })
	return all
}

// behind returns the next consumer of the group of x, or nil. x need not be in the queue any more.
func (q *queue) behind(x *waiter) *waiter {
	next := q.groups[x.Source].first
	for next != nil && next.turn <= x.turn {
		next = next.next
	}
	return next
}
