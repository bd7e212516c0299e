package integration

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"
)

// fate is what a client knows about the effect of a transaction.
type fate int

const (
	fateDone    fate = iota
	fateRefused      // it has no effect
	fateUnknown      // it takes effect at most once, at any time after it was sent
)

// listStep appends an element to a list, or reads the list.
type listStep struct {
	key     string
	element string   // that it appends, which no other step does; "": it reads
	length  int      // the reply to an append
	read    []string // the reply to a read
}

// listTxn is steps that take effect at one moment: a single command, an EXEC or a script. Its steps have replies only if
// it is done.
type listTxn struct {
	steps          []listStep
	fate           fate
	sent, received time.Duration
	follows        *listTxn // the last one before it in its pipeline that is done, or nil
}

func (x *listTxn) String() string {
	var steps []string
	for _, s := range x.steps {
		if s.element == "" {
			steps = append(steps, fmt.Sprintf("read %s: %d elements", s.key, len(s.read)))
		} else {
			steps = append(steps, fmt.Sprintf("append %s to %s: %d", s.element, s.key, s.length))
		}
	}
	return fmt.Sprintf("[%s; %s, from %v to %v]", strings.Join(steps, ", "),
		[]string{"done", "refused", "unknown"}[x.fate], x.sent, x.received)
}

// checkAppends returns an error unless a history is strictly serializable: there is one order of the transactions that
// explains all replies and the final lists, and that keeps the order of time and of each pipeline.
//
// It needs no search. Lists only grow, so each final list shows the order of its appends, and the length of a read
// shows between which of them the read came. An order exists if these constraints have no cycle.
func checkAppends(history []*listTxn, final map[string][]string) error {
	o := &appendOrder{final: final, places: map[listElement]int{}, writers: map[listElement]*listTxn{},
		later: map[*listTxn][]constraint{}}
	if err := o.index(history); err != nil {
		return err
	}
	var effective []*listTxn
	for _, x := range history {
		took, err := o.tookEffect(x)
		if err == nil && took {
			effective = append(effective, x)
			err = o.addSteps(x)
		}
		if err != nil {
			return fmt.Errorf("%w: %v", err, x)
		}
	}
	o.addTime(effective)
	if x := o.onCycle(effective); x != nil {
		return fmt.Errorf("no order explains the replies:\n%s", o.shortestCycle(x))
	}
	return nil
}

type listElement struct{ key, element string }

// constraint says that a transaction must come after another one.
type constraint struct {
	txn *listTxn
	why string
}

// appendOrder is the constraints on the order of a history. A transaction without steps stands for a moment.
type appendOrder struct {
	final   map[string][]string
	places  map[listElement]int // in the final list
	writers map[listElement]*listTxn
	later   map[*listTxn][]constraint
}

// index finds the place and the writer of each element of the final lists.
func (o *appendOrder) index(history []*listTxn) error {
	for _, x := range history {
		for _, s := range x.steps {
			if s.element != "" {
				o.writers[listElement{s.key, s.element}] = x
			}
		}
	}
	for key, list := range o.final {
		for i, element := range list {
			e := listElement{key, element}
			if _, twice := o.places[e]; twice {
				return fmt.Errorf("%s is in %s twice: %v", element, key, o.writers[e])
			}
			if o.writers[e] == nil {
				return fmt.Errorf("no client has appended %s to %s", element, key)
			}
			o.places[e] = i
		}
	}
	return nil
}

// tookEffect reports whether a transaction belongs into the order. The final lists have all its elements or none.
func (o *appendOrder) tookEffect(x *listTxn) (bool, error) {
	found, missing := 0, 0
	for _, s := range x.steps {
		if _, ok := o.places[listElement{s.key, s.element}]; ok {
			found++
		} else if s.element != "" {
			missing++
		}
	}
	switch {
	case x.fate == fateDone && missing > 0:
		return false, fmt.Errorf("%d answered appends are lost", missing)
	case x.fate == fateRefused && found > 0:
		return false, fmt.Errorf("%d refused appends have taken effect", found)
	case found > 0 && missing > 0:
		return false, fmt.Errorf("only %d of %d appends have taken effect", found, found+missing)
	}
	return x.fate == fateDone || found > 0, nil
}

// addSteps checks the replies of a transaction, and adds the constraints that follow from them and from its pipeline.
func (o *appendOrder) addSteps(x *listTxn) error {
	lengths := map[string]int{} // after its previous step on each list
	for _, s := range x.steps {
		list := o.final[s.key]
		before, after := len(s.read), len(s.read)
		switch {
		case s.element != "":
			before = o.places[listElement{s.key, s.element}]
			after = before + 1
			if x.fate == fateDone && s.length != after {
				return fmt.Errorf("%s is element %d of %s", s.element, after, s.key)
			}
		case x.fate != fateDone:
			continue
		case len(list) < after || !slices.Equal(list[:after], s.read):
			return fmt.Errorf("a read of %s returned %q, which is no beginning of %q", s.key, s.read, list)
		}
		if previous, ok := lengths[s.key]; ok && previous != before {
			return fmt.Errorf("%s has changed inside the transaction", s.key)
		}
		lengths[s.key] = after
		if before > 0 {
			o.add(o.writers[listElement{s.key, list[before-1]}], x, "whose append to "+s.key+" was seen by")
		}
		if after < len(list) {
			o.add(x, o.writers[listElement{s.key, list[after]}], "which did not see the append to "+s.key+" of")
		}
	}
	if x.follows != nil {
		o.add(x.follows, x, "which precedes in its pipeline")
	}
	return nil
}

func (o *appendOrder) add(first, second *listTxn, why string) {
	if first != second {
		o.later[first] = append(o.later[first], constraint{second, why})
	}
}

// addTime puts each transaction after all that were done when it was sent. A chain of moments, one for each reply, keeps
// the number of constraints linear.
func (o *appendOrder) addTime(all []*listTxn) {
	var moments []*listTxn
	for _, x := range all {
		if x.fate == fateDone {
			moments = append(moments, &listTxn{received: x.received})
			o.add(x, moments[len(moments)-1], "which had ended before the start of")
		}
	}
	slices.SortFunc(moments, func(a, b *listTxn) int { return cmp.Compare(a.received, b.received) })
	for i := 1; i < len(moments); i++ {
		o.add(moments[i-1], moments[i], "")
	}
	for _, x := range all {
		if n := sort.Search(len(moments), func(i int) bool { return moments[i].received >= x.sent }); n > 0 {
			o.add(moments[n-1], x, "")
		}
	}
}

// onCycle returns a transaction that must come after itself, or nil.
func (o *appendOrder) onCycle(all []*listTxn) *listTxn {
	open := map[*listTxn]bool{} // true during the visit, false after it
	var visit func(x *listTxn) *listTxn
	visit = func(x *listTxn) *listTxn {
		if isOpen, seen := open[x]; isOpen {
			return x
		} else if seen {
			return nil
		}
		open[x] = true
		for _, c := range o.later[x] {
			if found := visit(c.txn); found != nil {
				return found
			}
		}
		open[x] = false
		return nil
	}
	for _, x := range all {
		if found := visit(x); found != nil {
			return found
		}
	}
	return nil
}

// shortestCycle describes the shortest chain of constraints from a transaction back to itself.
func (o *appendOrder) shortestCycle(start *listTxn) string {
	earlier := map[*listTxn]constraint{}
	for queue := []*listTxn{start}; earlier[start].txn == nil; queue = queue[1:] {
		for _, c := range o.later[queue[0]] {
			if earlier[c.txn].txn == nil {
				earlier[c.txn] = constraint{queue[0], c.why}
				queue = append(queue, c.txn)
			}
		}
	}
	text := "the first one"
	for c := earlier[start]; ; c = earlier[c.txn] {
		if c.txn.steps != nil {
			text = fmt.Sprintf("%v, %s\n%s", c.txn, c.why, text)
		}
		if c.txn == start {
			return text
		}
	}
}
