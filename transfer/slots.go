package transfer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rldb/rldb/ring"
)

// Each node of a Redis Cluster has an import of its own. If a slot moves, the old node deletes its keys and the new one
// creates them. Nothing orders the two imports, and the second one may have ended. So an import fails if its node gains
// or loses a slot.

// shard is the part of a Redis Cluster that a node has.
type shard struct {
	owns [ring.Slots]bool
}

// errSlotMoves returns the error of an import whose node gains or loses a slot.
func errSlotMoves(slot any) error {
	return refusal(fmt.Sprintf("the Redis Cluster moves slot %v, so keys could be missed: "+
		"let the resharding end, empty rldb, and import all primaries again", slot))
}

// readShard returns the slots of a Redis, or nil if it is no node of a cluster.
func readShard(ctx context.Context, source *Server) (*shard, error) {
	c := source.client(source.options.Addr, 0)
	text, err := c.ClusterNodes(ctx).Result()
	if err == nil {
		return parseShard(text)
	}
	if general(err) {
		return nil, err
	}
	hello, helloErr := c.Do(ctx, "HELLO", 2).Result() // each user may send that
	if general(helloErr) {
		return nil, helloErr
	}
	if field(hello, "mode") == "cluster" {
		return nil, fmt.Errorf("the import needs CLUSTER NODES to notice slots that move: %w", err)
	}
	return nil, nil
}

// parseShard returns the slots of the node that has replied to CLUSTER NODES, or those of its primary. It returns an error
// if one of them is moving.
func parseShard(text string) (*shard, error) {
	var own []string
	lines := map[string][]string{}
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < 8 {
			continue
		}
		lines[f[0]] = f
		if slices.Contains(strings.Split(f[2], ","), "myself") {
			own = f
		}
	}
	if own != nil && own[3] != "-" {
		own = lines[own[3]]
	}
	if own == nil {
		return nil, refusal(fmt.Sprintf("CLUSTER NODES does not list the node's slots: %.100q", text))
	}
	for _, run := range own[8:] {
		if moving, found := strings.CutPrefix(run, "["); found { // [SLOT->-NODE] or [SLOT-<-NODE]
			slot, _, _ := strings.Cut(moving, "-")
			return nil, errSlotMoves(slot)
		}
	}
	s := new(shard)
	_, primaries := parseNodes(strings.Join(own, " "), "node")
	for slot, addr := range primaries {
		s.owns[slot] = addr != ""
	}
	return s, nil
}

// size returns the number of slots.
func (s *shard) size() (n int) {
	for _, owned := range s.owns {
		if owned {
			n++
		}
	}
	return n
}

// checkSlots returns an error unless Redis has the slots that it had at the start.
func (m *mirror) checkSlots() error {
	if m.shard == nil {
		return nil
	}
	text, err := m.source.client(m.source.options.Addr, 0).ClusterNodes(m.ctx).Result()
	if err != nil {
		return err
	}
	current, err := parseShard(text)
	if err != nil {
		return err
	}
	for slot, owned := range m.shard.owns {
		if current.owns[slot] != owned {
			return errSlotMoves(slot)
		}
	}
	return nil
}
