package resp

import "errors"

// Guest is a connection to another node that a loop serves besides its sessions. The loop calls its
// methods on its own goroutine, one at a time, between the turns of its sessions. They must not
// block.
//
// So everything that one round of a loop sends to another node leaves in one write, and no
// goroutine must be woken for it. The same holds for the replies to clients that follow from one
// batch of the node's answers.
type Guest interface {
	// Ready is called when bytes have arrived, or the end of the connection. Carried.Read returns
	// them. Ready must read some. If it leaves others, it is called again, in this round or the next. An
	// error ends the connection.
	Ready() error
	// Flush is called at the end of a round of the loop if Carried.Soon was called. It is also
	// called when the connection accepts more, if it did not accept all bytes of a Carried.Write.
	// An error ends the connection.
	Flush() error
	// Gone is the last call. The connection is closed, and err says why.
	Gone(err error)
}

// ErrLoopEnded is the error that Gone receives when the Server was closed.
var ErrLoopEnded = errors.New("resp: the connection loop has ended")
