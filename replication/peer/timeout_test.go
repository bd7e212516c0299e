package peer

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const ms = time.Millisecond

// pipes is a listener in memory.
type pipes struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (*pipes) Addr() net.Addr { return &net.TCPAddr{} }

func (p *pipes) Close() error {
	close(p.closed)
	return nil
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// pair is a pool and its only peer, in fake time. Both have the default timeout.
type pair struct {
	pool    *Pool
	watch   *watch
	cut     atomic.Bool  // the pool's frames get lost
	twice   atomic.Bool  // they arrive twice
	lag     atomic.Int64 // of the pool's host, before it writes and after it reads
	timeout atomic.Int64 // that the peer tells
	calls   atomic.Int64 // that the peer has carried out
}

// pairConn is the pool's end of a connection.
type pairConn struct {
	net.Conn
	p *pair
}

func (c pairConn) Write(b []byte) (int, error) {
	switch {
	case c.p.cut.Load():
		return len(b), nil
	case c.p.twice.Load():
		_, err := c.Conn.Write(bytes.Repeat(b, 2))
		return len(b), err
	}
	return c.Conn.Write(b)
}

func (c pairConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	<-time.After(time.Duration(c.p.lag.Load()))
	return n, err
}

// lateGuest is a guest of a host that is busy.
type lateGuest struct {
	Guest
	p *pair
}

func (g lateGuest) Flush() error {
	<-time.After(time.Duration(g.p.lag.Load()))
	return g.Guest.Flush()
}

func startPair(t *testing.T) *pair {
	p, ln := new(pair), &pipes{make(chan net.Conn), make(chan struct{})}
	s := NewServer(ServerOptions{
		Self: always(identity("b")), Timeout: func() time.Duration { return time.Duration(p.timeout.Load()) },
		Handler: atOnce(func(ID, []byte) ([]byte, error) {
			p.calls.Add(1)
			return nil, nil
		}),
	})
	s.Serve(ln)
	t.Cleanup(s.Close)
	p.pool, p.watch = pool(t, identity("a"), "b", "pipe", func(o *PoolOptions) {
		o.Timeout, o.Beat = 0, 0
		o.Host = func(c net.Conn, g Guest) Carried { return struct{ Carried }{Host(nil).carry(c, lateGuest{g, p})} }
		o.Dial = func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			ln.conns <- theirs
			return pairConn{ours, p}, nil
		}
	})
	if e := p.watch.next(t); e.err != nil {
		t.Fatal(e.err)
	}
	return p
}

// staysUp returns for how long the peer is up from now on, but at most a minute.
func (p *pair) staysUp() time.Duration {
	began := time.Now()
	for p.pool.Up(testID("b")) && time.Since(began) < time.Minute {
		<-time.After(5 * ms)
	}
	return time.Since(began)
}

// TestDetectionTime measures how soon a silent peer is down. The next ping is up to 150 ms away.
func TestDetectionTime(t *testing.T) {
	for _, tt := range []struct {
		name        string
		before      func(*pair)
		least, most time.Duration
	}{
		{"a healthy node", func(*pair) {}, 500 * ms, 700 * ms},
		{"a node with short delays", func(p *pair) { p.lag.Store(int64(15 * ms)) }, 500 * ms, 750 * ms},
		{"a slow node", func(p *pair) { p.lag.Store(int64(300 * ms)) }, 1500 * ms, 3500 * ms},
		{"a node that was slow", func(p *pair) {
			p.lag.Store(int64(300 * ms))
			time.AfterFunc(50*time.Second, func() { p.lag.Store(0) })
		}, 500 * ms, 700 * ms},
		{"a longer timeout", func(p *pair) { p.pool.SetTimeout(5 * time.Second) }, 5000 * ms, 5250 * ms},
		{"a shorter timeout", func(p *pair) { p.pool.SetTimeout(90 * ms) }, 90 * ms, 130 * ms},
		{"a timeout that has just been shortened", func(p *pair) {
			time.AfterFunc(time.Minute, func() { p.pool.SetTimeout(90 * ms) })
		}, 500 * ms, 700 * ms},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startPair(t)
				tt.before(p)
				if up := p.staysUp(); up < time.Minute {
					t.Fatalf("a peer that answers is down after %v", up)
				}
				p.cut.Store(true)
				if up := p.staysUp(); up < tt.least || up > tt.most {
					t.Errorf("a silent peer is down after %v, want %v to %v", up, tt.least, tt.most)
				}
			})
		})
	}
}

func TestCallsFollowTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := startPair(t), time.Now()
		p.cut.Store(true)
		time.AfterFunc(100*ms, func() { p.pool.SetTimeout(3 * time.Second) })
		_, err := p.pool.Call(t.Context(), testID("b"), nil)
		if took := time.Since(began); !errors.Is(err, ErrTimeout) || took < 3000*ms || took > 3200*ms {
			t.Errorf("the call has ended after %v with %v", took, err)
		}
	})
}

func TestSlowness(t *testing.T) {
	for _, tt := range []struct {
		name   string
		stalls [][2]time.Duration
		at     time.Duration
		want   time.Duration
	}{
		{"a short delay", [][2]time.Duration{{0, 19}}, 19, 0},
		{"a stall", [][2]time.Duration{{0, 100}}, 100, 100},
		{"it is forgotten", [][2]time.Duration{{0, 100}}, 300, 50},
		{"three links see it", [][2]time.Duration{{0, 100}, {10, 90}, {50, 120}}, 120, 120},
		{"a pause", [][2]time.Duration{{0, 60_000}}, 60_000, 500},
		{"the bound", [][2]time.Duration{{0, 500}, {500, 1000}, {1000, 1500}, {1500, 2000}, {2000, 2500}}, 2500, 2000},
	} {
		x, zero := timeout{set: time.Second}, time.Now()
		for _, s := range tt.stalls {
			x.stalled(zero.Add(s[0]*ms), zero.Add(s[1]*ms))
		}
		if all, got := x.limit(zero.Add(tt.at * ms)); got != tt.want*ms || all != time.Second+got {
			t.Errorf("%s: the slowness is %v of %v, want %v", tt.name, got, all, tt.want*ms)
		}
	}
}

func TestShortestTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPair(t)
		for _, tt := range []struct {
			own, told, want time.Duration
			cut             bool
		}{
			{2000, 0, 500, false}, // version 0.1.0
			{2000, 3000, 2000, false},
			{2000, 100, 100, false},
			{2000, 100, 2000, true},
		} {
			p.pool.SetTimeout(tt.own * ms)
			p.timeout.Store(int64(tt.told * ms))
			p.cut.Store(tt.cut)
			<-time.After(3 * time.Second)
			if got := p.pool.ShortestTimeout(); got != tt.want*ms {
				t.Errorf("%+v: got %v", tt, got)
			}
		}
	})
}

func TestARepeatedFrameIsCarriedOutOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPair(t)
		p.twice.Store(true)
		const rounds, together = 5, 10
		for range rounds { // each uses the same slots again
			ended := make(chan error, together)
			for range together {
				p.pool.Start(testID("b"), 0, []byte("INCR"), func(_ []byte, err error) { ended <- err })
			}
			for range together {
				if err := <-ended; err != nil {
					t.Fatal(err)
				}
			}
		}
		synctest.Wait()
		if got := p.calls.Load(); got != rounds*together {
			t.Errorf("%d calls were carried out, want %d", got, rounds*together)
		}
	})
}
