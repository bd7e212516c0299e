package transfer

import (
	"context"
	"fmt"
	"strconv"
)

// evictions returns the number of keys that each node has evicted. It leaves out nodes that do not answer.
func (s *Server) evictions(ctx context.Context) map[string]int64 {
	counts := map[string]int64{}
	for _, addr := range s.nodes() {
		brief, cancel := context.WithTimeout(ctx, answerTime)
		info, err := s.client(addr, 0).Info(brief, "stats").Result()
		cancel()
		if err == nil {
			counts[addr], _ = strconv.ParseInt(infoField(info, "evicted_keys"), 10, 64)
		}
	}
	return counts
}

// reportEvictions reports the nodes that have evicted keys since an earlier call of evictions. A node that evicts accepts
// each write, so no reply shows that keys are missing.
func (l *loader) reportEvictions(before map[string]int64) {
	after := l.to.evictions(l.ctx)
	for _, addr := range l.to.nodes() {
		n := after[addr]
		if n >= before[addr] { // otherwise it has restarted
			n -= before[addr]
		}
		if n > 0 {
			l.report.Finding(fmt.Sprintf("%s has evicted %d keys meanwhile: raise its maxmemory", addr, n))
		}
	}
}
