package command

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func scriptAt(stamp uint64, text string) entry {
	return entry{entryKey: entryKey{scriptEntry, string(shaOf([]byte(text)))}, text: text, stamp: stamp}
}

// libraryAt returns the entry of a library with one function.
func libraryAt(stamp uint64, name, function, result string) entry {
	text := "#!lua name=" + name + "\nredis.register_function('" + function + "', function() return '" + result + "' end)"
	return entry{entryKey: entryKey{libraryEntry, name}, text: text, stamp: stamp}
}

func TestLedgerIgnoresTheOrderOfEntries(t *testing.T) {
	kept := []entry{
		{entryKey: entryKey{kind: flushEntry}, stamp: 5}, scriptAt(6, "return 2"), scriptAt(7, ""),
		libraryAt(3, "a", "f", "y"), {entryKey: entryKey{libraryEntry, "b"}, stamp: 2},
	}
	all := append([]entry{
		{entryKey: entryKey{kind: flushEntry}, stamp: 2}, scriptAt(4, "return 1"), scriptAt(3, "return 2"),
		libraryAt(2, "a", "f", "z"), libraryAt(3, "a", "f", "x"), libraryAt(1, "b", "g", "x"),
	}, kept...)
	for range 200 {
		rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		var l ledger
		for _, e := range all {
			l.put(e)
		}
		differs := func(e entry) bool { return e.after(l.entries[e.entryKey]) || l.entries[e.entryKey].after(e) }
		if len(l.entries) != len(kept) || slices.ContainsFunc(kept, differs) || l.scripts != 2 || l.scriptBytes != 8 {
			t.Fatalf("%v leads to %+v", all, l)
		}
		if stamp := l.stamp(0); stamp != 8 {
			t.Fatalf("a change by a slow clock gets the stamp %d", stamp)
		}
	}
}

// TestFullLedger checks that dropped scripts stay away, because members would pass them around for ever.
func TestFullLedger(t *testing.T) {
	var l ledger
	var gone []string
	for i := range maxScripts + 1 {
		gone = l.put(scriptAt(uint64(i+1), strconv.Itoa(i)))
	}
	first := scriptAt(1, "0")
	if l.scripts != maxScripts/8*7 || len(gone)+l.scripts != maxScripts+1 || !slices.Contains(gone, first.name) || l.wants(first) {
		t.Errorf("%d scripts are left, and %d have gone", l.scripts, len(gone))
	}
}

func TestLedgerInPages(t *testing.T) {
	var l ledger
	text := strings.Repeat(" ", ledgerPage/2)
	for i, name := range []string{"a", "b", "c", "a"} {
		l.put(entry{entryKey: entryKey{libraryEntry, name}, text: text, stamp: uint64(i + 1)})
	}
	got := ""
	for page, next := l.since(0); len(page) > 0; page, next = l.since(next) {
		for _, e := range page {
			got += e.name
		}
		got += "|"
	}
	if got != "bc|a|" {
		t.Errorf("the pages are %s", got)
	}
}

// fullFile is a file on a disk that may be full.
type fullFile struct {
	memoryFile
	err error
}

func (f *fullFile) Save(data []byte) error {
	if f.err != nil {
		return f.err
	}
	return f.memoryFile.Save(data)
}

func TestLibrariesOfOtherMembers(t *testing.T) {
	n, _ := startMember(t, func(s *Settings) { s.Forward, s.ForwardAll = true, true })
	s, file := n.srv, &fullFile{err: errors.New("the disk is full")}
	if err := s.KeepSharedLibraries(file); err != nil {
		t.Fatal(err)
	}
	if _, err := s.addLibraries(restoreAppend, libraryAt(0, "own", "h", "x").text); err != nil {
		t.Fatal(err)
	}
	s.activate()
	if err := s.take([]entry{libraryAt(9, "newer", "F", "x"), libraryAt(8, "older", "f", "x")}); err != file.err {
		t.Errorf("the full disk causes the error %v", err)
	}
	file.err = nil
	err := s.take(nil)
	_, saved, _ := decodeLedger(file.data)
	names := slices.Sorted(maps.Keys(s.admin.scripts.libraries.byName))
	if err != nil || len(saved) != 3 || !slices.Equal(names, []string{"newer", "own"}) {
		t.Errorf("%d entries are saved, and %q installed: %v", len(saved), names, err)
	}
	err = s.editLibraries(func() error {
		return s.admin.scripts.libraries.replace(func(byName map[string]*library) error {
			delete(byName, "newer")
			return nil
		})
	})
	if err != nil || s.admin.scripts.libraries.find([]byte("f")) != nil {
		t.Errorf("the deletion of the newer library fails, or brings the older one back: %v", err)
	}
	file.data[len(file.data)/2]++
	if other, _ := startMember(t); other.srv.KeepSharedLibraries(file) == nil {
		t.Error("a damaged file is accepted")
	}
}

func FuzzLedgerEntries(f *testing.F) {
	b := encodeLedger("c", []entry{libraryAt(1, "a", "f", "x"), scriptAt(2, "return 1")})
	f.Add(b[len(ledgerMagic) : len(b)-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _, _ = decodeLedger(b)
		msg := unflatten(b)
		cluster, entries := string(msg.word()), msg.entries()
		if of, again, err := decodeLedger(encodeLedger(cluster, entries)); err != nil || of != cluster || !slices.Equal(again, entries) {
			t.Errorf("%v becomes %v: %v", entries, again, err)
		}
	})
}
