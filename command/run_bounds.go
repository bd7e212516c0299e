package command

import (
	"math"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/resp"
)

// leastReplyLimit leaves room for an error in a forwarded reply, whatever the settings say.
const leastReplyLimit = 64 << 10

var (
	errValueTooLarge = &coordinator.Error{Text: "ERR the value is too large for a cluster; nothing was applied"}
	errReplyTooLong  = &coordinator.Error{Text: "ERR the reply exceeds client-output-buffer-limit; nothing was applied"}
)

// replyLimit returns the most bytes of a reply to a client of another node: what a client of this node may get.
func (s *Server) replyLimit() int {
	front, ok := s.front.(interface{ Limits() *resp.Limits })
	if !ok || front.Limits().Normal.Hard <= 0 {
		return math.MaxInt
	}
	return max(int(front.Limits().Normal.Hard), leastReplyLimit)
}
