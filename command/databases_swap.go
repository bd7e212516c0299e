package command

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// With forward all, SWAPDB is a command on several slots that moves every key of two databases. It lists the keys, locks
// them, and lists again, until it finds no others. docs/internals/groups.md says why that is atomic.

const (
	maxSwapped = 1 << 15         // keys of both databases together
	swapStep   = 4096            // names whose keys are locked at once
	swapRounds = 16              // listings
	swapHold   = 2 * time.Second // longest time for which a member holds its clients' commands
)

var (
	errSwapKeys = &coordinator.Error{
		Text: fmt.Sprintf("ERR SWAPDB in a cluster can move %d keys, and these databases have more; nothing was applied", maxSwapped)}
	errSwapBytes = &coordinator.Error{
		Text: "ERR SWAPDB in a cluster can move 16 MB, and these databases are too large; nothing was applied"}
	errSwapRounds = &coordinator.Error{Text: "TRYAGAIN keys were created each time that SWAPDB had listed them; nothing was applied"}
)

// swapRow returns the row that replaces that of SWAPDB with forward all.
func swapRow(r row) *row {
	r.keys = func(_ [][]byte, pos []int) ([]int, bool) { return pos, true }
	r.anchors, r.run, r.withAll = swapAnchors, cmdSwapInCluster, nil
	return &r
}

// swapAnchors returns a key of each database, or none if there is nothing to swap.
func swapAnchors(args [][]byte, n numbering) []engine.Key {
	a, knowsA := n.named(args[1])
	b, knowsB := n.named(args[2])
	if !knowsA || !knowsB || a == b {
		return nil
	}
	return []engine.Key{replica.KeyIn(a, nil), replica.KeyIn(b, nil)}
}

func cmdSwapInCluster(c *call) {
	a, b := c.swapArgs()
	if c.Failed || a == b {
		c.OK()
		return
	}
	if !c.Txn.Span() {
		return
	}
	x := &swap{srv: c.srv, txn: c.Txn, databases: [2]uint8{a, b}, known: map[string]bool{}}
	err := x.lockAll()
	switch {
	case c.Txn.Again():
	case err != nil:
		c.Fail(storeError(err))
	default:
		x.exchange()
		c.W.OK()
	}
}

// swap is one run of SWAPDB at the sequencer. Its methods return early, and without an error, if Txn.Again is true.
type swap struct {
	srv       *Server
	txn       *replica.Txn
	databases [2]uint8

	known    map[string]bool // the names in pairs
	pairs    [][2]int        // the indexes in txn of the keys with one name
	finished replica.SlotSet // the slots that were locked because of an intent
	bytes    int             // of the names and records of the keys that exist
}

// lockAll adds all keys of the databases to the transaction.
func (x *swap) lockAll() error {
	holds := replica.ByName(x.databases[0]) || replica.ByName(x.databases[1]) // otherwise two locks keep new keys out
	names := []string{""}                                                     // its keys lock a database that has one slot
	for k := range x.txn.Drafted() {
		if slices.Contains(x.databases[:], k.Space) {
			names = append(names, string(k.Name))
		}
	}
	err := x.lock(names)
	for round := 0; err == nil && !x.txn.Again(); round++ {
		if round == swapRounds {
			return errSwapRounds
		}
		began, unfinished := time.Now(), []uint16(nil)
		if holds && round > 0 { // the first round, which locks nearly all keys, may take long
			unfinished = x.askHold(true)
		}
		if holds && round == 1 {
			defer x.askHold(false)
		}
		names, err = x.list()
		if err == nil && (!holds || round > 0 && len(names)+len(unfinished) == 0 && time.Since(began) < swapHold) {
			return x.lock(names)
		}
		if err == nil && x.txn.Lock(unfinished) {
			err = x.lock(names)
		}
	}
	return err
}

// askHold tells the members to hold the commands of their clients, or to go on. It returns the slots in which it has not
// met an intent before. Listings lack the keys in there.
func (x *swap) askHold(hold bool) (unfinished []uint16) {
	in := newMessage()
	in.put(bit(hold))
	for _, a := range x.srv.askAll(x.srv.changes.ctx, x.srv.topology.Load(), askHold, in) {
		for _, slot := range a.slots() {
			if !x.finished.Has(slot) {
				x.finished.Add(slot)
				unfinished = append(unfinished, slot)
			}
		}
	}
	return unfinished
}

// answerHold answers askHold with the slots that have intents.
func (s *Server) answerHold(_ context.Context, in, out *message) error {
	hold := in.flag()
	switch {
	case in.end() != nil:
		return errMessage
	case hold:
		s.swapping.begin(pauseAll, swapHold)
		out.putSlots(s.store.SlotsWithIntents())
	default:
		s.swapping.end()
		out.putSlots(nil)
	}
	return nil
}

// list returns the names that one of the databases has, and that are not known yet.
func (x *swap) list() ([]string, error) {
	found, listed := map[string]bool{}, 0
	for _, d := range x.databases {
		_, err := x.srv.scanCluster(keyFilter{database: d, kind: anyKind}, 0, math.MaxInt64, func(names [][]byte) bool {
			for _, name := range names {
				if !x.known[string(name)] {
					found[string(name)] = true
				}
			}
			listed += len(names)
			return listed <= maxSwapped
		})
		if err != nil {
			return nil, err
		}
		if listed > maxSwapped {
			return nil, errSwapKeys
		}
	}
	return slices.Collect(maps.Keys(found)), nil
}

// lock adds the keys with some names to the transaction.
func (x *swap) lock(names []string) error {
	var keys []engine.Key
	for _, name := range names {
		if !x.known[name] {
			x.known[name] = true
			keys = append(keys, replica.KeyIn(x.databases[0], []byte(name)), replica.KeyIn(x.databases[1], []byte(name)))
		}
	}
	for some := range slices.Chunk(keys, 2*swapStep) {
		x.txn.Expect(slices.Values(some))
		for pair := range slices.Chunk(some, 2) {
			if err := x.addPair(pair); err != nil || x.txn.Again() {
				return err
			}
		}
	}
	return nil
}

// addPair adds the two keys with one name.
func (x *swap) addPair(keys []engine.Key) error {
	var pair [2]int
	for side, k := range keys {
		i, ok := x.txn.More(k)
		if !ok {
			return nil
		}
		if x.txn.Corrupt(i) {
			return &coordinator.Error{Text: fmt.Sprintf("ERR the value of key %.80q is damaged; nothing was applied", k.Name)}
		}
		pair[side] = i
		x.bytes += bit(x.txn.Exists(i)) * (len(k.Name) + x.txn.RecordSize(i))
	}
	x.pairs = append(x.pairs, pair)
	if x.bytes > coordinator.MaxBytes {
		return errSwapBytes
	}
	return nil
}

// exchange moves the keys. It marks those for which clients may wait.
func (x *swap) exchange() {
	t := x.txn
	for _, pair := range x.pairs {
		if t.Type(pair[0]) != record.String || t.Type(pair[1]) != record.String {
			t.Mark(pair[0])
			t.Mark(pair[1])
		}
		t.Exchange(pair[0], pair[1])
	}
}
