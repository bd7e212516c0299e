package sim

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// tags are the slots of a run with groups. The first is slot 0. The last has only the register, and is flushed.
var tags = []string{"{06S}", "{a}", "{b}", "{c}", "{d}"}

// The other slots have a key of each of these names.
const (
	journal  = "journal"  // a list that only grows
	account  = "account"  // the sum of all is 0
	queue    = "queue"    // a list; each job is in one of them
	box      = "box"      // a list with pages, which is in one slot at a time
	register = "register" // is also set plainly, and evicted
	lease    = "lease"    // expires
	signal   = "signal"   // is watched, and usually missing
)

var (
	flushed               = tags[len(tags)-1] + register
	groupKeys, groupSlots = keysOfGroups()
)

func keysOfGroups() (keys []string, slots []uint16) {
	for _, tag := range tags {
		slots = append(slots, keyOf(tag).Slot)
	}
	for _, name := range []string{journal, account, queue, box, register, lease, signal} {
		keys = append(keys, everywhere(name)...)
	}
	return append(keys, flushed), slots
}

// everywhere returns the keys with a name.
func everywhere(name string) (keys []string) {
	for _, tag := range tags[:len(tags)-1] {
		keys = append(keys, tag+name)
	}
	return keys
}

// some returns n random keys with a name.
func (g *groups) some(n int, name string) []string {
	keys := everywhere(name)
	g.w.chance.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	return keys[:n:n]
}

// An element of a list is a number, a dot and the run that has put it there. Spaces make it so long that lists need pages.
func (r *run) element(n int64) []byte {
	return fmt.Appendf(nil, "%-*s", elementSize, fmt.Sprint(n, ".", r.number))
}

func labelOf(element []byte) string { return string(bytes.TrimRight(element, " ")) }

func numberOf(text string) int64 {
	text, _, _ = strings.Cut(text, ".")
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// push appends an element with its own index to a list.
func (r *run) push(key string) {
	r.edit(key, func(l *collection.List) { l.Insert(l.Len(), r.element(l.Len())) })
}

// numbers returns those of the elements of some lists.
func (r *run) numbers(keys ...string) (all []int64) {
	for _, key := range keys {
		r.edit(key, func(l *collection.List) {
			for i := range l.Len() {
				all = append(all, numberOf(labelOf(l.At(i))))
			}
		})
	}
	return all
}

// wantCounted notes if some numbers are not 0, 1 and so on, or fewer than least.
func (r *run) wantCounted(what string, numbers []int64, least int) {
	for i, n := range numbers {
		least = max(least, i+1)
		if n != int64(i) {
			least = -1
			break
		}
	}
	if least != len(numbers) {
		r.wrong = fmt.Sprintf("an element is lost or doubled: %s has %v", what, numbers)
	}
}

// startElements is the number of jobs, and that of the box's elements at first.
const startElements = 48

func (g *groups) setUp() *transaction {
	keys := []string{tags[1] + queue, tags[2] + box}
	return &transaction{name: "set up", keys: keys, program: func(r *run) {
		for range startElements {
			r.push(keys[0])
			r.push(keys[1])
		}
	}}
}

// think lets a client begin something after a pause. Clients often begin together, so that groups have several commands.
func (g *groups) think() {
	const together = 10 * time.Millisecond
	w := g.w
	pause := w.between(time.Millisecond, g.o.Think)
	if w.one(2) {
		pause += together - (w.now+pause)%together
	}
	w.after(pause, func() {
		switch {
		case w.now >= g.until:
		case w.one(12):
			g.watchAndExec()
		default:
			g.inTurn(g.draw())
		}
	})
}

// The names of transactions that the checks know.
const (
	watch   = "watch"
	exec    = "exec"
	flush   = "flush"
	killed  = "killed script"
	tooMuch = "oversized script"
	moveJob = "move"
	balance = "sum"
	moveBox = "rename"
)

// mixture has what clients do, and how often.
var mixture = []struct {
	weight int
	draw   func(*groups) *transaction
}{
	{10, (*groups).appends}, {8, (*groups).transfer}, {6, (*groups).move}, {2, (*groups).rename}, {6, (*groups).readAll},
	{6, (*groups).copyValue}, {4, (*groups).leases}, {12, (*groups).inOneSlot}, {8, (*groups).onRegister},
	{2, (*groups).evict}, {1, (*groups).flush}, {2, (*groups).badScript},
}

// draw returns a random transaction. One in five declares only its first key.
func (g *groups) draw() *transaction {
	total := 0
	for _, m := range mixture {
		total += m.weight
	}
	i := 0
	for at := g.w.chance.IntN(total); at >= mixture[i].weight; i++ {
		at -= mixture[i].weight
	}
	x := mixture[i].draw(g)
	if g.w.one(5) && !x.huge {
		x.keys = x.keys[:1]
	}
	return x
}

func (g *groups) appends() *transaction {
	keys := g.some(2+g.w.chance.IntN(2), journal)
	return &transaction{name: "append", keys: keys, program: func(r *run) {
		for _, key := range keys {
			r.push(key)
		}
	}}
}

func (g *groups) transfer() *transaction {
	keys, amount := g.some(2, account), g.w.chance.Int64N(100)
	return &transaction{name: "transfer", keys: keys, program: func(r *run) {
		r.set(keys[0], fmt.Sprint(numberOf(r.get(keys[0]))-amount, "."), 0)
		r.set(keys[1], fmt.Sprint(numberOf(r.get(keys[1]))+amount, "."), 0)
	}}
}

// move is LMOVE.
func (g *groups) move() *transaction {
	keys := g.some(2, queue)
	return &transaction{name: moveJob, keys: keys, program: func(r *run) {
		if r.get(keys[0]) == "" {
			return
		}
		var job int64
		r.edit(keys[0], func(l *collection.List) {
			job = numberOf(labelOf(l.At(0)))
			l.Delete(0, 1)
		})
		r.edit(keys[1], func(l *collection.List) { l.Insert(l.Len(), r.element(job)) })
	}}
}

// rename looks for the box, takes it to another slot, and appends to it.
func (g *groups) rename() *transaction {
	keys := g.some(len(tags)-1, box)
	return &transaction{name: moveBox, keys: keys[:2], program: func(r *run) {
		if i := slices.IndexFunc(keys[1:], func(key string) bool { return r.get(key) != "" }); i >= 0 {
			r.rename(keys[1+i], keys[0])
			r.push(keys[0])
		}
	}}
}

// readAll reads the keys with one name.
func (g *groups) readAll() *transaction {
	name := []string{account, account, queue, journal, register, box}[g.w.chance.IntN(6)]
	keys := g.some(len(tags)-1, name)
	x := &transaction{name: "read", keys: keys, reads: true, program: func(r *run) { r.read(keys, name == queue) }}
	if name == account {
		x.name = balance
	}
	return x
}

// readEverything is the last transaction of a run.
func (g *groups) readEverything() *transaction {
	return &transaction{name: balance, keys: groupKeys, reads: true, program: func(r *run) {
		r.read(groupKeys, true)
		r.wantCounted("the box", r.numbers(everywhere(box)...), startElements)
		for _, key := range everywhere(journal) {
			r.wantCounted(key, r.numbers(key), 0)
		}
	}}
}

// read reads keys, among which are all accounts or none. If jobs is set, it also reads the elements of all queues.
func (r *run) read(keys []string, jobs bool) {
	var sum int64
	for _, key := range keys {
		if value := r.get(key); strings.HasSuffix(key, account) {
			sum += numberOf(value)
		}
	}
	if sum != 0 {
		r.wrong = fmt.Sprint("the sum of the accounts is ", sum)
	}
	if jobs {
		r.wantCounted("the queues", slices.Sorted(slices.Values(r.numbers(everywhere(queue)...))), startElements)
	}
}

// registers returns two random registers.
func (g *groups) registers() []string {
	keys := g.some(2, register)
	if g.w.one(3) {
		keys[g.w.chance.IntN(2)] = flushed
	}
	return keys
}

// copyValue reads or deletes one register, and writes another. So a group often has slots that it only reads.
func (g *groups) copyValue() *transaction {
	keys, deletes := g.registers(), g.w.one(4)
	return &transaction{name: "copy", keys: keys, program: func(r *run) {
		r.get(keys[0])
		if deletes {
			r.del(keys[0])
		}
		r.set(keys[1], "", 0)
	}}
}

// leases takes one lease if that is free, and looks at another.
func (g *groups) leases() *transaction {
	keys, ttl := g.some(2, lease), g.w.between(5*time.Millisecond, 300*time.Millisecond)
	return &transaction{name: "lease", keys: keys, program: func(r *run) {
		if r.get(keys[0]) == "" {
			r.set(keys[0], "", ttl)
		}
		r.get(keys[1])
	}}
}

// inOneSlot is an exact command on one key.
func (g *groups) inOneSlot() *transaction {
	if g.w.one(2) {
		keys := g.some(1, journal)
		return &transaction{name: "append", keys: keys, program: func(r *run) { r.push(keys[0]) }}
	}
	return reading(g.some(1, []string{journal, journal, account, queue, lease}[g.w.chance.IntN(5)])[0])
}

func reading(keys ...string) *transaction {
	return &transaction{name: "read", keys: keys, reads: true, program: func(r *run) {
		for _, key := range keys {
			r.get(key)
		}
	}}
}

// onRegister is a GET, a SET or a GETSET. With sloppy quorums, only exact commands have an order.
func (g *groups) onRegister() *transaction {
	key := g.registers()[0]
	switch n := g.w.chance.IntN(5); {
	case n < 2:
		x := reading(key)
		x.plain = !g.o.Sloppy
		return x
	case n < 4 && !g.o.Sloppy:
		return g.plainSet(key)
	}
	return &transaction{name: "swap", keys: []string{key}, program: func(r *run) { r.set(key, "", 0) }}
}

func (g *groups) plainSet(key string) *transaction {
	value := fmt.Sprint("s", g.w.order)
	g.w.order++
	return &transaction{
		name: "set", keys: []string{key}, plain: true, blind: []use{{key: key, writes: true, value: value}}, sure: true,
		program: func(r *run) { r.t.Set(0, []byte(value), 0) },
	}
}

func (g *groups) evict() *transaction {
	keys := g.some(1, register)
	x := &transaction{name: "evict", keys: keys, blind: []use{{key: keys[0], writes: true}}, sure: true}
	x.send = func(p *process, done func(error)) {
		p.replication.Coordinator().Evict([]engine.Key{keyOf(keys[0])}, func(_ int, err error) { done(err) })
	}
	return x
}

// flush is what FLUSHDB does for one slot. It cannot wait for a simulated disk.
func (g *groups) flush() *transaction {
	if g.o.Fsync == always {
		return g.evict()
	}
	x := &transaction{name: flush, keys: []string{flushed}, plain: true, blind: []use{{key: flushed, writes: true}}}
	x.send = func(p *process, done func(error)) {
		var slots replica.SlotSet
		slots.Add(keyOf(flushed).Slot)
		p.flushes++
		p.tasks.Go(func() {
			_, err := p.replication.Coordinator().Clear(&slots)
			p.flushes--
			done(err)
		})
	}
	return x
}

// oversized does not fit into a group.
var oversized = make([]byte, exact.MaxChanges)

// badScript is a script that writes, and then is killed or exceeds the limit. Some are slow before.
func (g *groups) badScript() *transaction {
	keys := append(g.some(2, journal), g.some(1, register)...)
	if g.w.one(8) {
		return &transaction{name: tooMuch, keys: keys, huge: true, program: func(r *run) {
			r.push(keys[0])
			r.t.Set(2, oversized, 0)
		}}
	}
	var takes time.Duration
	if g.w.one(8) {
		takes = g.w.between(200*time.Millisecond, 400*time.Millisecond)
	}
	return &transaction{name: killed, keys: keys, program: func(r *run) {
		r.push(keys[0])
		r.push(keys[1])
		r.pause(takes)
		r.abandon()
	}}
}

// pause makes a run in a group take some time.
func (r *run) pause(d time.Duration) {
	if d > 0 {
		_ = task.Pause(context.Background(), r.at.tasks, d)
	}
}

// watchAndExec watches a key, and appends in another slot unless the key has changed. The client itself often creates and
// deletes the key in between.
func (g *groups) watchAndExec() {
	keys := g.some(2, signal)
	key, list := keys[0], strings.Replace(keys[1], signal, journal, 1)
	if g.w.one(4) {
		key = strings.Replace(key, signal, account, 1)
	}
	first, last := g.watching(key, list)
	create := &transaction{name: "create", keys: keys, program: func(r *run) { r.set(keys[0], "", 0) }}
	remove := &transaction{name: "delete", keys: keys[:1+g.w.chance.IntN(2)], program: func(r *run) { r.del(keys[0]) }}
	both := &transaction{name: "create and delete", keys: keys, program: func(r *run) {
		create.program(r)
		remove.program(r)
	}}
	between := [][]*transaction{nil, {both}, {create, remove}}[g.w.chance.IntN(3)]
	g.inTurn(slices.Concat([]*transaction{first}, between, []*transaction{last})...)
}

// watching returns a WATCH of a key, and an EXEC that appends to a list.
func (g *groups) watching(key, list string) (first, last *transaction) {
	g.watches++
	bit := uint64(1) << (g.watches % 64)
	first = &transaction{name: watch, keys: []string{key}, reads: true, program: func(r *run) {
		i, u := r.open(key)
		u.watches, r.versions = bit, []uint64{r.t.Version(i)}
	}}
	return first, &transaction{name: exec, follows: first, keys: []string{list, key}, program: func(r *run) {
		i, u := r.open(key)
		r.refused = r.t.Version(i) != first.result.versions[0]
		if !r.refused {
			u.watched = bit
			r.push(list)
		}
	}}
}

// inTurn lets a client send transactions as long as they succeed.
func (g *groups) inTurn(all ...*transaction) {
	g.begin(all[0], func() {
		switch {
		case all[0].err != nil:
			g.w.after(groupPatience/2, g.think)
		case all[0].end != ok || len(all) == 1:
			g.think()
		default:
			g.w.after(0, func() { g.inTurn(all[1:]...) })
		}
	})
}
