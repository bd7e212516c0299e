package remote

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"pgregory.net/rapid"
)

// someRecord returns the result of some writes by a few actors.
func someRecord(t *rapid.T) record.Versioned {
	var copies [2]record.Versioned
	for n := range rapid.IntRange(1, 5).Draw(t, "writes") {
		w := &copies[rapid.IntRange(0, 1).Draw(t, "where")]
		dot := record.Dot{Actor: rapid.Uint64Range(1, 4).Draw(t, "actor"), HLC: w.Vector.Max() + record.HLC(n+1)}
		if rapid.IntRange(0, 4).Draw(t, "delete") == 0 {
			*w = w.Delete(dot)
			continue
		}
		value := rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "value")
		*w = w.Put(dot, record.NewValue(value, rapid.SampledFrom([]int64{0, 5, 1 << 40}).Draw(t, "expiry")))
	}
	m := record.Merge(&copies[0], &copies[1])
	if rapid.Bool().Draw(t, "cut") {
		m, _ = m.CutExpired(10)
	}
	return m
}

func someKeys(t *rapid.T) (keys []engine.Key) {
	for _, name := range rapid.SliceOfNDistinct(rapid.StringN(0, 5, 20), 1, 5, rapid.ID).Draw(t, "keys") {
		keys = append(keys, replica.KeyOf([]byte(name)))
	}
	return keys
}

func someDots(t *rapid.T, least int) (dots []record.Dot) {
	for _, n := range rapid.SliceOfNDistinct(rapid.Uint64Range(1, 1<<60), least, 4, rapid.ID).Draw(t, "dots") {
		dots = append(dots, record.Dot{Actor: n % 5, HLC: record.HLC(n)})
	}
	slices.SortFunc(dots, func(a, b record.Dot) int { return b.Compare(a) })
	return dots
}

func someVector(t *rapid.T, least int) (v record.Vector) {
	for _, actor := range rapid.SliceOfNDistinct(rapid.Uint64(), least, 4, rapid.ID).Draw(t, "actors") {
		v = append(v, record.Dot{Actor: actor, HLC: record.HLC(rapid.Uint64Range(1, uint64(maxHLC)).Draw(t, "HLC"))})
	}
	slices.SortFunc(v, func(a, b record.Dot) int {
		if a.Actor < b.Actor {
			return -1
		}
		return 1
	})
	return v
}

func same(t *rapid.T, what string, got, want any, err error) {
	t.Helper()
	if err != nil || fmt.Sprintf("%+v", got) != fmt.Sprintf("%+v", want) {
		t.Fatalf("%s: %+v came back as %+v, %v", what, want, got, err)
	}
}

func TestMessagesComeBack(t *testing.T) {
	var reused coordinator.WriteRequest
	rapid.Check(t, func(t *rapid.T) {
		keys := someKeys(t)
		write := coordinator.WriteRequest{Ring: rapid.Uint64().Draw(t, "ring"), Conditional: rapid.Bool().Draw(t, "conditional")}
		for _, k := range keys {
			write.Records = append(write.Records, coordinator.Entry{Key: k, Versioned: someRecord(t)})
		}
		for i := range rapid.IntRange(0, 3).Draw(t, "checks") {
			if write.Conditional {
				k := replica.KeyOf(fmt.Appendf(nil, "check %d", i))
				write.Checks = append(write.Checks, coordinator.Check{Key: k, Vector: someVector(t, 0)})
			}
		}
		err := readWriteRequest(appendWriteRequest(nil, &write), &reused)
		if len(reused.Checks) == 0 {
			reused.Checks = nil
		}
		same(t, "write", reused, write, err)

		answer := coordinator.WriteAnswer{Refused: rapid.Bool().Draw(t, "refused")}
		answer.Weak = !answer.Refused && rapid.Bool().Draw(t, "weak")
		for range keys {
			h := coordinator.HeldAnswer{Unseen: someDots(t, 0)}
			if len(h.Unseen) > 0 {
				h.Known, h.Vector = rapid.Bool().Draw(t, "known"), someVector(t, 1)
			} else if answer.Refused {
				h.Vector = someVector(t, 0)
			}
			answer.Held = append(answer.Held, h)
		}
		gotAnswer, err := readWriteAnswer(appendWriteAnswer(nil, &answer), len(keys))
		same(t, "answer to a write", gotAnswer, answer, err)

		for _, k := range []Kind{KindHash, KindFetch} {
			ring, got, err := readKeys(appendKeys(nil, k, write.Ring, keys), k, nil)
			same(t, "keys", got, keys, err)
			same(t, "ring", ring, write.Ring, nil)
		}

		s := PeerStatus{
			Suspected: rapid.Bool().Draw(t, "suspected"), Suspicions: rapid.Uint64().Draw(t, "suspicions"), Start: rapid.Uint64().Draw(t, "start"),
			Foreign: rapid.Int64().Draw(t, "foreign"), Current: rapid.Bool().Draw(t, "current"), Ring: rapid.Uint64().Draw(t, "ring"),
			Quiet: time.Duration(rapid.Int64Range(0, 1<<40).Draw(t, "quiet")) * time.Millisecond, Mark: rapid.Uint64().Draw(t, "mark"), Known: rapid.Uint64().Draw(t, "known"),
		}
		gotStatus, err := readPeerStatus(appendPeerStatus(nil, &s), 0)
		same(t, "status", gotStatus, s, err)

		slots := rapid.SliceOfN(rapid.Uint16Range(0, engine.Slots-1), 1, 9).Draw(t, "slots")
		by := Ring{Number: write.Ring, Reached: rapid.Bool().Draw(t, "reached")}
		gotBy, gotSlots, err := readDigestsRequest(appendDigestsRequest(nil, by, slots))
		same(t, "slots", gotSlots, slots, err)
		same(t, "ring", gotBy, by, nil)

		drawTree(t, by)
		p := pageRequest{by, slots[0], rapid.Uint64Max(1<<63).Draw(t, "from"), 0, rapid.Uint64().Draw(t, "most")}
		if rapid.Bool().Draw(t, "ends") {
			p.end = rapid.Uint64Min(p.from+1).Draw(t, "end")
		}
		gotPage, err := readPageRequest(appendPageRequest(nil, p))
		same(t, "page", gotPage, p, err)

		var list []replica.Listed
		var held []Held
		for _, k := range keys {
			list = append(list, replica.Listed{Key: k, Hash: rapid.Uint64Min(1).Draw(t, "hash")})
			held = append(held, rapid.ByteRange(0, heldEnd-1).Draw(t, "held"))
		}
		for _, k := range []Kind{KindConfirm, KindReap} {
			number, gotList, err := readVersions(appendVersions(nil, k, write.Ring, list), k)
			same(t, "versions", gotList, list, err)
			same(t, "ring", number, write.Ring, nil)
			gotHeld, err := readHolds(appendHolds(nil, k, held), k, len(held))
			same(t, "what is held", gotHeld, held, err)
		}

		channel, message := []byte(rapid.String().Draw(t, "channel")), []byte(rapid.String().Draw(t, "message"))
		c, m, err := readPublish(appendPublish(nil, channel, message))
		same(t, "publish", []string{string(c), string(m)}, []string{string(channel), string(message)}, err)
	})
}

// somePage returns records in the order of their slot.
func somePage() []replica.Listed {
	var page []replica.Listed
	for n := range 5 {
		page = append(page, replica.Listed{Key: replica.KeyOf(fmt.Appendf(nil, "{a}%d", n)), Hash: uint64(n + 7)})
	}
	slices.SortFunc(page, func(a, b replica.Listed) int {
		if before(a.Key, b.Key) {
			return -1
		}
		return 1
	})
	return page
}

func TestPageAnswers(t *testing.T) {
	list := somePage()
	asked := pageRequest{slot: list[0].Key.Slot}
	last := list[len(list)-1].Key.Hash
	for _, more := range []bool{false, true} {
		next := last + 1
		if !more {
			next = 0
		}
		want := page{list, next, more}
		if got, err := readPage(appendPage(nil, want), asked); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("more %v: %v, %v", more, got, err)
		}
	}
	bad := func(what string, p pageRequest, b []byte) {
		if _, err := readPage(b, p); err == nil {
			t.Errorf("%s: no error", what)
		}
	}
	bad("out of order", asked, appendPage(nil, page{list: []replica.Listed{list[1], list[0]}}))
	bad("twice the same", asked, appendPage(nil, page{list: []replica.Listed{list[0], list[0]}}))
	bad("another slot", pageRequest{slot: asked.slot + 1}, appendPage(nil, page{list: list}))
	bad("before what was asked for", pageRequest{slot: asked.slot, from: last + 1, most: 1}, appendPage(nil, page{list: list}))
	bad("going on within the page", asked, appendPage(nil, page{list, last, true}))
	bad("going on where it began", asked, appendPage(nil, page{more: true}))
}

func TestCutPage(t *testing.T) {
	long := []byte(strings.Repeat("x", pageBytes/3))
	var list []replica.Listed
	for hash := range uint64(6) {
		list = append(list, replica.Listed{Key: engine.Key{Hash: hash / 2, Name: long}})
	}
	got := cutPage(page{list: list})
	if len(got.list) != 2 || got.next != 1 || !got.more { // with a third it would be too long
		t.Errorf("%d records, next %d, more %v; want those of one hash", len(got.list), got.next, got.more)
	}
	got = cutPage(page{list[:2], 99, true})
	if len(got.list) != 2 || got.next != 99 || !got.more {
		t.Errorf("a short page: %d records, %d, %v", len(got.list), got.next, got.more)
	}
	for i := range list {
		list[i].Key.Hash = 0
	}
	got = cutPage(page{list: list})
	if len(got.list) != len(list) || got.more {
		t.Errorf("one hash: %d records, more %v", len(got.list), got.more)
	}
}

// TestKnownBytes checks the encoding of each message, which must not change.
func TestKnownBytes(t *testing.T) {
	dot := record.Dot{Actor: 1, HLC: 0x0203}
	var none record.Versioned
	value := none.Put(dot, record.NewValue([]byte("v"), 0))
	key := replica.KeyOf([]byte("k"))
	write := coordinator.WriteRequest{Ring: 7, Conditional: true, Records: []coordinator.Entry{{Key: key, Versioned: value}}}
	vector := record.Vector{dot}
	for _, c := range []struct {
		what string
		got  []byte
		want string
	}{
		{"write", appendWriteRequest(nil, &write), "0a02 0700000000000000 01 01 016b 18" + "010000 0100000000000000 0302000000000000 b4e04405 76" + "00"},
		{"stored", appendWriteAnswer(nil, &coordinator.WriteAnswer{Held: make([]coordinator.HeldAnswer, 2)}), "0a02 00 02 00 00"},
		{"met", appendWriteAnswer(nil, &coordinator.WriteAnswer{Held: []coordinator.HeldAnswer{{Unseen: vector, Known: true, Vector: vector}}}),
			"0a02 00 01 01 0100000000000000 0302000000000000 01 01 0100000000000000 0302000000000000"},
		{"refused", appendWriteAnswer(nil, &coordinator.WriteAnswer{Refused: true, Held: []coordinator.HeldAnswer{{}}}), "0a02 01 01 00 00"},
		{"failed", appendNotStored(nil, errors.New("no")), "0a02 02 02 6e6f"},
		{"hash", appendKeys(nil, KindHash, 7, []engine.Key{key}), "0b02 0700000000000000 01 016b"},
		{"fetch", appendKeys(nil, KindFetch, 7, []engine.Key{key, replica.KeyOf(nil)}), "0c02 0700000000000000 02 016b 00"},
		{"status", appendPeerStatus(nil, &PeerStatus{true, 2, 3, 4, true, 5, 6 * time.Millisecond, 7, 8}),
			"0d02 03 0200000000000000 0300000000000000 0400000000000000 0500000000000000 0600000000000000 0700000000000000 0800000000000000"},
		{"confirm", appendVersions(nil, KindConfirm, 7, []replica.Listed{{Key: key, Hash: 5}}), "1102 0700000000000000 01 016b 0500000000000000"},
		{"reap", appendVersions(nil, KindReap, 7, []replica.Listed{{Key: key, Hash: 5}}), "1202 0700000000000000 01 016b 0500000000000000"},
		{"held", appendHolds(nil, KindReap, []Held{HoldsOther, HoldsIt, HoldsNothing}), "1202 03 00 01 02"},
		{"digests", appendDigestsRequest(nil, Ring{Number: 7, Reached: true}, []uint16{0x3fff}), "0e02 0700000000000000 01 01 ff3f"},
		{"groups", appendGroupsRequest(nil, groupsRequest{Ring{Number: 7, Reached: true}, []uint16{1, 2, 3, 9}, 2}), "1302 0700000000000000 01 02 02 0103 0501"},
		{"parts", appendPartsRequest(nil, partsRequest{Ring{Number: 7, Reached: true}, 1, []replica.Part{{From: 1 << 60, Bits: 4}, {From: 3 << 60, Bits: 4}}}), "1402 0700000000000000 01 0100 04 02 01 01"},
		{"answer to parts", appendParts(nil, &Parts{Records: 300}), "1402 ac02 00"},
		{"page", appendPageRequest(nil, pageRequest{Ring{Number: 7, Reached: false}, 1, 2, 6, 300}), "0f02 0700000000000000 00 0100 0200000000000000 0600000000000000 ac02"},
		{"answer to a page", appendPage(nil, page{[]replica.Listed{{Key: key, Hash: 5}}, 6, true}), "0f02 01 0600000000000000 01 016b 0500000000000000"},
		{"publish", appendPublish(nil, []byte("c"), []byte("mm")), "1002 0163 026d6d"},
		{"refusal", appendRefusal(nil, tooOld, 7), "0902 03 0700000000000000"},
	} {
		if got := hex.EncodeToString(c.got); got != strings.ReplaceAll(c.want, " ", "") {
			t.Errorf("%s: %s, want %s", c.what, got, c.want)
		}
	}
}

// messages returns some messages of each kind, to test the decoders.
func messages() (all [][]byte) {
	dot := record.Dot{Actor: 1, HLC: 3}
	var none record.Versioned
	one := none.Put(dot, record.NewValue([]byte("value"), 0))
	two := one.Delete(record.Dot{Actor: 2, HLC: 9})
	key, other := replica.KeyOf([]byte("key")), replica.KeyOf([]byte("other"))
	keys := []engine.Key{key, other}
	all = append(all,
		appendWriteRequest(nil, &coordinator.WriteRequest{Records: []coordinator.Entry{{Key: key, Versioned: one}, {Key: other, Versioned: two}}}),
		appendWriteAnswer(nil, &coordinator.WriteAnswer{Held: []coordinator.HeldAnswer{{Unseen: []record.Dot{dot}, Vector: two.Vector}, {}}}),
		appendWriteAnswer(nil, &coordinator.WriteAnswer{Refused: true, Held: []coordinator.HeldAnswer{{Vector: two.Vector}, {}}}),
		appendNotStored(nil, errMessage),
		appendKeys(nil, KindHash, 8, keys), appendKeys(nil, KindFetch, 9, keys),
		appendPeerStatus(nil, &PeerStatus{}), begin(nil, KindPeerStatus),
		appendDigestsRequest(nil, Ring{Number: 5, Reached: true}, []uint16{1, 2}), appendUint64(appendUint64(appendCount(begin(nil, KindDigests), 2), 1), 2),
		appendUint64(appendUint64(appendCount(append(begin(nil, KindHash), 1), 2), 1), 2),
		appendPageRequest(nil, pageRequest{Ring{Number: 5, Reached: true}, 1, 2, 0, 3}), appendPage(nil, page{list: somePage()}),
		appendPublish(nil, []byte("channel"), []byte("message")), begin(nil, KindPublish), appendRefusal(nil, oldRing, 4), appendRefusal(nil, newRing, 0), appendRefusal(nil, tooOld, 0),
		append(appendRecord(append(appendCount(begin(nil, KindFetch), 2), present), &one), damaged),
		appendVersions(nil, KindConfirm, 3, []replica.Listed{{Key: key, Hash: 5}, {Key: other, Hash: 6}}), appendVersions(nil, KindReap, 3, []replica.Listed{{Key: key, Hash: 5}}),
		appendHolds(nil, KindConfirm, []Held{HoldsIt, HoldsNothing}), appendHolds(nil, KindReap, []Held{HoldsOther}),
		appendGroupsRequest(nil, groupsRequest{Ring{Number: 5, Reached: true}, []uint16{0, 1, 7}, 2}), appendUint64(appendUint64(appendCount(begin(nil, KindGroups), 2), 1), 2),
		appendPartsRequest(nil, partsRequest{Ring{Number: 5, Reached: true}, 1, []replica.Part{{Bits: 4}, {From: 2 << 60, Bits: 4}}}),
		appendParts(nil, &Parts{Records: 7, Sums: make([][replica.Fan]uint64, 2)}),
	)
	return all
}

// recode decodes b as every kind of message, and encodes the results again.
func recode(b []byte) map[string][]byte {
	as := map[string][]byte{}
	var w coordinator.WriteRequest
	if readWriteRequest(b, &w) == nil {
		as["write"] = appendWriteRequest(nil, &w)
	}
	if why, ring, err := openRefusal(b); err == nil {
		as["refusal"] = appendRefusal(nil, why, ring)
	}
	for n := 1; n < 4; n++ {
		recodeAnswers(b, n, as)
	}
	for _, k := range []Kind{KindHash, KindFetch} {
		if ring, keys, err := readKeys(b, k, nil); err == nil {
			as["keys"] = appendKeys(nil, k, ring, keys)
		}
	}
	for _, k := range []Kind{KindConfirm, KindReap} {
		if ring, list, err := readVersions(b, k); err == nil {
			as["versions"] = appendVersions(nil, k, ring, list)
		}
	}
	if s, err := readPeerStatus(b, 0); err == nil {
		as["status"] = appendPeerStatus(nil, &s)
	}
	if by, slots, err := readDigestsRequest(b); err == nil {
		as["slots"] = appendDigestsRequest(nil, by, slots)
	}
	recodeTree(b, as)
	if p, err := readPageRequest(b); err == nil {
		as["page"] = appendPageRequest(nil, p)
	}
	if p, err := readPage(b, pageRequest{slot: replica.KeyOf([]byte("{a}")).Slot}); err == nil {
		as["answer to a page"] = appendPage(nil, p)
	}
	if c, m, err := readPublish(b); err == nil {
		as["publish"] = appendPublish(nil, c, m)
	}
	for _, k := range []Kind{KindPeerStatus, KindPublish} {
		if readEmpty(b, k) == nil {
			as["empty"] = begin(nil, k)
		}
	}
	return as
}

// recodeAnswers decodes b as answers to requests for n things.
func recodeAnswers(b []byte, n int, as map[string][]byte) {
	a, err := readWriteAnswer(b, n)
	if errors.Is(err, coordinator.ErrNotApplied) {
		as["failed"] = appendNotStored(nil, err.(interface{ Unwrap() []error }).Unwrap()[1])
	}
	if err == nil {
		as[fmt.Sprint("answer to a write of ", n)] = appendWriteAnswer(nil, &a)
	}
	for _, k := range []Kind{KindConfirm, KindReap} {
		if held, err := readHolds(b, k, n); err == nil {
			as[fmt.Sprint("held of ", n)] = appendHolds(nil, k, held)
		}
	}
	if h, bad, err := readHashes(b, n); err == nil && len(bytes.Trim(bad, "\x00\x01")) == 0 {
		again := appendCount(appendBool(begin(nil, KindHash), h.Current), n)
		for _, x := range h.Hashes {
			again = appendUint64(again, x)
		}
		if bad != nil {
			again[2] |= hashMarked
			again = append(again, bad...)
		}
		as[fmt.Sprint("answer to a hash of ", n)] = again
	}
	if d, err := readDigests(b, n); err == nil {
		again := appendCount(begin(nil, KindDigests), n)
		for _, x := range d {
			again = appendUint64(again, x)
		}
		as[fmt.Sprint("digests of ", n)] = again
	}
	got, which := make([]record.Versioned, n), make([]int, n)
	for i := range which {
		which[i] = i
	}
	bad, left, err := readFetchAnswer(b, which, got)
	if err != nil {
		return
	}
	again := appendCount(begin(nil, KindFetch), n)
	for i := range got {
		switch {
		case slices.Contains(bad, i):
			again = append(again, damaged)
		case slices.Contains(left, i):
			again = append(again, leftOut)
		case got[i].IsZero():
			again = append(again, absent)
		default:
			again = appendRecord(append(again, present), &got[i])
		}
	}
	as[fmt.Sprint("answer to a fetch of ", n)] = again
}

// TestExactly checks that every message can be decoded, but not with a byte less or more, nor with another version.
// (A part of a request may be a valid answer.)
func TestExactly(t *testing.T) {
	for i, b := range messages() {
		all := recode(b)
		if len(all) == 0 {
			t.Errorf("message %d, %x, was not read", i, b)
		}
		for what, again := range all {
			if !bytes.Equal(again, b) {
				t.Errorf("message %d, %x, was read as %q: %x", i, b, what, again)
			}
			for n := range b {
				if _, also := recode(b[:n])[what]; also {
					t.Errorf("%d bytes of %x were read as %q", n, b, what)
				}
			}
			if _, also := recode(append(bytes.Clone(b), 0))[what]; also {
				t.Errorf("%x and a byte was read as %q", b, what)
			}
		}
		other := bytes.Clone(b)
		other[1] = 1
		if all := recode(other); len(all) > 0 {
			t.Errorf("%x of another version was read as %v", b, all)
		}
	}
}

func TestBounds(t *testing.T) {
	many := appendCount(appendUint64(begin(nil, KindHash), 0), MaxKeys+1)
	many = append(many, make([]byte, MaxKeys+1)...)
	if _, _, err := readKeys(many, KindHash, nil); err == nil {
		t.Error("too many keys were read")
	}
	promised := appendCount(append(appendUint64(begin(nil, KindWrite), 0), 0), MaxKeys)
	if n := testing.AllocsPerRun(10, func() {
		var w coordinator.WriteRequest
		if readWriteRequest(promised, &w) == nil || w.Records != nil {
			t.Error("what is only promised was read")
		}
	}); n != 0 {
		t.Errorf("what is only promised took %v allocations", n)
	}
	if _, _, err := readKeys(appendKeys(nil, KindHash, 0, nil), KindHash, nil); err == nil {
		t.Error("no keys were read")
	}
	bent := appendWriteRequest(nil, &coordinator.WriteRequest{Records: []coordinator.Entry{{Key: replica.KeyOf([]byte("k")), Versioned: record.Versioned{Vector: record.Vector{{Actor: 1, HLC: 1}}, Values: []record.Value{{Dot: record.Dot{Actor: 1, HLC: 1}, CRC: 7, Value: []byte("v")}}}}}})
	var w coordinator.WriteRequest
	if readWriteRequest(bent, &w) == nil {
		t.Error("a value that does not match its checksum was read")
	}
}

// FuzzMessages checks that every message that a decoder accepts has exactly that encoding.
func FuzzMessages(f *testing.F) {
	for _, b := range messages() {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for as, again := range recode(b) {
			if !bytes.Equal(b, again) {
				t.Errorf("%x was read as %q and written as %x", b, as, again)
			}
		}
	})
}
