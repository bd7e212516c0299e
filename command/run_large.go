package command

import (
	"github.com/rldb/rldb/engine"
)

// A command with large arguments, or one that makes a large value from small arguments, is started
// without trying it first, because the connection loop must not copy megabytes while other clients
// wait. If an existing value is large, the engine reports it.

// large reports whether the arguments make the command large. Large arguments are still in the
// session's own buffer. If the command changes only a part of a value, the value may be large already.
func (c *call) large() bool {
	return c.s.Input() >= engine.Large && wordBytes(c.Args) >= engine.Large || !c.row.has(partial) && c.row.large(c.Args)
}

// large reports whether the commands of the segment together are large.
func (x *exec) large() bool {
	n := 0
	for i := range x.segment {
		if x.segment[i].row.large(x.segment[i].args) {
			return true
		}
		n += wordBytes(x.segment[i].args)
	}
	return n >= engine.Large
}

func (r *row) large(args [][]byte) bool {
	return r.grows != nil && r.grows(args) >= engine.Large
}
