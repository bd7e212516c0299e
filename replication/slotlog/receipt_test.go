package slotlog

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// TestReceiptsAgainstTheLog lets an owner miss writes, get copies and drop receipts. What it claims to know of a batch must
// be what the log has, and it must know a small batch of which it has missed nothing.
func TestReceiptsAgainstTheLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type batch struct {
			id       BatchID
			after    Version
			receipts []byte
			atRisk   bool
		}
		var leader, owner Receipts
		var at Version
		var all []*batch
		last := map[uint64]*batch{}
		senders := rapid.SampledFrom([]uint64{2, 3 * maxSenders}).Draw(t, "senders")
		endanger := func() {
			for _, b := range all {
				b.atRisk = true
			}
		}
		for now := range int64(rapid.IntRange(1, 400).Draw(t, "writes")) {
			life := uint32(0)
			if senders > maxSenders {
				life = rapid.Uint32Max(3).Draw(t, "life")
			}
			sender := SenderName(uint32(rapid.Uint64Range(1, senders).Draw(t, "node")), life)
			b := last[sender]
			if b == nil || rapid.Bool().Draw(t, "new batch") {
				if b != nil {
					b.atRisk = true
				}
				b = &batch{id: BatchID{sender, uint64(now + 1)}, after: at, atRisk: senders > maxSenders}
				last[sender], all = b, append(all, b)
			}
			r := Request{Kind: Append, Before: at, Version: Version{1, at.N + 1}}
			if size := rapid.SampledFrom([]int{0, 1, 200}).Draw(t, "size"); size > 0 {
				some := bytes.Repeat([]byte{byte(now)}, size)
				b.receipts, r.Receipts = append(b.receipts, some...), b.id.AppendItem(nil, some)
			}
			at = r.Version
			leader.Add(&r, now)
			switch rapid.IntRange(0, 20).Draw(t, "fate") {
			case 0:
				endanger()
			case 1:
				owner.Add(&Request{Kind: Finish, Version: at}, now)
				endanger()
			case 2:
				owner.Add(&Request{Kind: Finish, Version: at, Receipts: leader.AppendAll(nil, at)}, now)
			case 3:
				leader.Drop(now)
				owner.Drop(now)
				endanger()
				fallthrough
			default:
				owner.Add(&r, now)
			}
		}
		for _, b := range all {
			got, known := owner.Find(b.id, b.after, at)
			if known && !bytes.Equal(got, b.receipts) || !known && !b.atRisk {
				t.Fatalf("batch %v has %d bytes, known %v; the log has %d", b.id, len(got), known, len(b.receipts))
			}
		}
		owner.Drop(1 << 62)
		if owner.Large() != 0 || len(owner.senders) > maxSenders {
			t.Fatalf("%d bytes and %d senders are left", owner.Large(), len(owner.senders))
		}
	})
}

// TestReceiptsOfARestartedSender checks that restarts do not make a slot keep more.
func TestReceiptsOfARestartedSender(t *testing.T) {
	var k Receipts
	for n := range uint64(10) {
		id := BatchID{SenderName(7, uint32(2*n)), 1}
		k.Add(&Request{Kind: Append, Before: Version{1, n}, Version: Version{1, n + 1}, Receipts: id.AppendItem(nil, []byte("r"))}, 0)
	}
	if len(k.senders) != 1 {
		t.Errorf("%d senders are kept, want 1", len(k.senders))
	}
}

// FuzzReceipts checks that any items leave receipts that a copy can pass on.
func FuzzReceipts(f *testing.F) {
	one := (&Receipt{Index: 1, Tentative: true, Result: [][]byte{[]byte("result")}}).Append(nil)
	f.Add(BatchID{7, 3}.AppendItem(AppendRestart(nil, Version{1, 1}), one))
	f.Add(one)
	f.Fuzz(func(t *testing.T, data []byte) {
		var first, second Receipts
		at := Version{1, 5}
		first.Add(&Request{Kind: Append, Version: at, Receipts: data}, 0)
		all := first.AppendAll(nil, at)
		second.Add(&Request{Kind: Finish, Version: at, Receipts: all}, 0)
		if again := second.AppendAll(nil, at); !bytes.Equal(again, all) {
			t.Fatalf("%x became %x", all, again)
		}
		stable(t, data, readAll(func(r *Reader, to *Receipt) { *to = r.Receipt(512) }), (*Receipt).Append)
	})
}
