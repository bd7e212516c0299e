package overview

import (
	"bufio"
	"errors"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var somePlaces = map[string]keyPlaces{"get": {1, 1, 1}, "mset": {1, -1, 2}, "blpop": {1, -2, 1}, "zunionstore": {1, 1, 1}}

func TestKeysOf(t *testing.T) {
	for command, want := range map[string]string{
		"GET a": "a", "get": "", "ping a": "", "mset a 1 b 2": "a b", "blpop a b 0": "a b", "zunionstore d 2 a b weights 1 2": "d a b",
		"blmpop 0 1 a left": "a", "lmpop 9 a": "a", "lmpop -1 a": "", "xread count 1 STREAMS a b 0 0": "a b",
	} {
		if got := strings.Join(keysOf(strings.Fields(command), somePlaces), " "); got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}

func TestReadSample(t *testing.T) {
	lines := `+1.5 [0 [::1]:9] "get" "a"` + "\r\n" +
		`+1.5 [3 lua] "get" "\x1b\xff\" ] \"\n"` + "\r\n" +
		`+1.5 [0 h:9] "mset" "a" "` + strings.Repeat("v", 3*sampleLine) + `" "skipped" "v"` + "\r\n" +
		`+1.5 [0 h:9] "get" "a"` + "\r\n"
	s, err := readSample(bufio.NewReaderSize(strings.NewReader(lines), sampleLine), somePlaces)
	want := map[keyName]int{{0, "a"}: 3, {3, "\x1b\xff\" ] \"\n"}: 1}
	if !errors.Is(err, io.EOF) || s.commands != 4 || !maps.Equal(s.uses, want) {
		t.Errorf("got %d commands, %v, %v; want 4 and %v", s.commands, s.uses, err, want)
	}
	many := strings.Repeat(`+1.5 [0 h:9] "get" "a"`+"\r\n", sampleCommands+5)
	s, err = readSample(bufio.NewReader(strings.NewReader(many)), somePlaces)
	if err != nil || s.commands != sampleCommands {
		t.Errorf("a long sample has %d commands, and the error %v", s.commands, err)
	}
}

func FuzzParseMonitor(f *testing.F) {
	f.Add(`+1.5 [0 h:9] "xread" "streams" "a`, "\x00\"\\")
	f.Fuzz(func(t *testing.T, line, key string) {
		if _, words := parseMonitor([]byte(line)); len(words) > 0 {
			keysOf(words, somePlaces)
		}
		database, words := parseMonitor([]byte(`+1.5 [7 h:9] "get" ` + strconv.QuoteToASCII(key) + "\r\n"))
		if database != 7 || !slices.Equal(words, []string{"get", key}) {
			t.Fatalf("got %d %q", database, words)
		}
	})
}
