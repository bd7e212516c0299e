package command

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// With forward all, SWAPDB and a flush in a script change every key of some databases within a group. They list the keys,
// lock them, and list again, until they find no others. docs/internals/groups.md says why that is atomic.

const (
	maxListed  = 1 << 15         // keys of all databases together
	lockStep   = 8192            // keys that are locked at once
	lockRounds = 16              // listings
	holdTime   = 2 * time.Second // longest time for which a member holds its clients' commands
)

var errLockRounds = &coordinator.Error{Text: "TRYAGAIN keys were created each time that the command had listed them; nothing was applied"}

// keyLocker adds all keys of some databases to a transaction at the sequencer. Its methods return early, and without
// an error, if Txn.Again is true.
type keyLocker struct {
	srv       *Server
	txn       *replica.Txn
	databases []uint8
	paired    bool              // a name is locked in all databases, if one of them has it
	tooMany   error             // for more than maxListed keys
	check     func(i int) error // is called with each key that is added; may be nil

	known    map[watchedKey]bool // the keys that lock has got
	locked   []int               // their indexes in txn; if paired, those of one name follow each other
	finished replica.SlotSet     // the slots that were locked because of an intent
}

// lockAll adds all keys of the databases to the transaction.
func (x *keyLocker) lockAll() error {
	holds := slices.ContainsFunc(x.databases, replica.ByName) // otherwise their locks keep new keys out
	var keys []watchedKey
	for _, d := range x.databases {
		keys = append(keys, watchedKey{d, ""}) // it locks a database that has one slot
	}
	for k := range x.txn.Drafted() {
		if slices.Contains(x.databases, k.Space) {
			keys = append(keys, watchedKey{k.Space, string(k.Name)})
		}
	}
	x.known = map[watchedKey]bool{}
	err := x.lock(keys)
	for round := 0; err == nil && !x.txn.Again(); round++ {
		if round == lockRounds {
			return errLockRounds
		}
		began, unfinished := time.Now(), []uint16(nil)
		if holds && round > 0 { // the first round, which locks nearly all keys, may take long
			unfinished = x.askHold(true)
		}
		if holds && round == 1 {
			defer x.askHold(false)
		}
		keys, err = x.list(round > 0)
		if err == nil && (!holds || round > 0 && len(keys)+len(unfinished) == 0 && time.Since(began) < holdTime) {
			return x.lock(keys)
		}
		if err == nil && x.txn.Lock(unfinished) {
			err = x.lock(keys)
		}
	}
	return err
}

// askHold tells the members to hold the commands of their clients, or to go on. It returns the slots in which it has not
// met an intent before. Listings lack the keys in there.
func (x *keyLocker) askHold(hold bool) (unfinished []uint16) {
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
		s.swapping.begin(pauseAll, holdTime)
		out.putSlots(s.store.SlotsWithIntents())
	default:
		s.swapping.end()
		out.putSlots(nil)
	}
	return nil
}

// list returns the keys of the databases that are not known yet. With again, it leaves out the databases with one slot,
// because these are locked.
func (x *keyLocker) list(again bool) ([]watchedKey, error) {
	found, listed := map[watchedKey]bool{}, 0
	for _, d := range x.databases {
		if again && !replica.ByName(d) {
			continue
		}
		_, err := x.srv.scanCluster(keyFilter{database: d, kind: anyKind}, 0, math.MaxInt64, func(names [][]byte) bool {
			for _, name := range names {
				if k := (watchedKey{d, string(name)}); !x.known[k] {
					found[k] = true
				}
			}
			listed += len(names)
			return listed <= maxListed
		})
		if err != nil {
			return nil, err
		}
		if listed > maxListed {
			return nil, x.tooMany
		}
	}
	return slices.Collect(maps.Keys(found)), nil
}

// lock adds keys to the transaction, unless they are known.
func (x *keyLocker) lock(wanted []watchedKey) error {
	var keys []engine.Key
	for _, k := range wanted {
		if x.known[k] {
			continue
		}
		for _, d := range x.databases {
			if x.paired || d == k.database {
				x.known[watchedKey{d, k.name}] = true
				keys = append(keys, replica.KeyIn(d, []byte(k.name)))
			}
		}
	}
	for some := range slices.Chunk(keys, lockStep) {
		x.txn.Expect(slices.Values(some))
		for _, k := range some {
			i, ok := x.txn.More(k)
			if !ok {
				return nil
			}
			x.locked = append(x.locked, i)
			if x.check == nil {
				continue
			}
			if err := x.check(i); err != nil {
				return err
			}
		}
	}
	return nil
}
