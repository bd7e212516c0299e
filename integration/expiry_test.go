package integration

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestExpiry: when its time to live is over, a key is gone for every command, and not before.
func TestExpiry(t *testing.T) { forEachEngine(t, allEngines, testExpiry) }

func testExpiry(t *testing.T, engine string) {
	c := mustDial(t, startNode(t, nodeOptions{engine: engine}).addr)
	const ttl = 300 * time.Millisecond
	began := time.Now()
	c.mustDo(t, "SET", "k", "v", "PX", strconv.FormatInt(ttl.Milliseconds(), 10))
	eventually(t, replyTimeout, "the key expires", func() error {
		f := c.mustDo(t, "GET", "k")
		age := time.Since(began)
		if f.null && age < ttl-5*time.Millisecond { // clocks have whole milliseconds
			t.Fatalf("the key expired after %v, want %v", age, ttl)
		}
		if !f.null {
			return fmt.Errorf("it still exists after %v", age)
		}
		return nil
	})
	for command, want := range map[string]string{
		"EXISTS": ":0\r\n", "TTL": ":-2\r\n", "TYPE": "+none\r\n", "STRLEN": ":0\r\n", "DEL": ":0\r\n",
		"PERSIST": ":0\r\n", "EXPIRETIME": ":-2\r\n", "TOUCH": ":0\r\n", "GETDEL": "$-1\r\n",
	} {
		if f := c.mustDo(t, command, "k"); string(f.raw) != want {
			t.Errorf("the reply to %s of an expired key is %q, want %q", command, f.raw, want)
		}
	}
}

// TestExpirySweep lets 100,000 keys expire in the same second. The node removes them in the background, though no
// command touches them, and answers other clients meanwhile.
func TestExpirySweep(t *testing.T) { forEachEngine(t, memoryOrAll(), testExpirySweep) }

func testExpirySweep(t *testing.T, engine string) {
	const n = 100_000
	p := startNode(t, nodeOptions{engine: engine})
	c := mustDial(t, p.addr)
	at := strconv.FormatInt(time.Now().Add(4*time.Second).UnixMilli(), 10)
	var request []byte
	for i := range n {
		request = appendCommand(request, "SET", "key:"+strconv.Itoa(i), "v", "PXAT", at)
	}
	_, err := c.pipeline(request, n)
	must(t, err)
	c.mustDo(t, "SET", "stays", "v")
	w := watch(t, p)
	// lsm is slower than the other engines.
	eventually(t, 4*replyTimeout, "only the key without a time to live is left", func() error {
		if size := c.mustDo(t, "DBSIZE").str(); size != "1" {
			return fmt.Errorf("DBSIZE is %s", size)
		}
		return nil
	})
	w.done(t, 256<<20)
	c.mustDo(t, "GET", "stays")
}

const outOfMemory = "OOM command not allowed when used memory > 'maxmemory'."

// TestMaxmemory fills a node with a maxmemory of 32 MB. It refuses writes with Redis's error, still answers reads and
// deletes keys, and accepts writes afterwards.
func TestMaxmemory(t *testing.T) {
	const limit = 32 << 20
	p := startNode(t, nodeOptions{noRace: true, maxmemory: strconv.Itoa(limit)})
	w := watch(t, p)
	c := mustDial(t, p.addr)
	value := string(make([]byte, 10_000))
	stored, last := 0, frame{}
	for ; stored < 10_000; stored++ {
		var err error
		last, err = c.do("SET", "key:"+strconv.Itoa(stored), value)
		must(t, err)
		if last.isError() {
			break
		}
	}
	if last.str() != outOfMemory || stored < 1000 || stored > limit/len(value) {
		t.Fatalf("after %d values of %d bytes the reply to SET is %q, want %q after 1000 to %d", stored, len(value),
			last.raw, outOfMemory, limit/len(value))
	}
	if f := c.mustDo(t, "GET", "key:0"); f.str() != value {
		t.Errorf("GET returns %d bytes, want %d", len(f.str()), len(value))
	}
	for _, args := range [][]string{{"APPEND", "key:0", "x"}, {"INCR", "n"}, {"MSET", "a", "1"},
		{"SETBIT", "b", "1", "1"}} {
		if f, err := c.do(args...); err != nil || f.str() != outOfMemory {
			t.Errorf("the reply to %q is %q, error %v; want %q", args, f.raw, err, outOfMemory)
		}
	}
	for i := range stored / 2 {
		c.mustDo(t, "DEL", "key:"+strconv.Itoa(i))
	}
	eventually(t, replyTimeout, "the node accepts writes after half of the keys were deleted", func() error {
		return c.try("SET", "again", value)
	})
	w.done(t, 4*limit)
}

// TestMaxmemoryLarge lets many clients make large values at the same time. There is memory when their commands
// arrive, but most must be refused when they are executed.
func TestMaxmemoryLarge(t *testing.T) {
	const limit, size, clients = 32 << 20, 8 << 20, 16
	const least, most = limit/size - 1, limit/size + 4 // those that are executed at the same time may exceed the limit
	p := startNode(t, nodeOptions{maxmemory: strconv.Itoa(limit)})
	mustDial(t, p.addr).mustDo(t, "SETRANGE", "sparse", strconv.Itoa(size-1), "x")
	var stored atomic.Int64
	var running sync.WaitGroup
	for i := range clients {
		c := mustDial(t, p.addr)
		running.Go(func() {
			f, err := c.do("BITOP", "NOT", "large:"+strconv.Itoa(i), "sparse")
			switch {
			case err != nil:
				t.Error(err)
			case f.str() == strconv.Itoa(size):
				stored.Add(1)
			case f.str() != outOfMemory:
				t.Errorf("the reply to BITOP is %.100q, want %q", f.raw, outOfMemory)
			}
		})
	}
	running.Wait()
	if n := stored.Load(); n < least || n > most {
		t.Errorf("%d values of %d bytes were stored with a maxmemory of %d, want %d to %d", n, size, limit, least, most)
	}
	if f := mustDial(t, p.addr).mustDo(t, "DBSIZE"); f.str() != strconv.FormatInt(stored.Load()+1, 10) {
		t.Errorf("DBSIZE is %s, want %d", f.str(), stored.Load()+1)
	}
}
