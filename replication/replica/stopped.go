package replica

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// StoppedKey is a key of a stopped store, with its value.
type StoppedKey struct {
	Database   uint8
	Name       []byte
	ExpireAt   int64            // in ms of the node's time; 0: never
	String     []byte           // the value, if Collection is nil
	Collection collection.Value // valid until visit returns; it must not be changed
}

// ReadStopped calls visit for each key that a stopped store has at the time now, plain or logged. It passes a line to
// report for whatever is damaged or incomplete, and goes on. It stops at the first error of visit.
//
// It holds the names of one slot in memory, or those of one database other than 0.
func ReadStopped(r engine.Reader, now int64, visit func(*StoppedKey) error, report func(fault string)) error {
	s := &stoppedStore{checker: checker{reader: withFinishes(r), report: report, order: inOrder}, now: now}
	if err := s.readOrder(); err != nil {
		report(fmt.Sprintf("keys may be in the wrong databases: %v", err))
	}
	var damaged damagedSlots
	for at := range everyRegion {
		keys, err := s.list(at)
		if err != nil && damaged.add(at) {
			report(fmt.Sprintf("keys of %s may be missing or outdated: %v", s.regionName(at), err))
		}
		for _, name := range slices.Sorted(maps.Keys(keys)) {
			k := engine.Key{Slot: at.slot(), Space: at.space(), Hash: engine.Hash([]byte(name)), Name: []byte(name)}
			x, err := s.read(k, keys[name])
			if err != nil {
				report(fmt.Sprintf("%s is damaged and left out: %v", s.nameOf(&k), err))
				continue
			}
			if x == nil {
				continue
			}
			x.Database, x.Name = Unspread(s.order.database(k.Space)), k.Name
			s.err = nil
			if err := visit(x); err != nil || s.err != nil { // visit reads the pages again
				return errors.Join(err, s.err)
			}
		}
	}
	return nil
}

// damagedSlots are the slots that cannot be read. Database 0 and the spread ones have a region each in a slot.
type damagedSlots struct{ slots SlotSet }

// add notes that a region cannot be read. It reports whether that is a new fault.
func (d *damagedSlots) add(at region) bool {
	if !ByName(at.space()) {
		return true
	}
	known := d.slots.Has(at.slot())
	d.slots.Add(at.slot())
	return !known
}

// stoppedStore is the state of ReadStopped. The checker reads the pages of collections.
type stoppedStore struct {
	checker
	now int64
}

// entryKinds says which entries a key has.
type entryKinds uint8

const (
	ownEntry    entryKinds = 1 << iota // in the space of its database; in database 0 of a member that is the plain record
	loggedEntry                        // in loggedSpace
	claimEntry
	noticeEntry // a tentative write has created the key
)

var (
	errHalfCopied = errors.New("the node was getting a copy of the slot's log when it stopped")
	errUnfinished = errors.New("a command on several slots was being committed when the node stopped; its changes here are left out")
)

func (s *stoppedStore) readOrder() error {
	e, err := s.reader.Get(orderKey())
	if err != nil || !e.Found {
		return err
	}
	if !orderIn(e.Meta).valid() {
		return errors.New("the order of the databases is damaged")
	}
	s.order = orderIn(e.Meta)
	return nil
}

func (s *stoppedStore) regionName(at region) string {
	if ByName(at.space()) {
		return fmt.Sprintf("slot %d", at.slot())
	}
	return fmt.Sprintf("database %d", s.order.database(at.space()))
}

// list returns the keys of a region by their names. With an error it returns those that it has found.
func (s *stoppedStore) list(at region) (map[string]entryKinds, error) {
	keys := map[string]entryKinds{}
	add := func(space uint8, entry entryKinds) error {
		return s.reader.Each(at.slot(), space, func(k engine.Key, _ engine.Meta) { keys[string(k.Name)] |= entry })
	}
	err := add(at.space(), ownEntry)
	if at.space() != 0 {
		return keys, err
	}
	return keys, errors.Join(err, add(loggedSpace, loggedEntry), add(claimSpace, claimEntry),
		s.addNotices(at.slot(), keys), s.checkComplete(at.slot()))
}

// addNotices marks the keys that tentative writes have created.
func (s *stoppedStore) addNotices(slot uint16, keys map[string]entryKinds) error {
	var notices []engine.Key
	err := s.reader.Each(slot, HistorySpace, func(k engine.Key, _ engine.Meta) {
		if isNotice(k.Space, k.Name) {
			k.Name = bytes.Clone(k.Name)
			notices = append(notices, k)
		}
	})
	for _, k := range notices {
		e, readErr := s.reader.Get(k)
		noticed, formatErr := Noticed(slot, e.Value)
		err = errors.Join(err, readErr, formatErr)
		for _, key := range noticed {
			keys[string(key.Name)] |= noticeEntry
		}
	}
	return err
}

// checkComplete returns an error if a slot has half a copy of its log, or an intent whose fate is unknown.
func (s *stoppedStore) checkComplete(slot uint16) error {
	var incomplete uint64
	err := s.reader.Each(slot, stateSpace, func(k engine.Key, m engine.Meta) {
		if bytes.Equal(k.Name, promiseName) {
			_, incomplete = parseNote(m)
		}
	})
	if err == nil && incomplete != 0 {
		return errHalfCopied
	}
	var unfinished error
	err = cmp.Or(err, s.reader.Each(slot, IntentSpace, func(engine.Key, engine.Meta) { unfinished = errUnfinished }))
	return cmp.Or(err, unfinished)
}

// read returns the value of a key, or nil if it has none.
func (s *stoppedStore) read(k engine.Key, entries entryKinds) (*StoppedKey, error) {
	if entries == ownEntry {
		e, err := s.reader.Get(k)
		if err != nil {
			return nil, err
		}
		return s.open(&e)
	}
	var logged engine.Entry
	var written record.HLC
	if entries&loggedEntry != 0 {
		var err error
		logged, err = s.reader.Get(besideKey(&k, loggedSpace))
		if err == nil {
			written, err = timeOfWrite(&logged)
		}
		if err != nil {
			return nil, err
		}
	}
	v, err := s.pending(k, entries, &logged, written)
	if err != nil {
		s.report(fmt.Sprintf("%s may be missing or outdated, because a part of it is damaged: %v", s.nameOf(&k), err))
	}
	switch {
	case v == nil:
		return s.open(&logged)
	case !v.Expired(s.now):
		return &StoppedKey{String: v.Value, ExpireAt: v.ExpireAt}, nil
	case max(v.Dot.HLC.Milli(), v.ExpireAt) < written.Milli(): // it had expired before the logged value was written
		return s.open(&logged)
	}
	return nil, nil
}

// pending returns the plain value that the next move to the log would give a key, or nil if the logged value stays.
// written is the time of the logged entry, or 0. The rules are those of Logged.settled and slotlog.Claim.Plan.
func (s *stoppedStore) pending(k engine.Key, entries entryKinds, logged *engine.Entry, written record.HLC) (*record.Value, error) {
	var claim slotlog.Claim
	if entries&claimEntry != 0 {
		e, err := s.reader.Get(besideKey(&k, claimSpace))
		if err == nil {
			claim, err = slotlog.DecodeClaim(e.Value)
		}
		if err == nil {
			err = unpark(&claim, logged)
		}
		if err != nil {
			return nil, err
		}
		claim.Deleted = deletedAt(e.Meta)
	}
	var plain record.Versioned
	if entries&ownEntry != 0 {
		e, err := s.reader.Get(k)
		if err == nil {
			plain, err = s.strings(&e)
		}
		if err != nil {
			return claim.Value, err
		}
	}
	moving := claim.Moving || entries&noticeEntry != 0
	if !moving && (len(plain.Values) == 0 || plain.Values[0].Dot.HLC <= written) {
		return nil, nil
	}
	plan := claim.Plan(&plain, s.now, func(floor record.HLC) record.HLC { return floor + 1 })
	plan.DropHidden(math.MaxInt64)
	return plan.Value, nil
}

// timeOfWrite returns when a logged value was written.
func timeOfWrite(e *engine.Entry) (record.HLC, error) {
	if typeOf(&e.Meta) == record.String {
		r, err := record.Decode(e.Value)
		return r.Dot.HLC, err
	}
	c, err := record.DecodeCollection(e.Value)
	return c.HLC, err
}

// strings decodes and verifies a record of strings. Its first value has expired if the meta says so.
func (s *stoppedStore) strings(e *engine.Entry) (record.Versioned, error) {
	w, err := record.DecodeVersioned(e.Value)
	if err == nil {
		err = w.Verify()
	}
	if err == nil && len(w.Values) > 0 && absentAt(shownOf(&e.Meta), s.now) {
		w.Values[0].Cut = true
	}
	return w, err
}

// open returns the value of an entry, or nil if it shows none.
func (s *stoppedStore) open(e *engine.Entry) (*StoppedKey, error) {
	expireAt := shownOf(&e.Meta)
	if !e.Found || absentAt(expireAt, s.now) {
		return nil, nil
	}
	if typeOf(&e.Meta) == record.String && hasPages(&e.Meta) {
		r, err := unpaged(s.reader, e)
		return &StoppedKey{String: r.Value, ExpireAt: expireAt}, err
	}
	if typeOf(&e.Meta) == record.String {
		w, err := s.strings(e)
		if err != nil || w.Winner(s.now) == nil {
			return nil, err
		}
		return &StoppedKey{String: w.Values[0].Value, ExpireAt: w.Values[0].ExpireAt}, nil
	}
	c, err := record.DecodeCollection(e.Value)
	if err != nil {
		return nil, err
	}
	v, err := OpenCollection(c.Type, c.Body)
	if err != nil {
		return nil, err
	}
	if HasPages(c.Type, c.Body) {
		v.(interface{ Use(collection.Pages) }).Use(&s.checker)
	}
	s.err = nil
	err = v.Check(nil)
	return &StoppedKey{Collection: v, ExpireAt: expireAt}, errors.Join(err, s.err)
}
