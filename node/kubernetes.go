package node

import (
	"context"
	"fmt"
	"sync"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/kube"
)

// rejoining owns the goroutine of startRejoining.
type rejoining struct {
	cancel  context.CancelFunc // nil if there is none
	running sync.WaitGroup
}

// startRejoining lets a pod join again that starts with the volume of a member which has left. Other nodes stay out of a
// cluster that they have left.
func (n *Node) startRejoining(cfg *conf.Config) {
	if cfg.KubernetesPod == "" || n.cluster == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.rejoining.cancel = cancel
	n.rejoining.running.Go(func() { n.cluster.Rejoin(ctx) })
}

func (n *Node) stopRejoining() {
	if n.rejoining.cancel != nil {
		n.rejoining.cancel()
		n.rejoining.running.Wait()
	}
}

// leaveIfScaledDown hands the node's data over if its StatefulSet no longer includes its pod. In doubt the node stays a
// member, and so it does if fewer than N pods would remain: scaling to 0 only stops a cluster.
func (n *Node) leaveIfScaledDown(ctx context.Context) error {
	cfg := n.live.Config()
	pod := kube.Pod{Name: cfg.KubernetesPod, API: cfg.KubernetesAPI, Account: cfg.KubernetesAccount}
	if pod.Name == "" || n.cluster == nil || pod.Ordinal() < cfg.N {
		return nil
	}
	n.stopRejoining()
	replicas, err := pod.Replicas(ctx)
	if err != nil {
		return fmt.Errorf("this node stays a member, because it cannot find out whether its StatefulSet is scaled down: %w", err)
	}
	if pod.Ordinal() < replicas || replicas < cfg.N {
		n.log.Info("this node stays a member", "replicas", replicas)
		return nil
	}
	n.log.Info("the StatefulSet is scaled down, so this node leaves the cluster", "replicas", replicas)
	if err := n.cluster.Depart(ctx); err != nil {
		return fmt.Errorf("the StatefulSet is scaled down, but this node has not left the cluster: %w", err)
	}
	return nil
}
