package record

import (
	"reflect"
	"testing"
)

func TestCover(t *testing.T) {
	var none Versioned
	deleted := none.Put(Dot{Actor: 10, HLC: 20}, NewValue([]byte("deleted"), 0))
	cover := deleted.Cover(Dot{Actor: 11, HLC: 30})
	decoded, err := DecodeVersioned(cover.Append(nil))
	if err != nil || decoded.Verify() != nil || !decoded.Values[0].IsCover() || !reflect.DeepEqual(decoded.Vector, cover.Vector) {
		t.Fatalf("a cover is decoded as %+v, error %v", decoded, err)
	}
	for _, tt := range []struct {
		name         string
		other        Versioned
		shows, meets bool // a value after the merge; the cover has to be written again
	}{
		{"the deleted value", deleted, false, false},
		{"an earlier value", none.Put(Dot{Actor: 12, HLC: 10}, NewValue(nil, 0)), false, true},
		{"a later value", none.Put(Dot{Actor: 12, HLC: 40}, NewValue(nil, 0)), true, true},
		{"another cover", deleted.Cover(Dot{Actor: 12, HLC: 40}), false, false},
		{"a tombstone", deleted.Delete(Dot{Actor: 12, HLC: 40}), false, false},
	} {
		merged := Merge(&cover, &tt.other)
		shows, meets := merged.Winner(0) != nil, len(merged.Unseen(nil, &cover)) > 0
		if shows != tt.shows || meets != tt.meets {
			t.Errorf("%s: a value is shown: %v; the cover meets something: %v", tt.name, shows, meets)
		}
	}
}

func TestValuesBelowACoverAreCut(t *testing.T) {
	var none Versioned
	cover := none.Cover(Dot{Actor: 11, HLC: 30})
	hidden := none.Put(Dot{Actor: 12, HLC: 10}, NewValue([]byte("hidden"), 0))
	merged := Merge(&cover, &hidden)
	cut, changed := merged.CutExpired(0)
	decoded, err := DecodeVersioned(cut.Append(nil))
	if !changed || err != nil || !decoded.Reapable(0) {
		t.Errorf("got %+v, changed %v, error %v", decoded, changed, err)
	}
}
