package resp

import (
	"math/bits"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

// mapFrom is the size from which an input buffer is mapped memory. Such a buffer grows without
// being copied, and returns to the system immediately.
const mapFrom = 1 << 20

// addInput appends new bytes to the input.
func (s *Session) addInput(fresh []byte) {
	for len(fresh) > 0 {
		n := copy(s.growInput(), fresh)
		s.in, fresh = s.in[:len(s.in)+n], fresh[n:]
	}
}

// growInput makes room for reading after s.in. The room is for what is known to come, but never for
// more than was already received: a client cannot take memory by announcing a large argument.
func (s *Session) growInput() []byte {
	free := cap(s.in) - len(s.in)
	need := s.scan.need()
	if left := need - len(s.in); free > 0 && (free >= left && left > 0 || free >= minRead) {
		return s.in[len(s.in):cap(s.in)]
	}
	size := max(2*cap(s.in), bufferSize)
	if need > len(s.in) && need < size {
		size = need
	}
	s.resizeInput(size)
	return s.in[len(s.in):cap(s.in)]
}

// resizeInput moves the input to a buffer of at least size bytes. size must be more than the
// present capacity.
func (s *Session) resizeInput(size int) {
	old, was := s.in, s.mapped
	if size >= mapFrom {
		if was {
			if grown, ok := remapBuffer(old, size); ok {
				s.in = grown[:len(old)]
				return
			}
		} else if grown, ok := mapBuffer(size); ok {
			s.in, s.mapped = grown[:copy(grown, old)], true
			s.srv.recycle(old, false)
			return
		}
	}
	s.in, s.mapped = append(s.srv.buffers.get(max(size, bufferSize)), old...), false
	s.srv.recycle(old, was)
}

// dropInput releases the input buffer.
func (s *Session) dropInput() {
	if s.in != nil {
		old, mapped := s.in, s.mapped
		s.in, s.mapped = nil, false
		s.srv.recycle(old, mapped)
	}
}

// recycle takes a buffer that is no longer used.
func (s *Server) recycle(b []byte, mapped bool) {
	switch {
	case mapped && cap(b) >= largeBuffer:
		s.wg.Go(func() { unmapBuffer(b) }) // this may take tens of milliseconds
	case mapped:
		unmapBuffer(b)
	default:
		s.buffers.put(b)
		s.dropped(b)
	}
}

// Input returns the number of bytes in the session's own buffer: the command being executed and the
// input after it. It is 0 for short input, which is in the buffer of the loop.
func (s *Session) Input() int { return len(s.in) }

// Drained returns how often all input was used up. If it does not change between two commands, the
// client sent the second one without waiting for the reply to the first.
func (s *Session) Drained() uint64 { return s.drained }

// Arrivals returns how often bytes have arrived. If it does not change between commands, all of
// them had arrived before the first was executed.
func (s *Session) Arrivals() uint64 { return s.arrivals }

// arrived counts an arrival of bytes.
func (s *Session) arrived() {
	s.active.Store(nowMilli())
	s.arrivals++
}

// Kept is input that a command uses after Do has returned, because its arguments are parts of it.
// The command calls Release and the session calls Forget when they no longer need it. Its memory is
// released after both calls.
type Kept struct {
	srv    *Server
	b      []byte
	mapped bool
	users  atomic.Int32
	// orphan says that the session is closed, but srv.mem still counts the input. It is set before
	// the session's own use ends.
	orphan bool
}

// Keep keeps the arguments of the current command valid after Do has returned, without copying
// them. It returns nil if they are not in the session's own buffer.
func (s *Session) Keep() *Kept {
	if s.in == nil {
		return nil
	}
	k := &Kept{srv: s.srv, b: s.in, mapped: s.mapped}
	k.users.Store(2)
	s.in, s.mapped = nil, false
	s.kept, s.keeping = append(s.kept, k), true
	return k
}

// Release says that only the session may still read the arguments. The command must call it once,
// from any goroutine.
func (k *Kept) Release() {
	if k.endUse() && k.mapped { // otherwise the garbage collector releases it
		unmapBuffer(k.b)
	}
}

// endUse must be called by each of the users. It returns true for the last one.
func (k *Kept) endUse() bool {
	if k.users.Add(-1) > 0 {
		return false
	}
	if k.orphan {
		k.srv.mem.Add(-int64(cap(k.b)))
	}
	return true
}

// Forget says that the command has ended. When a session closes, this happens for all commands.
func (s *Session) Forget(k *Kept) {
	if i := slices.Index(s.kept, k); i >= 0 {
		s.kept = slices.Delete(s.kept, i, i+1)
		if k.endUse() {
			s.srv.recycle(k.b, k.mapped)
		}
	}
}

// orphanKept forgets all kept input of a session that closes. The server still counts input that
// commands use until they release it.
func (s *Session) orphanKept() {
	for len(s.kept) > 0 {
		k := s.kept[0]
		k.orphan = true
		s.srv.mem.Add(int64(cap(k.b)))
		s.Forget(k)
	}
}

// keptBytes returns the size of the kept input. The list is short, because a command that keeps a
// large argument stops the session's input.
func (s *Session) keptBytes() (n int) {
	for _, k := range s.kept {
		n += cap(k.b)
	}
	return n
}

const (
	// bufferSize is the initial size of a session's input buffer, and minRead is the smallest room
	// for a read.
	bufferSize = 16 << 10
	minRead    = 2 << 10
	// leastPooled is the size of the smallest buffers in a bufferPool.
	leastPooled = 1 << 10
)

// bufferPool recycles buffers for input and replies. Their sizes are the powers of two from leastPooled to 4 MB. A new
// buffer must be cleared, causes page faults, and makes the collector run; that costs more than a large command itself.
// Sessions hold buffers only while they have bytes in them, and the collector frees those that stay unused for two of
// its cycles.
type bufferPool [13]sync.Pool

// poolIndex returns the index of the pool whose buffers hold n bytes, or len(bufferPool) if there
// is none.
func poolIndex(n int) int {
	return min(bits.Len(uint(max(n-1, 0)/leastPooled)), len(bufferPool{}))
}

// get returns an empty buffer with room for n bytes. The bytes beyond its length may be another
// client's.
func (p *bufferPool) get(n int) []byte {
	c := poolIndex(n)
	if c == len(p) {
		return make([]byte, 0, n)
	}
	if b, ok := p[c].Get().(*byte); ok {
		return unsafe.Slice(b, leastPooled<<c)[:0]
	}
	return make([]byte, 0, leastPooled<<c)
}

func (p *bufferPool) put(b []byte) {
	if c := poolIndex(cap(b)); c < len(p) && cap(b) == leastPooled<<c {
		p[c].Put(unsafe.SliceData(b))
	}
}

// largeBuffer is the size from which a dropped buffer causes a garbage collection of its own. The
// normal pace of the collector depends on the whole heap, so it could keep a few dropped buffers of
// hundreds of megabytes for a long time.
const largeBuffer = 16 << 20

// reclaimer returns the memory of dropped buffers to the system. One collection runs at a time.
// Buffers dropped meanwhile share the next one.
type reclaimer struct {
	wanted  atomic.Bool
	running atomic.Bool
}

// dropped must be called with each buffer that is no longer used.
func (s *Server) dropped(b []byte) {
	if cap(b) < largeBuffer {
		return
	}
	s.reclaim.wanted.Store(true)
	if s.reclaim.running.Swap(true) {
		return
	}
	s.wg.Go(func() {
		for again := true; again; {
			for s.reclaim.wanted.Swap(false) {
				debug.FreeOSMemory()
			}
			s.reclaim.running.Store(false)
			// A call of dropped between the two lines above has seen it running.
			again = s.reclaim.wanted.Load() && !s.reclaim.running.Swap(true)
		}
	})
}
