package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rldb/rldb/command/internal/datatype"
)

// table finds rows by name. It does not change once clients are served.
type table struct {
	byName map[string]*row
	rows   []*row          // sorted by name
	all    map[string]*row // also the removed ones, which nodes still send each other
}

// maxName is the length of the longest name. Longer words are not commands.
const maxName = 32

// allRows returns the whole command table: the commands on values, and those of this package. Each group has files of
// its own.
func allRows() []row {
	all := rowsOfValues(datatype.Rows())
	for _, group := range []struct {
		name string // of the rows that name no other group
		rows []row
	}{
		{"generic", slices.Concat(databaseRows(), keyspaceRows(), exportRows(), []row{waitRow(), waitAOFRow()})},
		{"transactions", transactionRows()}, {"connection", connectionRows()}, {"server", serverRows()},
		{"pubsub", pubsubRows()}, {"scripting", scriptingRows()}, {"cluster", clusterRows()}, {"string", rldbRows()},
	} {
		for _, r := range group.rows {
			r.group = cmp.Or(r.group, group.name)
			if r.has(wholeRecord) { // it cannot be a part of a transaction on values
				r.flags |= noMulti | noscript
			}
			all = append(all, r)
		}
	}
	return all
}

// stringGroups are the groups of commands on strings.
var stringGroups = []string{"string", "bitmap", "hyperloglog"}

// newTable builds the table. n is the number of rows, including subcommands. It panics if a row is
// inconsistent, because that is a programming error.
func newTable() (t *table, n int) {
	t = buildTable(allRows(), nil, &n)
	t.all = maps.Clone(t.byName)
	t.all["swapdb"].withAll = swapRow(*t.all["swapdb"])
	return t, n
}

func buildTable(rows []row, parent *row, n *int) *table {
	t := &table{byName: make(map[string]*row, len(rows))}
	for i := range rows {
		r := &rows[i]
		r.full, r.parent, r.index = r.name, parent, *n
		if parent != nil {
			r.full = parent.name + "|" + r.name
			r.group = parent.group
		}
		if r.access != "" && r.keys == nil {
			r.first, r.step = cmp.Or(r.first, 1), cmp.Or(r.step, 1)
			r.last = cmp.Or(r.last, r.first)
		}
		if r.has(readonly) && r.onValues() && !slices.Contains(stringGroups, r.group) {
			r.flags |= anyType
		}
		if r.mayBeInSeries() {
			r.flags |= inSeries
		}
		if r.group == "pubsub" || r.group == "scripting" && !r.has(allowBusy) {
			r.flags |= usesShared
		}
		r.accesses = r.accessParts()
		*n++
		if t.byName[r.name] != nil || len(r.name) > maxName || r.run == nil && r.sub == nil {
			panic(fmt.Sprintf("command table: row %q is a duplicate, has too long a name, or has no handler", r.full))
		}
		if r.sub != nil {
			r.table = buildTable(r.sub, r, n)
		}
		t.byName[r.name] = r
		t.rows = append(t.rows, r)
	}
	slices.SortFunc(t.rows, func(a, b *row) int { return strings.Compare(a.name, b.name) })
	return t
}

// find returns the row with a name, in any case, or nil.
func (t *table) find(name []byte) *row {
	var buf [maxName]byte
	if len(name) > maxName {
		return nil
	}
	for i, c := range name {
		if c >= 'A' && c <= 'Z' {
			c += 'a' - 'A'
		}
		buf[i] = c
	}
	return t.byName[string(buf[:len(name)])]
}

// RemoveCommand makes a command unknown to clients and scripts, and reports whether there is such a command.
// It must be called before the first client connects.
func (s *Server) RemoveCommand(name string) bool {
	t, name := s.table, strings.ToLower(name)
	delete(t.byName, name)
	t.rows = slices.DeleteFunc(t.rows, func(r *row) bool { return r.name == name })
	return t.all[name] != nil
}

// lookup returns the row of a command or of its subcommand. r is nil if the command is unknown. sub
// is false if the subcommand is unknown; r is the row of the command then.
func (t *table) lookup(args [][]byte) (r *row, sub bool) {
	r = t.find(args[0])
	if r == nil || r.table == nil || len(args) < 2 {
		return r, true
	}
	if s := r.table.find(args[1]); s != nil {
		return s, true
	}
	return r, false
}
