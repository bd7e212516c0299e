package resp

import (
	"bytes"
	"strings"
	"testing"
)

func TestGlimpse(t *testing.T) {
	for input, want := range map[string]string{
		"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n":                     "GET k",
		"*3\r\n$3\r\nSET\r\n$3\r\na b\r\n$1\r\nv\r\n":        "SET a b",
		"*2\r\n$3\r\nGET\r\n$1\r\nk":                         "",
		"*1\r\n$4\r\nPING\r\n":                               "",
		"\n\n\n\n\n\n":                                       "",
		strings.Repeat("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", 16): "",
	} {
		got := ""
		if g, ok := glimpse([]byte(input)); ok {
			got = string(g.Command) + " " + string(g.Key)
		}
		if got != want {
			t.Errorf("glimpse(%q) = %q, want %q", input, got, want)
		}
	}
}

func FuzzGlimpse(f *testing.F) {
	f.Add([]byte("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"))
	f.Fuzz(func(t *testing.T, input []byte) {
		if g, ok := glimpse(input); ok && !(bytes.Contains(input, g.Command) && bytes.Contains(input, g.Key)) {
			t.Errorf("%q and %q are not in the input", g.Command, g.Key)
		}
	})
}
