package test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const password = "a password"

// connect returns a client of the service that knows no cluster, and repeats no command.
func connect(t *testing.T, p *player) *redis.Client {
	config := &tls.Config{ServerName: "rldb.shop.svc", RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM([]byte(p.secrets["tls"]["ca.crt"]))
	client := redis.NewClient(&redis.Options{
		Password: password, MaxRetries: -1, ReadTimeout: 10 * time.Second, ConnMaxLifetime: 2 * time.Second,
		Dialer: func(ctx context.Context, _, _ string) (net.Conn, error) {
			c, err := p.dial(ctx)
			if err != nil || p.secrets["tls"] == nil {
				return c, err
			}
			return tls.Client(c, config), nil
		},
	})
	t.Cleanup(func() { client.Close() })
	return client
}

// members waits until the cluster has n members, and returns their IDs.
func members(t *testing.T, client *redis.Client, n int) (ids []string) {
	t.Helper()
	eventually(t, func() error {
		nodes, err := client.ClusterNodes(t.Context()).Result()
		ids = nil
		for line := range strings.Lines(nodes) {
			ids = append(ids, strings.Fields(line)[0])
		}
		if len(ids) != n {
			return fmt.Errorf("want %d members (%v):\n%s", n, err, nodes)
		}
		return nil
	})
	slices.Sort(ids)
	return ids
}

// write creates strings and hashes in the background. stop returns the numbers of those that were acknowledged.
func write(t *testing.T, client *redis.Client) (stop func() []int) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var written []int
	running.Go(func() {
		for i, tick := 0, time.Tick(20*time.Millisecond); ctx.Err() == nil; i++ {
			_, err := client.Pipelined(context.Background(), func(p redis.Pipeliner) error {
				p.Set(ctx, fmt.Sprint("string", i), i, 0)
				p.HSet(ctx, fmt.Sprint("hash", i), "field", i)
				return nil
			})
			if err == nil {
				written = append(written, i)
			} else {
				t.Logf("write %d: %v", i, err)
			}
			<-tick
		}
	})
	t.Cleanup(running.Wait)
	return func() []int {
		cancel()
		running.Wait()
		return written
	}
}

func TestLifeCycle(t *testing.T) {
	p := newPlayer(t, map[string]map[string]string{
		"keys": {"password": password + "\n", "cluster-secret": "a secret"},
		"tls":  certificate(t, []string{"*.rldb-members.shop.svc.cluster.local", "rldb.shop.svc"}),
	})
	values := "--set=tls.secret=tls,drainSeconds=1"
	scaled := func(n int) release { return render(t, values, fmt.Sprint("--set=replicas=", n)) }
	client, ctx := connect(t, p), t.Context()

	t.Log("install")
	p.apply(scaled(3))
	three := members(t, client, 3)
	must(t, client.MSet(ctx, "deleted", 1, "in another slot", 2).Err())
	contains(t, client.ConfigGet(ctx, "zone").Val()["zone"], "zone-")
	stopWriting := write(t, client)

	t.Log("scale up")
	p.apply(scaled(5))
	five := members(t, client, 5)

	t.Log("an eviction, also while the API server is down")
	for code, down := range []bool{false, true} {
		p.api.down.Store(down)
		p.stop(code, 4)
		p.api.down.Store(false)
		p.apply(scaled(5))
		if now := members(t, client, 5); !slices.Equal(now, five) {
			t.Fatalf("the members were %s, and are %s", five, now)
		}
	}

	t.Log("scale down")
	p.apply(scaled(3))
	if now := members(t, client, 3); !slices.Equal(now, three) {
		t.Fatalf("the members were %s, and are %s", three, now)
	}
	must(t, client.Del(ctx, "deleted").Err())

	t.Log("scale up with a kept volume")
	p.apply(scaled(4))
	four := members(t, client, 4)

	t.Log("a rolling update")
	values += ",settings.maxclients=777"
	update := scaled(4)
	p.apply(update)
	for i := 3; i >= 0; i-- {
		p.stop(0, i)
		p.start(i)
		p.awaitReady()
	}
	contains(t, client.ConfigGet(ctx, "maxclients").Val()["maxclients"], "777")
	written := stopWriting()

	t.Log("kubectl scale --replicas=0, and back")
	paused := scaled(4)
	paused.set.Spec.Replicas = new(int32)
	p.apply(paused)
	p.apply(update)
	if now := members(t, client, 4); !slices.Equal(now, four) {
		t.Fatalf("the members were %s, and are %s", four, now)
	}

	t.Logf("%d pairs of writes were acknowledged", len(written))
	if len(written) < 100 {
		t.Error("that is too few")
	}
	for _, i := range written {
		s, h := client.Get(ctx, fmt.Sprint("string", i)), client.HGet(ctx, fmt.Sprint("hash", i), "field")
		if s.Val() != fmt.Sprint(i) || h.Val() != fmt.Sprint(i) {
			t.Fatalf("%v; %v", s, h)
		}
	}
	if got := client.Get(ctx, "deleted"); got.Err() != redis.Nil {
		t.Errorf("a deleted key is back: %v", got)
	}
}

// TestDefaultValues runs the chart without TLS and zones.
func TestDefaultValues(t *testing.T) {
	p := newPlayer(t, map[string]map[string]string{"keys": {"password": password, "cluster-secret": "a secret"}})
	p.apply(render(t, "--set=settings.log-level=debug,zones.label=no-such-label"))
	must(t, connect(t, p).MSet(t.Context(), "a", 1, "b", 2).Err())
	contains(t, run(t, "docker", "exec", container(0), "/rldb", "ping", "--ready"), "ready")
	contains(t, run(t, "sh", "-c", `docker logs "$0" 2>&1 | grep 'memory limit'`, container(0)), fmt.Sprint("bytes=", 2<<30/10*9))
}
