package node_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/node"
	"github.com/rldb/rldb/node/nodetest"
)

// fakeKubernetes serves the size of the StatefulSet db. It returns a pod's environment, and its service account.
func fakeKubernetes(t *testing.T, replicas *atomic.Int64) (environ []string, account string) {
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/apis/apps/v1/namespaces/shop/statefulsets/db/scale" || r.Header.Get("Authorization") != "Bearer abc" {
			t.Errorf("the API server got a request for %s with %v", r.URL, r.Header)
		}
		fmt.Fprintf(w, `{"kind":"Scale","spec":{"replicas":%d}}`, replicas.Load())
	}))
	t.Cleanup(api.Close)
	account = t.TempDir()
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})
	for name, text := range map[string]string{"token": "abc", "namespace": "shop", "ca.crt": string(authority)} {
		if err := os.WriteFile(filepath.Join(account, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	host, port, _ := strings.Cut(api.Listener.Addr().String(), ":")
	return []string{"KUBERNETES_SERVICE_HOST=" + host, "KUBERNETES_SERVICE_PORT=" + port}, account
}

// TestMembersFollowStatefulSet keeps one copy of each key, so a key that is not handed over is lost.
func TestMembersFollowStatefulSet(t *testing.T) {
	var replicas atomic.Int64
	environ, account := fakeKubernetes(t, &replicas)
	args := strings.Fields("--n 1 --r 1 --w 1 --forward all")
	first := nodetest.StartCluster(t, 1, node.Options{Args: args})[0]
	client := redis.NewClient(&redis.Options{Addr: first.Addr()})
	defer client.Close()
	const keys = 50
	for i := range keys {
		if err := client.Set(t.Context(), fmt.Sprint(i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	cfg, err := conf.Load(conf.Sources{
		Args:    append(args, "--cluster", "--join", first.Addr(), "--kubernetes-pod", "db-1", "--dir", t.TempDir()),
		Environ: environ, Embedded: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	cfg.KubernetesAccount = account
	await := func(what string, holds func() bool) {
		t.Helper()
		for began, tick := time.Now(), time.Tick(20*time.Millisecond); !holds(); <-tick {
			if time.Since(began) > time.Minute {
				t.Fatalf("%s: not after a minute:\n%s", what, client.ClusterNodes(t.Context()).Val())
			}
		}
	}
	members := func() int { return strings.Count(client.ClusterNodes(t.Context()).Val(), "\n") }

	for _, tt := range []struct {
		name              string
		replicas, members int
	}{
		{"a restart", 2, 2},
		{"scaling down", 1, 1},
		{"scaling up with the kept volume, and then to 0", 0, 2},
	} {
		second := nodetest.Start(t, node.Options{Config: cfg})
		await(tt.name+": ready", func() bool { return second.Ready() == nil && members() == 2 })
		replicas.Store(int64(tt.replicas))
		if err := second.Shutdown(t.Context()); err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}
		await(tt.name, func() bool { return members() == tt.members })
		for i := 0; i < keys && tt.members == 1; i++ {
			await("the value of "+fmt.Sprint(i), func() bool { return client.Get(t.Context(), fmt.Sprint(i)).Val() == fmt.Sprint(i) })
		}
	}
}
