package bitcask

import "github.com/rldb/rldb/engine"

// Start queues t for the pool. Writes have goroutines of their own: they may wait until a merge has
// made room, and reads must not wait with them.
func (e *Engine) Start(t *engine.Txn) {
	pool := e.writers
	if t.Mode == engine.Read {
		pool = e.readers
	}
	pool.Start(engine.Call{Txn: t})
}

// StartScan queues sc for the pool.
func (e *Engine) StartScan(sc *engine.Scan) { e.readers.Start(engine.Call{Scan: sc}) }

// runTxn executes a transaction, and waits for whatever it needs.
func (e *Engine) runTxn(t *engine.Txn) {
	ended, ready := e.admit(t)
	for !ended && !ready {
		t.Err = e.waitForRoom()
		if t.Err != nil {
			break
		}
		ended, ready = e.admit(t)
	}
	if ready {
		o := e.newOp(t)
		o.mayWait = true
		o.run()
		if o.borrowed {
			e.wal.giveBack(o.entries)
		}
		e.freeOp(o)
	}
	if t.Mode != engine.Read && e.ledger.pending.Load() >= e.opts.TailBytes {
		_ = e.wal.flush() // otherwise a connection loop would have to write it all
	}
}

func (e *Engine) runScan(sc *engine.Scan) {
	if !e.TryScan(sc) {
		p := pager{e: e, sc: sc}
		p.run()
	}
}

// waitForRoom waits until there is room in the tail and on the disk.
func (e *Engine) waitForRoom() error {
	if err := e.health.Refusal(); err != nil {
		return err
	}
	e.keeper.wait()
	return e.waitForLog()
}

// waitForLog waits until there is room in the tail, and few complete segments are not durable.
func (e *Engine) waitForLog() error {
	if err := e.health.Refusal(); err != nil {
		return err
	}
	if e.wal.unsettled.Load() >= maxUnsettled {
		return e.wal.sync()
	}
	if e.ledger.pending.Load() < e.opts.TailBytes {
		return nil
	}
	return e.wal.flush()
}
