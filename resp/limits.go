package resp

import "time"

// Limits are the limits for clients. Sizes are in bytes. A Limits value must not be changed after
// it was given to a Server; SetLimits replaces it.
type Limits struct {
	MaxBulk    int // one argument (proto-max-bulk-len)
	MaxArgs    int // arguments of a command
	MaxInline  int // an inline command, or a length line
	MaxQuery   int // a client's unfinished command (client-query-buffer-limit)
	MaxClients int // connections (maxclients)
	// ClientMemory limits the buffers of all clients together (maxmemory-clients). Above it the
	// largest client is closed. 0 means no limit.
	ClientMemory int64
	Normal       OutputLimit // clients that send commands
	PubSub       OutputLimit // clients that receive messages
	IdleTimeout  time.Duration
	KeepAlive    time.Duration // the idle time before TCP keepalive; 0 means off
	// Gather is the longest pause in which a busy loop lets requests arrive: see gathering.
	Gather time.Duration
	// Protected rejects connections that do not come from this machine.
	Protected bool
}

// OutputLimit limits the replies and messages that wait for one client. The client is closed when
// they exceed Hard bytes, or exceed Soft bytes for SoftTime. 0 means no limit.
type OutputLimit struct {
	Hard, Soft int64
	SoftTime   time.Duration
}

// DefaultLimits returns the limits of a server without other settings. They are those of Redis,
// except for Normal.Hard and ClientMemory, which Redis does not limit.
func DefaultLimits() Limits {
	return Limits{
		MaxBulk:      512 << 20,
		MaxArgs:      1 << 20,
		MaxInline:    64 << 10,
		MaxQuery:     1 << 30,
		MaxClients:   10000,
		ClientMemory: 4 << 30,
		Normal:       OutputLimit{Hard: 1 << 30},
		PubSub:       OutputLimit{Hard: 32 << 20, Soft: 8 << 20, SoftTime: time.Minute},
		KeepAlive:    5 * time.Minute,
		Gather:       150 * time.Microsecond,
	}
}

// Limits without a setting.
const (
	// A client that has not authenticated may send this many arguments of this many bytes, as in
	// Redis.
	untrustedArgs = 10
	untrustedBulk = 16 << 10

	// flushAt is the number of reply bytes that are written before the pipeline has ended.
	flushAt = 64 << 10
	// pauseAt is the number of reply bytes that may wait for a client before it is no longer
	// served. It is this large because many clients write a whole pipeline before they read: if the
	// server stopped reading, both sides would wait forever. When the buffers of all clients exceed
	// half of ClientMemory, flushAt is used instead.
	pauseAt = 64 << 20
	// readSize is the size of a loop's read buffer. keepBuffer is the largest empty buffer that a
	// loop or a session keeps. keepSpare limits the reply buffers that a loop keeps for its
	// sessions, all together. It has room for as many small ones as there are sessions in a round:
	// with less room, a round of 50 clients left 34 buffers to the garbage collector, which then
	// ran 90 times a second.
	readSize   = 64 << 10
	keepBuffer = 256 << 10
	keepSpare  = maxEvents * bufferSize
	// turnBytes is the number of bytes that a loop moves for one client, in each direction, before
	// it serves the others.
	turnBytes = 1 << 20
	// maxEvents is the number of sockets that a loop serves in one round.
	maxEvents = 128
	// maxLaters is the number of outstanding replies of a session. At this limit, the session
	// executes no further commands until one of the replies is known.
	maxLaters = 1024
)
