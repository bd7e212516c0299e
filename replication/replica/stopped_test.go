package replica

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// keyEntries is an engine.Reader of the entries in the slot of the key "k": one in each space. An entry that is not Found
// is damaged.
type keyEntries map[uint8]engine.Entry

func (r keyEntries) key(space uint8) engine.Key {
	k := KeyIn(0, []byte("k"))
	switch space {
	case stateSpace:
		return promiseKey(k.Slot)
	case HistorySpace:
		return noticeKey(k.Slot, 1)
	}
	return besideKey(&k, space)
}

func (r keyEntries) Each(slot uint16, space uint8, visit func(engine.Key, engine.Meta)) error {
	if e, has := r[space]; has && r.key(space).Slot == slot {
		visit(r.key(space), e.Meta)
	}
	return nil
}

func (r keyEntries) Get(k engine.Key) (engine.Entry, error) {
	e, has := r[k.Space]
	if has && !e.Found {
		return e, errors.New("bad disk")
	}
	return e, nil
}

// TestReadStoppedChoosesTheValue gives a key of a member a plain record, a logged value and a claim in several states.
func TestReadStoppedChoosesTheValue(t *testing.T) {
	const now = 1e12
	// written returns the record of a write that was made some ms ago.
	written := func(text string, ago, expireAt int64) record.Versioned {
		v := record.NewValue([]byte(text), expireAt)
		v.Dot = record.Dot{Actor: uint64(100 + ago), HLC: record.NewClock(func() int64 { return now - ago }).After(0, now-ago)}
		return record.Versioned{Vector: record.Vector{v.Dot}, Values: []record.Value{v}}
	}
	entry := func(w record.Versioned) engine.Entry {
		return engine.Entry{Found: true, Meta: metaOf(shownBy(&w, now), w.Vector.Hash()), Value: w.Append(nil)}
	}
	claim := func(c slotlog.Claim) engine.Entry {
		change := claimChange(&c, now, 0)
		return engine.Entry{Found: true, Meta: change.Meta, Value: change.Body}
	}
	older, newer := written("older", 900, 0), written("newer", 100, 0)
	logged := entry(written("logged", 500, 0))
	moving := new(slotlog.Claim).Plan(&older, now, func(floor record.HLC) record.HLC { return floor + 1 })
	settled := claim(slotlog.Claim{Rest: moving.Rest})
	bare := moving
	bare.Parked = true
	parked := engine.Entry{Found: true, Meta: metaOf(nothing, 0), Value: append(record.AppendHead(nil, bare.Value), "older"...)}
	notice := engine.Entry{Found: true, Value: slotlog.AppendBytes(nil, []byte("k"))}
	flipped := entry(newer)
	flipped.Value[len(flipped.Value)-1] ^= 1

	for _, test := range []struct {
		name        string
		entries     keyEntries
		want, fault string
	}{
		{"plain", keyEntries{0: entry(older)}, "older", ""},
		{"siblings", keyEntries{0: entry(record.Merge(&older, &newer))}, "newer", ""},
		{"tombstone", keyEntries{0: entry(moving.Rest)}, "", ""},
		{"expired", keyEntries{0: entry(written("v", 900, now))}, "", ""},
		{"logged", keyEntries{loggedSpace: logged}, "logged", ""},
		{"logged beside an older value", keyEntries{0: entry(older), loggedSpace: logged}, "logged", ""},
		{"a later SET is not in the log yet", keyEntries{0: entry(newer), loggedSpace: logged, claimSpace: settled}, "newer", ""},
		{"a later SET has expired", keyEntries{0: entry(written("v", 100, now)), loggedSpace: logged}, "", ""},
		{"deleted in the log", keyEntries{0: entry(older), claimSpace: settled}, "", ""},
		{"a SET from before the deletion", keyEntries{0: entry(older), claimSpace: claim(slotlog.Claim{Deleted: now - 500})}, "", ""},
		{"set again after that", keyEntries{0: entry(newer), claimSpace: settled}, "newer", ""},
		{"only the claim has the value", keyEntries{claimSpace: claim(moving)}, "older", ""},
		{"the value is parked", keyEntries{loggedSpace: parked, claimSpace: claim(bare)}, "older", ""},
		{"a SET follows a parked value", keyEntries{0: entry(newer), loggedSpace: parked, claimSpace: claim(bare)}, "newer", ""},
		{"the parked value is missing", keyEntries{claimSpace: claim(bare)}, "", `key "k" may be`},
		{"a tentative write", keyEntries{loggedSpace: logged, HistorySpace: notice}, "logged", ""},
		{"a tentative write meets a value", keyEntries{0: entry(older), loggedSpace: logged, HistorySpace: notice}, "older", ""},
		{"a tentative write meets an expired value",
			keyEntries{0: entry(written("v", 900, now-800)), loggedSpace: logged, HistorySpace: notice}, "logged", ""},
		{"half a copy", keyEntries{loggedSpace: logged, stateSpace: {Found: true, Meta: pair(5, 1).Meta}}, "logged", "getting a copy"},
		{"an intent", keyEntries{loggedSpace: logged, IntentSpace: {Found: true, Value: []byte("changes")}}, "logged", "being committed"},
		{"a wrong checksum", keyEntries{0: flipped}, "", `key "k" is damaged`},
		{"a damaged logged value", keyEntries{0: entry(older), loggedSpace: {}}, "", `key "k" is damaged`},
		{"a damaged plain record", keyEntries{0: {}, loggedSpace: logged}, "logged", `key "k" may be`},
	} {
		var got, faults string
		err := ReadStopped(test.entries, now, func(k *StoppedKey) error {
			got += string(k.String)
			return nil
		}, func(fault string) { faults += fmt.Sprintln(fault) })
		if err != nil || got != test.want || !strings.Contains(faults, test.fault) || test.fault == "" && faults != "" {
			t.Errorf("%s: %q, faults %q, %v; want %q, %q", test.name, got, faults, err, test.want, test.fault)
		}
	}
}
