package resp

import (
	"bytes"
	"strings"
	"testing"
)

func TestPeek(t *testing.T) {
	for input, want := range map[string]string{
		"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n":                     "GET k",
		"*3\r\n$3\r\nSET\r\n$3\r\na b\r\n$1\r\nv\r\n":        "SET a b",
		"*2\r\n$3\r\nGET\r\n$1\r\nk":                         "",
		"*1\r\n$4\r\nPING\r\n":                               "",
		"\n\n\n\n\n\n":                                       "",
		strings.Repeat("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", 16): "",
	} {
		got := ""
		if p, ok := peek([]byte(input)); ok {
			got = string(p.Command) + " " + string(p.Key)
		}
		if got != want {
			t.Errorf("peek(%q) = %q, want %q", input, got, want)
		}
	}
}

func FuzzPeek(f *testing.F) {
	f.Add([]byte("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"))
	f.Fuzz(func(t *testing.T, input []byte) {
		if p, ok := peek(input); ok && !(bytes.Contains(input, p.Command) && bytes.Contains(input, p.Key)) {
			t.Errorf("%q and %q are not in the input", p.Command, p.Key)
		}
	})
}
