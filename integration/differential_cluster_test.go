package integration

import (
	"slices"
	"strings"
	"testing"
	"time"
)

var forwardingAll = []string{"--forward", "all"}

// TestDifferentialAnyNode is TestDifferential in database 0 of a cluster with forward all, whose keys are in many
// slots. Each sequence connects to two other nodes, and most go back and forth between these. The short form
// has one sequence of some families. RLDB_COMMANDS=300000 is the long form with one engine.
func TestDifferentialAnyNode(t *testing.T) {
	t.Parallel()
	engines, total := []string{"bitcask"}, uint64(0)
	if soak() {
		engines, total = allEngines, 300_000
	}
	total = envNumber(t, "RLDB_COMMANDS", total)
	leftOut := func(f family) bool {
		short := strings.Fields("keys sets blocking waiting transactions watch databases multikey scripts pubsub mixed")
		return total == 0 && !slices.Contains(short, f.name)
	}
	// The connections of these families have roles, or change the settings of their own node.
	fixed := strings.Fields("pubsub users client connection invalidations events config")
	forEachEngine(t, engines, func(t *testing.T, engine string) {
		c := startCluster(t, 5, clusterOptions{engine: engine, longTimeout: true, flags: forwardingAll})
		ref := startRedis(t, nodeOptions{})
		p := &pair{redisAddr: ref.addr, rldbAddr: c.nodes[0].addr(), members: c.nodes, how: newComparisons(), timeout: time.Minute}
		families := slices.DeleteFunc(p.families(t), leftOut)
		for _, f := range families {
			f.cluster = true
			f.roams = !slices.Contains(fixed, f.name)
			t.Run(f.name, func(t *testing.T) { p.play(t, f, commandsOf(f, families, int(total))) })
		}
	})
}
