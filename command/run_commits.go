package command

import (
	"errors"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// commits tracks how much the engine has made as durable as the settings promise. A reply is sent
// only when everything that the client has read or written is. Until then it waits at a gate.
type commits struct {
	safe atomic.Uint64 // an engine.Position
}

// reached records that everything up to pos is durable.
func (m *commits) reached(pos engine.Position) {
	for {
		safe := m.safe.Load()
		if safe >= uint64(pos) || m.safe.CompareAndSwap(safe, uint64(pos)) {
			return
		}
	}
}

func (m *commits) covers(pos engine.Position) bool { return uint64(pos) <= m.safe.Load() }

// dependsOn records that the client's next replies depend on data up to pos. wrote says whether the
// client has written it.
func (w *worker) dependsOn(cl *client, pos engine.Position, wrote bool) {
	cl.readUpTo = max(cl.readUpTo, pos)
	w.upTo = max(w.upTo, pos)
	if wrote {
		cl.wroteUpTo = max(cl.wroteUpTo, pos)
	}
}

// gateFor returns the gate for replies that depend on data up to pos, or nil if they need not wait.
// All sessions of a round share one wait for the engine. The first session starts it for everything
// that the worker has executed.
func (w *worker) gateFor(pos engine.Position) *resp.Gate {
	m := &w.srv.commits
	if m.covers(pos) {
		return nil
	}
	if w.gate == nil || pos > w.gatePos || w.gate.Settled() {
		w.gate, w.gatePos = w.srv.await(w.upTo), w.upTo
	}
	if m.covers(pos) { // usually the engine is done at once
		return nil
	}
	return w.gate
}

// await starts to wait for the engine.
func (s *Server) await(pos engine.Position) *resp.Gate {
	g := new(resp.Gate)
	_ = s.store.Flush() // Await reports the error if it matters to pos
	s.store.Await(pos, func(err error) {
		if err != nil {
			g.Fail(err)
			return
		}
		s.commits.reached(pos)
		g.Open()
	})
	return g
}

// Refused implements resp.Worker. A client that has only read gets its replies, because other
// clients got the same data, and because reads continue while writes are refused.
func (w *worker) Refused(s *resp.Session, err error) string {
	if w.srv.commits.covers(clientOf(s).wroteUpTo) {
		return ""
	}
	return storeError(w.srv.inDoubt(err))
}

// inDoubt returns the error for a write that was executed but could not be made durable because of
// cause. The write may still take effect.
func (s *Server) inDoubt(cause error) error {
	if s.coordinator != nil {
		return coordinator.InDoubt(cause)
	}
	return &unsafeWrite{cause}
}

// unsafeWrite is the error of inDoubt on a standalone node. Its text starts like that for a refused
// write, because clients test for MISCONF, but does not say that the write was refused.
type unsafeWrite struct{ cause error }

func (e *unsafeWrite) Error() string {
	why := "a write or fsync failed"
	if errors.Is(e.cause, engine.ErrDiskFull) {
		why = "the disk is full or failing"
	}
	return "MISCONF Errors writing to the data directory: " + why +
		". The write was carried out but is not safe on disk: it may take effect, or be lost when the node ends."
}

func (e *unsafeWrite) Unwrap() error { return e.cause }

// storeError returns the error reply for a command that failed in the store.
func storeError(err error) string {
	var unmet *coordinator.Error
	var unsafe *unsafeWrite
	switch {
	case errors.As(err, &unmet):
		return unmet.Text
	case errors.As(err, &unsafe):
		return unsafe.Error()
	case errors.Is(err, replica.ErrSealed):
		return "CLUSTERDOWN this node has just started, and asks the others first whether its data is current"
	case errors.Is(err, engine.ErrBroken):
		return "MISCONF Errors writing to the data directory: " + err.Error() +
			". Writes are refused until the node is started again; reads go on."
	case errors.Is(err, engine.ErrDiskFull):
		return "MISCONF Errors writing to the data directory: " + err.Error() +
			". Writes are refused until the disk accepts them again; reads go on."
	case errors.Is(err, engine.ErrCorrupt):
		return "ERR the value of a key is damaged on disk: " + err.Error()
	}
	return "ERR " + err.Error()
}

// Doubt implements resp.Worker. It is called after this node has failed to make a client's writes
// durable. In a cluster the writes have succeeded anyway if W other nodes hold them. If some of
// those nodes have not answered yet, Doubt returns a gate that is settled when they have.
func (w *worker) Doubt(s *resp.Session, err error) *resp.Gate {
	cl := clientOf(s)
	durable := engine.Position(w.srv.commits.safe.Load())
	if cl.written == nil || cl.wroteUpTo <= durable {
		return nil
	}
	g := new(resp.Gate)
	succeeded, known := cl.written.Elsewhere(durable, cl.wroteUpTo, func() { g.Fail(err) })
	if !known {
		return g
	}
	if succeeded {
		cl.wroteUpTo = 0 // the replies do not depend on this node's copies
	}
	return nil
}
