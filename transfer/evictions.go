package transfer

import (
	"context"
	"fmt"
	"strconv"
)

// evicted is what a node says about its evictions.
type evicted struct {
	keys   int64
	policy string
	err    error // why the other fields are unknown
}

// evictions asks each node how many keys it has evicted.
func (s *Server) evictions(ctx context.Context) map[string]evicted {
	all := map[string]evicted{}
	for _, addr := range s.nodes() {
		all[addr] = s.evictionsOf(ctx, addr)
	}
	return all
}

func (s *Server) evictionsOf(ctx context.Context, addr string) evicted {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	info, err := s.client(addr, 0).Info(ctx, "stats", "memory").Result()
	if err != nil {
		return evicted{err: err}
	}
	keys, err := strconv.ParseInt(infoField(info, "evicted_keys"), 10, 64)
	if err != nil {
		return evicted{err: refusal("INFO has no evicted_keys")}
	}
	return evicted{keys: keys, policy: infoField(info, "maxmemory_policy")}
}

// noneEvicts reports whether some node has answered, and all answers have the policy noeviction.
func noneEvicts(rounds ...map[string]evicted) bool {
	answered := false
	for _, round := range rounds {
		for _, e := range round {
			if e.err == nil && e.policy != "noeviction" {
				return false
			}
			answered = answered || e.err == nil
		}
	}
	return answered
}

// reportEvictions reports the nodes that have evicted keys since an earlier call of evictions, and those for which that
// is unknown. A node that evicts accepts each write, so no reply shows that keys are missing.
func (l *loader) reportEvictions(before map[string]evicted) {
	after := l.to.evictions(l.ctx)
	for _, addr := range l.to.nodes() {
		first, last := before[addr], after[addr]
		err := last.err
		if last.keys > 0 {
			err = first.err
		}
		if err != nil {
			text := fmt.Sprintf("%s could not be checked for evicted keys: %.300q", addr, err)
			if hasCode(err, "NOPERM") || noneEvicts(before, after) {
				l.report.say("%s", text)
			} else {
				l.report.Finding(text)
			}
			continue
		}
		n := last.keys
		if n >= first.keys { // otherwise it has restarted
			n -= first.keys
		}
		if n > 0 {
			l.report.Finding(fmt.Sprintf("%s has evicted %d keys meanwhile: raise its maxmemory", addr, n))
		}
	}
}
