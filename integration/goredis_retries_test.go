package integration

import (
	"bufio"
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"
)

// TestGoRedisCanBeToldNotToRetry checks the options that docs/promises.md names, with a server that hangs up on each INCR.
func TestGoRedisCanBeToldNotToRetry(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	var incrs atomic.Int32
	var serving sync.WaitGroup
	defer serving.Wait()
	defer l.Close()
	serving.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			serving.Go(func() { hangUpOnIncr(c, &incrs) })
		}
	})
	addr := l.Addr().String()
	slots := func(context.Context) ([]redis.ClusterSlot, error) {
		return []redis.ClusterSlot{{End: 16383, Nodes: []redis.ClusterNode{{Addr: addr}}}}, nil
	}
	for _, x := range []struct {
		name   string
		client redis.UniversalClient
		once   bool
	}{
		{"default", redis.NewClient(&redis.Options{Addr: addr}), false},
		{"MaxRetries", redis.NewClient(&redis.Options{Addr: addr, MaxRetries: -1}), true},
		{"cluster", redis.NewClusterClient(&redis.ClusterOptions{ClusterSlots: slots, MaxRetries: -1}), false},
		{"MaxRedirects", redis.NewClusterClient(&redis.ClusterOptions{ClusterSlots: slots, MaxRetries: -1, MaxRedirects: -1}), true},
	} {
		incrs.Store(0)
		err := x.client.Incr(context.Background(), "n").Err()
		if n := incrs.Load(); n == 0 || (n == 1) != x.once {
			t.Errorf("%s: INCR was sent %d times: %v", x.name, n, err)
		}
		x.client.Close()
	}
}

// hangUpOnIncr refuses each command of a connection, and closes it at the first INCR.
func hangUpOnIncr(c net.Conn, incrs *atomic.Int32) {
	defer c.Close()
	lines := bufio.NewScanner(c)
	for lines.Scan() {
		if !strings.HasPrefix(lines.Text(), "*") || !lines.Scan() || !lines.Scan() {
			continue
		}
		if lines.Text() == "incr" {
			incrs.Add(1)
			return
		}
		if _, err := c.Write([]byte("-ERR unknown command\r\n")); err != nil {
			return
		}
	}
}
