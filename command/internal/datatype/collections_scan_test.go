package datatype

import (
	"testing"
)

// TestParseCursor has cursors that redis-server 7.0.15 accepts, and ones that it rejects.
func TestParseCursor(t *testing.T) {
	for text, want := range map[string]uint64{
		"0": 0, "": 0, "\x00": 0, "0\x00x": 0, "+0": 0, "-0": 0, "00": 0, "+7": 7, "007": 7,
		"18446744073709551615": 1<<64 - 1, "-18446744073709551615": 1, "-1": 1<<64 - 1,
	} {
		if got, ok := parseCursor([]byte(text)); !ok || got != want {
			t.Errorf("%q: got %d, %v, want %d", text, got, ok, want)
		}
	}
	for _, text := range []string{" 0", "\t0", "\v0", "0 ", "+", "-", "+ 0", "- 1", "--1", "0x10", "1.5", "1e3", "1_0", "abc", "٣",
		"18446744073709551616", "-18446744073709551616", "99999999999999999999999"} {
		if got, ok := parseCursor([]byte(text)); ok {
			t.Errorf("%q: got %d, want an error", text, got)
		}
	}
}
