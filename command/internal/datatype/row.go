package datatype

import "slices"

// Row describes a command on values. Dispatch, routing, rights, COMMAND and its documentation all derive from it.
type Row struct {
	Name  string // lower case; of a subcommand only its own word
	Full  string // "xgroup|create"; set by Rows
	Arity int    // number of words, including the name; -n: at least n
	Flags Flag
	// The positions of the keys among the words: the first, the last (negative: from the end) and
	// the distance between them. By default a command with an access has one key, after its name.
	// Keys replaces them if the positions depend on the words.
	First, Last, Step int
	Keys              KeysFunc
	Access            string // what the command does to its keys: "RO access", "RW access update", …
	// Member is the position of a word that names a member or field of the key (negative: from the end), or 0.
	Member int
	// Reads reports whether a MetaOnly command with these words reads old values after all. nil:
	// never.
	Reads func(args [][]byte) bool
	// Overwrites reports whether a write with these words is an overwrite: it does not depend on
	// the old data, not even on whether the key exists. nil: never.
	Overwrites func(args [][]byte) bool
	// Grows returns the minimum length of the value that a command with these words makes, if that
	// can be much longer than the words. nil: it never is.
	Grows func(args [][]byte) int64
	// Patterns says that the command may read keys that its words do not name.
	Patterns bool
	Run      Handler
	Sub      []Row

	// Documentation. COMMAND DOCS parses syntax; docs.go in package command explains its grammar.
	Group      string // set by Rows
	Since      string
	Complexity string
	Summary    string
	Syntax     string
	Categories string // ACL categories in addition to those that follow from the flags
}

// Handler runs a command.
type Handler func(c *Call)

// has reports whether the row has all of the given flags.
func (r *Row) has(f Flag) bool { return r.Flags&f == f }

// helpOf returns the row of a subcommand HELP. It has no handler, because the reply is made from the command table.
func helpOf(since string) Row { return Row{Name: "help", Since: since} }

// Rows returns the commands on values.
func Rows() []Row {
	var all []Row
	for _, group := range []struct {
		name  string
		flags Flag // of all its rows
		rows  []Row
	}{
		{"hash", Typed, hashRows()},
		{"list", Typed, listRows()},
		{"set", Typed, setRows()},
		{"sorted-set", Typed, sortedSetRows()},
		{"stream", Typed, streamRows()},
		{"geo", Typed, geoRows()},
		{"hyperloglog", 0, hyperLogLogRows()},
		{"string", 0, stringRows()},
		{"bitmap", 0, bitmapRows()},
		{"generic", 0, slices.Concat(keyRows(), expiryRows(), dumpRows(), sortRows(), []Row{objectRow()})},
	} {
		for _, r := range group.rows {
			r.Group, r.Full = group.name, r.Name
			r.Flags |= group.flags
			for i := range r.Sub {
				r.Sub[i].Full = r.Name + "|" + r.Sub[i].Name
			}
			all = append(all, r)
		}
	}
	return all
}

// KeysFunc appends the positions of the keys among args to pos. ok is false if args are invalid.
type KeysFunc func(args [][]byte, pos []int) (_ []int, ok bool)

// NumKeysAt returns the KeysFunc of commands whose word at `at` is the number of keys that follow.
func NumKeysAt(at int) KeysFunc {
	return func(args [][]byte, pos []int) ([]int, bool) {
		if at >= len(args) {
			return pos, false
		}
		n, ok := ParseInt(args[at])
		if !ok || n < 0 || n > int64(len(args)-at-1) {
			return pos, false
		}
		for i := range int(n) {
			pos = append(pos, at+1+i)
		}
		return pos, true
	}
}
