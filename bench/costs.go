package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// connections measures the speed with some numbers of connections, and the memory of the largest
// number, idle, in the server. Memory of the kernel's sockets is left out, because it is the same for
// all servers.
func connections(b *bench) (all []stage) {
	for _, n := range b.opt.connections {
		st := b.beside(count(n, "connection"), 100_000, benchmarks([]int{16}, "SET", "GET")...)
		st.clients = n
		all = append(all, st)
	}
	n := slices.Max(b.opt.connections)
	idle := b.beside(count(n, "idle connection"), 0)
	idle.prepare = func(ctx context.Context, t *trial) error {
		ctx, closeAll := context.WithCancel(ctx)
		defer closeAll()
		grown, err := t.c.growth(ctx, func() error { return openIdle(ctx, t.c.nodes[0].addr, n) })
		if err == nil {
			t.note("memory", "MB", grown/1e6)
		}
		return err
	}
	return append(all, idle)
}

// openIdle opens n connections and sends one PING on each. They are closed when ctx ends.
func openIdle(ctx context.Context, addr string, n int) error {
	for i := range n {
		conn, err := net.Dial("tcp", addr)
		if errors.Is(err, syscall.EMFILE) {
			return fmt.Errorf("connection %d: %w: raise the limit (ulimit -Hn) or lower -connections", i+1, err)
		} else if err != nil {
			return err
		}
		c := newClient(ctx, conn, 16) // a small buffer, because there are 10,000
		if err := c.write(appendCommand(nil, "PING")); err != nil {
			return err
		}
		if r, err := c.read(); err != nil || string(r.text) != "PONG" {
			return fmt.Errorf("connection %d: unexpected reply to PING: %q, %v", i+1, r.text, err)
		}
	}
	return nil
}

// durable measures the speed and the costs of a server with many keys on disk and one fsync each
// second, and the speed of SETs that wait for an fsync. The files are in the system's page cache.
func durable(b *bench) (all []stage) {
	for _, fsync := range []string{"everysec", "always"} {
		st := b.beside(fsync, min(b.opt.durableKeys, 1_000_000), benchmarks(b.opt.depths, "SET")...)
		if fsync == "everysec" {
			st.keys.n, st.prepare = b.opt.durableKeys, loadDurably
			st.measures = nil
			for _, reads := range append(benchmarks(b.opt.depths, "GET"), load{zipf: true, depth: 16}.measurement("GET of Zipfian keys, depth 16")) {
				st.measures = append(st.measures, readFiles, reads)
			}
			st.measures = append(append(st.measures, benchmarks(b.opt.depths, "SET")...), restart)
		}
		st.subjects = append(b.rldbs("--engine", "bitcask", "--fsync", fsync),
			b.redises("--appendonly", "yes", "--appendfsync", fsync)...)
		st.alone = true // they go on writing files
		all = append(all, st)
	}
	return all
}

// loadDurably loads the keys and measures what they cost.
func loadDurably(ctx context.Context, t *trial) error {
	n, took := float64(t.keys.n), time.Duration(0)
	grown, err := t.c.growth(ctx, func() error {
		began := time.Now()
		err := loadKeys(ctx, t)
		took = time.Since(began)
		return err
	})
	if err != nil {
		return err
	}
	files, err := folderBytes(t.c.dir)
	if err != nil {
		return err
	}
	t.note("loading, pipelined", "keys/s", n/took.Seconds())
	t.note("memory of a key, its name included", "B", grown/n)
	t.note("disk of a key", "B", float64(files)/n)
	return nil
}

// readFiles brings a server's files into the page cache. Some systems drop what was not used for seconds.
func readFiles(_ context.Context, t *trial) error {
	return filepath.WalkDir(t.c.dir, func(path string, d fs.DirEntry, err error) error {
		var f *os.File
		if err == nil && d.Type().IsRegular() {
			f, err = os.Open(path)
			if err == nil {
				_, err = io.Copy(io.Discard, f)
				f.Close()
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the server has removed it meanwhile
		}
		return err
	})
}

// restart measures how long a server takes to start with its data.
func restart(ctx context.Context, t *trial) error {
	for _, stop := range []struct {
		name   string
		signal syscall.Signal
	}{{"start after a stop", syscall.SIGTERM}, {"start after kill -9", syscall.SIGKILL}} {
		if err := t.c.nodes[0].end(stop.signal); err != nil {
			return err
		}
		began := time.Now()
		if err := t.c.start(ctx); err != nil {
			return err
		}
		t.note(stop.name, "s", time.Since(began).Seconds())
		if err := t.keys.count(ctx, t.c); err != nil {
			return err
		}
	}
	return nil
}

// folderBytes returns the size of the files below a directory, without the servers' logs.
func folderBytes(dir string) (n int64, err error) {
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == serverLog {
			return err
		}
		info, err := d.Info()
		if err == nil {
			n += info.Size()
		}
		return err
	})
	return n, err
}

// growth returns how many bytes the memory of a single server, which was just started, grows during f.
func (c *cluster) growth(ctx context.Context, f func() error) (float64, error) {
	before, err := c.resident()
	if err != nil {
		return 0, err
	}
	if err := f(); err != nil {
		return 0, err
	}
	after, err := c.settled(ctx)
	return float64(after - before), err
}

// resident returns the resident memory of a single server.
func (c *cluster) resident() (int64, error) {
	rss := kilobytes(readAll(fmt.Sprintf("/proc/%d/status", c.pids()[0])), "VmRSS")
	if rss == 0 {
		return 0, errors.New("the server is gone")
	}
	return rss, nil
}

// The memory of a process counts as settled when settleWindow readings differ by at most settleBand
// (a fraction of it). After settleMost the last reading counts.
const (
	settleEvery  = 250 * time.Millisecond
	settleWindow = 24
	settleBand   = 0.002
	settleMost   = 60 * time.Second
)

// settled waits until the resident memory no longer changes, and returns it. A garbage collector
// returns memory for a while after the end of a load.
func (c *cluster) settled(ctx context.Context) (int64, error) {
	var seen []int64
	for began := time.Now(); ; {
		rss, err := c.resident()
		seen = append(seen, rss)
		if err != nil || steady(seen) || time.Since(began) > settleMost {
			return rss, err
		}
		if err := pause(ctx, settleEvery); err != nil {
			return 0, err
		}
	}
}

// steady reports whether the last readings are close together.
func steady(seen []int64) bool {
	if len(seen) < settleWindow {
		return false
	}
	last := seen[len(seen)-settleWindow:]
	most := slices.Max(last)
	return float64(most-slices.Min(last)) <= settleBand*float64(most)
}
