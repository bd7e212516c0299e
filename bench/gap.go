package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// gapCase is the failure of a node and the settings of the clients that meet it.
type gapCase struct {
	pause    bool // the node is paused; otherwise it is killed
	settings clientSettings
	looks    bool // the clients write with SETNX, which needs a leader
}

func (c gapCase) String() string {
	if c.pause {
		return "pause, " + c.settings.name
	}
	if c.looks {
		return "kill -9, SETNX, " + c.settings.name
	}
	return "kill -9, " + c.settings.name
}

// gap measures with clients that write all the time. It reports the longest time without a
// successful write after a node dies or hangs, and the number of lost writes.
func gap(b *bench) (all []stage) {
	for _, c := range []gapCase{
		{false, defaults, false}, {false, tuned, false}, {false, defaults, true}, {true, defaults, false}, {true, tuned, false},
	} {
		st := b.beside(c.String(), 0)
		st.subjects = append(b.rldbClusters(3), b.redisClusters(3, "--cluster-node-timeout", fmt.Sprint(b.opt.nodeTimeout))...)
		st.alone = true
		st.prepare = func(ctx context.Context, t *trial) error { return t.gap(ctx, c) }
		all = append(all, st)
	}
	return all
}

// gap makes a node fail while clients write. It is the second node, because no node treats that one
// specially.
func (t *trial) gap(ctx context.Context, c gapCase) error {
	victim := t.c.nodes[1]
	m, err := slotMapOf(ctx, t.c.nodes[0].addr)
	if err != nil {
		return err
	}
	var hurt [slots]bool
	for slot, addr := range m {
		hurt[slot] = addr == victim.addr
	}
	if !slices.Contains(hurt[:], true) {
		return errors.New("the node that is to fail serves no slots")
	}
	w := startWriters(ctx, t.c.addrs(), c.settings, &hurt, t.keys, c.looks)
	defer w.end()
	from, again, err := t.strike(ctx, w, victim, c.pause)
	if err != nil {
		return err
	}
	to := w.now()
	w.end()
	lost, err := w.lost(ctx, t.c.addrs())
	if err != nil {
		return err
	}
	if err := w.firstError(); err != nil {
		t.b.logf("the first of %d errors: %.200v", w.fails.Load(), err)
	}
	gap := gapOf(w.acks, from, to)
	missing := ""
	if lost > 0 { // a median would hide it
		missing = fmt.Sprintf("%d in round %d", lost, t.round)
	}
	t.file(reading{figures: []figure{
		{name: "no write to its keys", unit: "s", value: gap.Seconds(), note: t.b.explain(from, gap, again)},
		{name: "acknowledged writes lost", value: float64(lost), note: missing},
	}}, true)
	return nil
}

// explain returns what one must know to understand a gap.
func (b *bench) explain(from, gap time.Duration, again bool) string {
	switch {
	case !again:
		return fmt.Sprintf("its keys could not be written again within %v", b.opt.gapMost)
	case byOldMap(from, gap):
		return fmt.Sprintf("the gap of %.1f s is go-redis's: unless a MOVED tells it to, it asks for a new map only %v after"+
			" the last, and keeps trying the node that failed until then", gap.Seconds(), mapEvery)
	}
	return ""
}

// gapAfter is how long the clients go on after the node was resumed.
const gapAfter = 3 * time.Second

// strike lets the clients write, makes the node fail, and waits until they can write again. It
// returns the time of the failure, and whether they could write again.
func (t *trial) strike(ctx context.Context, w *writers, victim *server, pauses bool) (
	from time.Duration, again bool, err error,
) {
	most := t.b.opt.gapMost
	if well, err := w.waitCalm(ctx, most); err != nil || !well {
		return 0, false, errors.Join(err, errors.New("the clients cannot write before anything fails"), w.firstError())
	}
	from = w.now()
	if !pauses {
		if err := victim.end(syscall.SIGKILL); err != nil {
			return from, false, err
		}
		again, err = w.waitCalm(ctx, most)
		return from, again, err
	}
	if err := victim.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		return from, false, err
	}
	again, err = w.waitCalm(ctx, most)
	if err == nil {
		err = pause(ctx, t.b.opt.gapPause-(w.now()-from))
	}
	if err := errors.Join(err, victim.cmd.Process.Signal(syscall.SIGCONT)); err != nil {
		return from, again, err
	}
	return from, again, pause(ctx, gapAfter)
}

// ack is an acknowledged write.
type ack struct {
	at   time.Duration // since the clients started
	n    int           // number of the write among those of its client
	hurt bool          // the key belonged to the node that fails
}

// gapOf returns the longest part of the time between two moments without an acknowledged write to a
// key of the failed node. writers holds the acknowledged writes of each client.
func gapOf(writers [][]ack, from, to time.Duration) time.Duration {
	all := slices.Concat(writers...)
	slices.SortFunc(all, func(a, b ack) int { return cmp.Compare(a.at, b.at) })
	var most time.Duration
	last := from
	for _, a := range all {
		if a.at > from && a.at < to && a.hurt {
			most = max(most, a.at-last)
			last = a.at
		}
	}
	return max(most, to-last)
}

// mapEvery is how often go-redis fetches a new slot map by itself. Before that it fetches one only
// when it receives MOVED, not when a node does not answer. So if other nodes take over and no other
// slots move, it keeps trying the dead node until then.
const mapEvery = 60 * time.Second

// byOldMap reports whether a gap after a fault ended when the client fetched its next map. The
// client started at time 0. Such a gap shows how long go-redis keeps its old map, and not when the
// cluster recovered.
func byOldMap(from, gap time.Duration) bool {
	over := (from + gap) % mapEvery
	return gap > mapEvery/2 && (over < 2*time.Second || over > mapEvery-time.Second)
}
