package peer

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
)

// outbox holds the frames that wait to be written to one connection, in the form that they have on the wire. Any
// goroutine may add frames. One goroutine at a time writes everything that waits together: the one that calls Flush,
// or the one for which release returns true.
//
// mu is not held during a write.
type outbox struct {
	most  int64         // maximum of bytes
	bytes atomic.Int64  // that wait or are being written
	sent  atomic.Uint64 // frames

	mu      sync.Mutex
	late    []late // see soon
	adds    bool   // the writer is calling the functions in late
	queue   []chunk
	free    [][]byte // empty chunks to reuse
	writing bool     // a goroutine writes, or will soon
	held    bool     // see hold
	carried Carried  // nil: there is no connection

	// These fields belong to the writer.
	adding []late
	taken  []chunk
	at     int // number of chunks of taken that are written
	off    int // number of bytes of the next one that are written
}

// chunk has whole frames.
type chunk struct {
	b      []byte
	frames int
	lent   *[]byte // has b, or is nil
}

const (
	// batch is the maximum number of chunks that the writer takes at a time.
	batch = 16
	// chunkSize is the size of a chunk for small frames. A larger frame gets its own chunk. At most freeChunks empty
	// ones are kept.
	chunkSize  = 32 << 10
	freeChunks = 2
)

func newOutbox(most int64) *outbox { return &outbox{most: most} }

// parcel is a frame on its way into an outbox.
type parcel struct {
	frame
	chunk []byte  // its own chunk, which is made before any lock is taken; nil for a small frame
	lent  *[]byte // has chunk, or is nil
	due   bool    // a function that was given to soon adds it
}

// late is what enters the queue only when it is about to be written: the frame of a function that was given to soon,
// or a frame that was added after that.
type late struct {
	add  func() // nil: it is the frame
	then parcel
}

func wrap(f frame) parcel {
	p := parcel{frame: f}
	if p.size() <= chunkSize {
		return p
	}
	p.lent = takeBuffer(p.size())
	if p.lent != nil {
		p.chunk = appendFrame((*p.lent)[:0], f)
	} else {
		p.chunk = appendFrame(make([]byte, 0, p.size()), f)
	}
	return p
}

func (p *parcel) size() int { return headerSize + len(p.payload) }

// add copies a frame into the outbox. It returns false if there is no room. An empty outbox has room for one frame of
// any size.
func (o *outbox) add(f frame) bool {
	p := wrap(f)
	return o.put(&p)
}

func (o *outbox) put(p *parcel) bool {
	size := int64(p.size())
	if now := o.bytes.Add(size); now > o.most && now > size {
		o.bytes.Add(-size)
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if !p.due && (o.adds || len(o.late) > 0) {
		if p.chunk == nil {
			p.payload = bytes.Clone(p.payload)
		}
		o.late = append(o.late, late{then: *p})
	} else {
		o.append(p)
	}
	o.wake()
	return true
}

// soon makes the writer call add before it takes what waits. add may put one frame. That leaves in the same write,
// and before everything that is added from now on, because a write must not be overtaken by a later one of the same
// key.
func (o *outbox) soon(add func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.late = append(o.late, late{add: add})
	o.wake()
}

// wake makes a goroutine write, unless one does already. The caller must hold mu.
func (o *outbox) wake() {
	if o.writing || o.held {
		return
	}
	o.writing = true
	if o.carried != nil {
		o.carried.Soon()
	}
}

// attach sets the connection, or nil if there is none, and sends what waits.
func (o *outbox) attach(c Carried) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.carried = c
	if c != nil && o.writing {
		c.Soon()
	}
}

// gather moves everything in late to the queue. Only the writer may call it.
func (o *outbox) gather() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.adding, o.late = o.late, o.adding[:0]
	o.adds = true
	for i := range o.adding {
		if x := &o.adding[i]; x.add == nil {
			o.append(&x.then)
		} else {
			o.mu.Unlock()
			x.add()
			o.mu.Lock()
		}
		o.adding[i] = late{}
	}
	o.adds = false
}

// append adds a frame to the queue. The caller must hold mu.
func (o *outbox) append(p *parcel) {
	if p.chunk != nil {
		o.queue = append(o.queue, chunk{p.chunk, 1, p.lent})
		return
	}
	if n := len(o.queue); n == 0 || cap(o.queue[n-1].b)-len(o.queue[n-1].b) < p.size() {
		var b []byte
		if n := len(o.free); n > 0 {
			b, o.free = o.free[n-1], o.free[:n-1]
		} else {
			b = make([]byte, 0, chunkSize)
		}
		o.queue = append(o.queue, chunk{b: b})
	}
	last := &o.queue[len(o.queue)-1]
	last.b = appendFrame(last.b, p.frame)
	last.frames++
}

// hold delays the writing of further frames until release. It should be called before many frames are added.
func (o *outbox) hold() {
	o.mu.Lock()
	o.held = true
	o.mu.Unlock()
}

// release ends a hold. If it returns true, the caller must write what was added, because nobody else will.
func (o *outbox) release() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.held = false
	write := !o.writing && len(o.queue)+len(o.late) > 0
	o.writing = o.writing || write
	return write
}

// push writes until nothing waits, or the socket does not accept more. In that case it must be called again when the
// socket does. After an error the connection cannot be used any more.
func (o *outbox) push(c Carried) error {
	for {
		for o.at < len(o.taken) {
			t := &o.taken[o.at]
			n, err := c.Write(t.b[o.off:])
			o.off += n
			o.bytes.Add(-int64(n))
			if err != nil || o.off < len(t.b) {
				return err
			}
			o.sent.Add(uint64(t.frames))
			o.at, o.off = o.at+1, 0
		}
		if !o.take() {
			return nil
		}
	}
}

// take moves chunks from the queue to taken, whose previous chunks have been written. It returns false if nothing
// waits.
func (o *outbox) take() bool {
	o.gather()
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, t := range o.taken {
		giveBuffer(t.lent)
		if cap(t.b) == chunkSize && len(o.free) < freeChunks {
			o.free = append(o.free, t.b[:0])
		}
	}
	n := min(len(o.queue), batch)
	o.writing = n > 0 || len(o.late) > 0
	clear(o.taken)
	o.taken, o.at, o.off = append(o.taken[:0], o.queue[:n]...), 0, 0
	o.queue = slices.Delete(o.queue, 0, n)
	return o.writing
}

// drop removes everything from the outbox. Nobody may be writing.
func (o *outbox) drop() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, q := range o.queue {
		o.bytes.Add(-int64(len(q.b)))
	}
	for i := range o.late {
		if x := &o.late[i]; x.add == nil {
			o.bytes.Add(-int64(x.then.size()))
		}
	}
	for ; o.at < len(o.taken); o.at++ { // not written when the connection broke
		o.bytes.Add(-int64(len(o.taken[o.at].b) - o.off))
		o.off = 0
	}
	clear(o.queue)
	o.queue, o.late, o.writing = o.queue[:0], nil, false
}
