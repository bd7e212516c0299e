package integration

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

// refusedWrites is clients that write through a node whose disk is full now and then.
type refusedWrites struct {
	node    *clusterNode
	stop    chan struct{}
	running sync.WaitGroup

	mu           sync.Mutex        // guards what follows
	answers      map[string]int    // by error code
	refused      map[string]string // the MISCONF replies, by key
	acknowledged []string          // keys
}

// write writes to new keys until stop is closed.
func (r *refusedWrites) write(w int) {
	noise := make([]byte, 100_000) // bitcask would compress other bytes
	random := rand.NewChaCha8([32]byte{byte(w)})
	retry := time.NewTicker(time.Millisecond)
	defer retry.Stop()
	var x *conn
	for i := 0; ; i++ {
		select {
		case <-r.stop:
			return
		default:
		}
		if x == nil {
			var err error
			x, err = dial(r.node.addr())
			if err != nil {
				r.node.t.Error(err)
				return
			}
		}
		key := fmt.Sprintf("w%d:%d", w, i)
		random.Read(noise)
		command := [][]string{ // the coordinator has different code for each
			{"SET", key, string(noise)}, {"SET", key, string(noise[:2000])}, {"INCR", key},
			{"RLDB.PUT", key, string(noise[:2000])},
		}[i%4]
		f, err := x.do(command...)
		r.record(key, f, err)
		if err != nil || f.isError() {
			x.Close() // the node closes connections whose write has an unknown outcome
			x = nil
			<-retry.C
		}
	}
}

func (r *refusedWrites) record(key string, f frame, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answers[f.errorCode()]++
	switch {
	case f.errorCode() == "MISCONF":
		r.refused[key] = f.str()
	case err == nil && !f.isError():
		r.acknowledged = append(r.acknowledged, key)
	}
}

// TestRefusedMeansNotWritten lets the disk of one node run full again and again while clients write through it. A
// write that it refuses with MISCONF is on no node, neither then nor later. A write that it acknowledges is on the
// other nodes, even if the node is killed.
func TestRefusedMeansNotWritten(t *testing.T) {
	disk := mountSmallDisk(t, "64m")
	ballast := filepath.Join(disk, "ballast")
	room := int64(36 << 20)
	must(t, os.WriteFile(ballast, make([]byte, room), 0o600))
	c := startCluster(t, 3, clusterOptions{
		engine: "bitcask", longTimeout: true, flags: []string{"--bitcask-segment-size", "4mb"},
		prepare: func(c *testCluster) { c.nodes[0].dir = filepath.Join(disk, "data") },
	})
	full, other := c.nodes[0], c.nodes[1]
	r := &refusedWrites{node: full, stop: make(chan struct{}), answers: map[string]int{}, refused: map[string]string{}}
	for w := range 8 {
		r.running.Go(func() { r.write(w) })
	}
	for range 4 {
		eventually(t, agreeTimeout, "the disk is full", func() error {
			f, err := full.do("SET", "probe", "v")
			if err != nil || f.errorCode() != "MISCONF" && f.movedTo() == "" { // MOVED: it gives up its slots
				return fmt.Errorf("the reply to SET is %.200q, error %v", f.str(), err)
			}
			return nil
		})
		room -= 2 << 20
		must(t, os.Truncate(ballast, room))
	}
	close(r.stop)
	r.running.Wait()
	full.kill()
	for _, key := range r.acknowledged {
		if f := other.doUntilOK("EXISTS", key); f.str() != "1" {
			lostWrite(t, "%s was acknowledged, and does not exist", key)
		}
	}
	must(t, os.Remove(ballast))
	full.start()
	c.waitHealthy(c.nodes...)

	t.Logf("replies by error code: %v", r.answers)
	if len(r.refused) == 0 {
		t.Error("no write was refused: the disk was never full")
	}
	var wrong errorList
	for key, reply := range r.refused {
		if f := other.mustDoRouted("GET", key); !f.null {
			wrong.add("%s was written, though the reply was %q", key, reply)
		}
	}
	wrong.report(t)
}
