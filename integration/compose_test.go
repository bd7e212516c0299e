package integration

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// compose is the project of docker-compose.yml, with the binary under test.
type compose struct {
	t       *testing.T
	project string
	command []string // docker compose, or docker-compose
	env     []string
	nodes   []*clusterNode // the services node1 to node5, as clients on this machine reach them
}

func newCompose(t *testing.T) *compose {
	t.Helper()
	dir := dockerDir(t)
	d := &compose{t: t, project: fmt.Sprintf("rldbtest%d", os.Getpid())}
	switch {
	case exec.CommandContext(t.Context(), "docker", "compose", "version").Run() == nil:
		d.command = []string{"docker", "compose"}
	case exec.CommandContext(t.Context(), "docker-compose", "version").Run() == nil:
		d.command = []string{"docker-compose"}
	default:
		t.Skip("NOT TESTED: there is a Docker engine, but no docker compose")
	}
	d.env = append(childEnv(), "RLDB_CONTEXT="+dir, "RLDB_DOCKERFILE=Dockerfile.prebuilt", "RLDB_IMAGE="+d.project,
		"DOCKER_BUILDKIT=0", "COMPOSE_DOCKER_CLI_BUILD=0")
	for i := range 5 {
		n := &clusterNode{t: t, name: fmt.Sprintf("node%d", i+1), host: "127.0.0.1", port: freePort(t)}
		d.nodes = append(d.nodes, n)
		d.env = append(d.env, fmt.Sprintf("RLDB_PORT_%d=%d", i+1, n.port))
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s", d.run("logs", "--no-color", "--tail", "40"))
		}
		d.run("down", "--volumes", "--remove-orphans", "--timeout", "15")
		_ = exec.Command("docker", "rmi", "-f", d.project).Run()
	})
	return d
}

// run runs compose, and logs errors.
func (d *compose) run(args ...string) string {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	args = slices.Concat(d.command[1:], []string{"-f", "../docker-compose.yml", "-p", d.project}, args)
	cmd := exec.CommandContext(ctx, d.command[0], args...)
	cmd.Env = d.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		d.t.Logf("%s %v: %v\n%s", d.command[0], args, err, out)
	}
	return string(out)
}

// container returns the ID of a service's container.
func (d *compose) container(n *clusterNode) string {
	d.t.Helper()
	id := strings.TrimSpace(d.run("ps", "-q", n.name))
	if id == "" {
		d.t.Fatalf("%s has no container", n.name)
	}
	return id
}

// waitAgreed waits until the nodes that are asked agree that exactly the serving nodes have slots.
func (d *compose) waitAgreed(t *testing.T, when string, asked, serving []*clusterNode) {
	t.Helper()
	condition := fmt.Sprintf("%s, the nodes agree that %d of them have slots", when, len(serving))
	eventually(t, containerTimeout, condition, func() error { return agreed(asked, serving) })
}

// TestCompose starts the five containers of docker-compose.yml, and does to one of them what happens to containers.
func TestCompose(t *testing.T) {
	t.Parallel()
	d := newCompose(t)
	began := time.Now()
	d.run("up", "--build", "-d")
	d.waitAgreed(t, "after docker compose up", d.nodes, d.nodes)
	t.Logf("docker compose up took %v", time.Since(began).Round(time.Millisecond))
	c := &testCluster{t: t, nodes: d.nodes}
	c.setAndRead(d.nodes, 50)
	victim := d.nodes[3]
	others := c.without(victim)
	id := d.container(victim)

	t.Run("health", func(t *testing.T) {
		for _, n := range d.nodes {
			waitContainerHealthy(t, n.name, d.container(n))
		}
		if user := runCommand(t, "docker", "inspect", "-f", "{{.Config.User}}", id); user != "65532:65532" {
			t.Errorf("the node runs as the user %q, want 65532:65532", user)
		}
	})

	t.Run("pause", func(t *testing.T) {
		runCommand(t, "docker", "pause", id)
		d.waitAgreed(t, "after docker pause", others, others)
		runCommand(t, "docker", "unpause", id)
		d.waitAgreed(t, "after docker unpause", d.nodes, d.nodes)
	})

	t.Run("disconnect", func(t *testing.T) {
		network := d.project + "_default"
		runCommand(t, "docker", "network", "disconnect", network, id)
		d.waitAgreed(t, "after docker network disconnect", others, others)
		runCommand(t, "docker", "network", "connect", "--alias", victim.name, network, id)
		// Docker may not publish the ports of a container that it connects again: so the node itself is not asked.
		d.waitAgreed(t, "after docker network connect", others, d.nodes)
	})

	t.Run("keys", func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), containerTimeout)
		defer cancel()
		rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{d.nodes[0].addr()}})
		defer rdb.Close()
		for k := range 50 {
			key, want := fmt.Sprintf("key:0:%d", k), fmt.Sprintf("value:0:%d", k)
			node, err := rdb.MasterForKey(ctx, key)
			must(t, err)
			if node.Options().Addr == victim.addr() {
				continue // its port may not be published
			}
			if got, err := rdb.Get(ctx, key).Result(); err != nil || got != want {
				t.Errorf("%s is %q, error %v; want %q", key, got, err, want)
			}
		}
	})
}
