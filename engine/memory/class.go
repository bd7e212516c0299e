package memory

import "math/bits"

// class is a kind and size of object. Entries, tables and nodes never share a class, so the class
// of an object tells its kind:
//
//	1 … entryClasses           entries, by bytes
//	tableClass(1) …            tables, by cells
//	nodeClass                  index nodes
//	bigClass                   entries too large for any class, each in a slab of its own
//	bigClass+1 …               cached entries, by bytes: see engine.Change
type class uint16

const (
	// entrySteps is the number of entry classes for each doubling of the size. Rounding up wastes
	// at most 1/16 of an entry, and 2 to 3 % on average. Sizes are multiples of minStep. With 4
	// instead, bitcask's index would take 2 more bytes for each key, because its entries have 42
	// bytes or a few more.
	entrySteps = 16
	minStep    = 2
	maxEntry   = 128 << 10 // bytes; larger entries are big

	// tableSteps is the number of table classes for each doubling of the size. So a table grows by
	// an eighth.
	tableSteps = 8
	maxTable   = 16 << 10 // cells

	entryClasses = entrySteps + entrySteps*12 // 12 doublings from 32 bytes to maxEntry
	tableClasses = tableSteps + tableSteps*11 // 11 doublings from 8 cells to maxTable

	nodeClass = class(entryClasses + tableClasses + 1)
	bigClass  = nodeClass + 1
	classes   = int(bigClass) + 1 + entryClasses
)

// entryClass returns the class for an entry of n bytes. It is the smallest one that holds the
// entry. If whole cache lines take little more, it is the class of these, so that an access touches
// no extra line.
func entryClass(n int) class {
	if n > maxEntry {
		return bigClass
	}
	if lines := (n + cacheLine - 1) &^ (cacheLine - 1); (lines-n)*entrySteps <= n {
		n = lines
	}
	return class(step((n+minStep-1)/minStep, entrySteps))
}

// tableClass returns the smallest class that holds n cells, n ≤ maxTable.
func tableClass(n int) class {
	return class(entryClasses + step(n, tableSteps))
}

func (c class) isEntry() bool { return c <= entryClasses || c >= bigClass }
func (c class) isTable() bool { return c > entryClasses && c < nodeClass }

// cells returns the capacity of a table of class c.
func (c class) cells() int { return units(int(c)-entryClasses, tableSteps) }

// bytes returns the size of an object of class c, which must not be bigClass: its objects have no
// common size.
func (c class) bytes() int {
	switch {
	case c <= entryClasses:
		return minStep * units(int(c), entrySteps)
	case c > bigClass:
		return (c - bigClass).bytes()
	case c < nodeClass:
		return cellBytes * c.cells()
	default:
		return nodeBytes
	}
}

// step returns the number of the smallest step of at least n ≥ 1 units. The first `steps` steps
// have 1, 2, 3 … units, and each further `steps` steps double the size.
func step(n, steps int) int {
	if n <= steps {
		return n
	}
	octave := bits.Len(uint(n-1)/uint(steps)) - 1
	return steps*(octave+1) + (n-1-steps<<octave)>>octave + 1
}

// units is the inverse of step. It returns the size of step i ≥ 1.
func units(i, steps int) int {
	if i <= steps {
		return i
	}
	octave := (i - 1 - steps) / steps
	return (steps + (i-1)%steps + 1) << octave
}
