package lua

import (
	"errors"
	"time"

	"github.com/rldb/rldb/lua/internal/vm"
)

// The bounds of a script. The machine also ends it after the time that its Run allows. The bounds of its text and its
// stacks are in the packages syntax and vm.
const (
	// MaxMemory is the memory in bytes that a script may use. Garbage does not count. The memory is measured from time
	// to time, so a script can exceed it by an eighth for a moment.
	MaxMemory = 256 << 20

	maxReply   = 4 * MaxMemory // bytes of a result
	maxUnpack  = 8000          // arguments and results of a function such as unpack
	maxPattern = 10_000        // nested parts of a pattern
)

// Errors that end a script, whatever it does about errors. Run returns them.
var (
	ErrKilled = errors.New("the script was killed")
	ErrMemory = errors.New("not enough memory")
)

// limits returns the limits of a script that may take a time, and ends with the error late after it.
func limits(limit time.Duration, late error) vm.Limits {
	if late == nil {
		late = ErrKilled
	}
	return vm.Limits{Time: limit, Memory: MaxMemory, Late: late, Killed: ErrKilled, TooMuch: ErrMemory}
}
