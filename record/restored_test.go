package record

import "testing"

func TestRestoredWhole(t *testing.T) {
	want := new(Whole).Put(Dot{Actor: 1, HLC: 1}, NewValue([]byte("v"), 0))
	got, err := DecodeWhole(want.Append(nil))
	if err != nil || len(got.Values) != 1 || string(got.Values[0].Value) != "v" {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
