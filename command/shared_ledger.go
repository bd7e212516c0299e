package command

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// entryKind says what an entry of a ledger describes. The numbers are sent and stored, and must not change.
type entryKind uint8

const (
	scriptEntry  entryKind = 0 // the name is the SHA-1 of the text
	flushEntry   entryKind = 1 // the latest SCRIPT FLUSH, which ends all scripts with earlier stamps
	libraryEntry entryKind = 2 // an empty text means that the library was deleted
)

type entryKey struct {
	kind entryKind
	name string
}

// entry is the latest change of a script or a library.
type entry struct {
	entryKey
	text   string
	stamp  uint64 // orders the changes in the whole cluster
	number uint64 // orders the entries of one ledger by their arrival
}

// after reports whether e wins over another entry with its key.
func (e entry) after(other entry) bool {
	return e.stamp > other.stamp || e.stamp == other.stamp && e.text > other.text
}

const (
	maxDeletedLibraries = 10_000  // that a ledger remembers
	ledgerPage          = 4 << 20 // bytes from which no further entry is added to an answer
)

// ledger has the scripts and libraries that the members share. Ledgers that have got the same entries are equal, in whatever
// order these came, unless they had to drop some.
type ledger struct {
	entries map[entryKey]entry
	number  uint64 // of the last entry
	latest  uint64 // the greatest stamp
	floor   uint64 // scripts up to this stamp were flushed or dropped

	scripts, scriptBytes int
}

// stamp returns the stamp for a new change. now is the cluster's time in ms.
func (l *ledger) stamp(now int64) uint64 { return max(uint64(now)<<10, l.latest+1) }

// wants reports whether an entry is news.
func (l *ledger) wants(e entry) bool {
	return e.after(l.entries[e.entryKey]) && (e.kind != scriptEntry || e.stamp > l.floor)
}

// put adds an entry if it is news. It returns the names of the scripts that have gone.
func (l *ledger) put(e entry) (gone []string) {
	if !l.wants(e) {
		return nil
	}
	if l.entries == nil {
		l.entries = map[entryKey]entry{}
	}
	if _, known := l.entries[e.entryKey]; !known && e.kind == scriptEntry {
		l.scripts++
		l.scriptBytes += len(e.text)
	}
	l.number++
	e.number, l.latest = l.number, max(l.latest, e.stamp)
	l.entries[e.entryKey] = e
	switch {
	case e.kind == flushEntry:
		l.floor = max(l.floor, e.stamp)
		return l.dropScripts(l.floor)
	case l.scripts > maxScripts || l.scriptBytes > maxScriptBytes:
		l.floor = l.oldScripts()
		return l.dropScripts(l.floor)
	}
	return nil
}

// byAge returns the entries of a kind, the oldest first.
func (l *ledger) byAge(kind entryKind) (all []entry) {
	for _, e := range l.entries {
		if e.kind == kind {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return cmp.Or(cmp.Compare(a.stamp, b.stamp), cmp.Compare(a.name, b.name)) })
	return all
}

// oldScripts returns the stamp up to which scripts must go, so that an eighth of the cache is free. The newest one stays.
func (l *ledger) oldScripts() (upTo uint64) {
	all, size := l.byAge(scriptEntry), l.scriptBytes
	for len(all) > 1 && (len(all) > maxScripts/8*7 || size > maxScriptBytes/8*7) {
		upTo, size, all = all[0].stamp, size-len(all[0].text), all[1:]
	}
	return upTo
}

// dropScripts removes the scripts up to a stamp, and returns their names.
func (l *ledger) dropScripts(upTo uint64) (gone []string) {
	return l.forget(func(e entry) bool { return e.kind == scriptEntry && e.stamp <= upTo })
}

// forget removes the chosen entries, and returns the names of the scripts among them.
func (l *ledger) forget(chosen func(entry) bool) (gone []string) {
	for k, e := range l.entries {
		if !chosen(e) {
			continue
		}
		delete(l.entries, k)
		if k.kind == scriptEntry {
			l.scripts--
			l.scriptBytes -= len(e.text)
			gone = append(gone, k.name)
		}
	}
	return gone
}

// libraries returns the entries of libraries, the oldest first. It forgets the oldest deletions if there are too many.
func (l *ledger) libraries() []entry {
	all := l.byAge(libraryEntry)
	deleted := slices.DeleteFunc(slices.Clone(all), func(e entry) bool { return e.text != "" })
	if len(deleted) <= maxDeletedLibraries {
		return all
	}
	for _, e := range deleted[:len(deleted)-maxDeletedLibraries] {
		delete(l.entries, e.entryKey)
	}
	return l.byAge(libraryEntry)
}

// since returns the first entries that have arrived after a number, and the number with which to go on.
func (l *ledger) since(number uint64) (page []entry, next uint64) {
	if number >= l.number {
		return nil, l.number
	}
	page = slices.DeleteFunc(slices.Collect(maps.Values(l.entries)), func(e entry) bool { return e.number <= number })
	slices.SortFunc(page, func(a, b entry) int { return cmp.Compare(a.number, b.number) })
	size := 0
	for i, e := range page {
		if size >= ledgerPage {
			return page[:i], page[i-1].number
		}
		size += len(e.name) + len(e.text)
	}
	return page, l.number
}

func (msg *message) putEntries(all []entry) {
	msg.put(len(all))
	for _, e := range all {
		msg.put(int(e.kind))
		msg.putNumber(e.stamp)
		msg.putWord([]byte(e.name))
		msg.putWord([]byte(e.text))
	}
}

// entries reads what putEntries has written.
func (msg *message) entries() (all []entry) {
	for range msg.upTo(len(msg.words)) {
		kind, stamp := entryKind(msg.upTo(int(libraryEntry))), min(msg.number(), math.MaxInt64)
		all = append(all, entry{entryKey: entryKey{kind, string(msg.word())}, text: string(msg.word()), stamp: stamp})
	}
	return all
}
