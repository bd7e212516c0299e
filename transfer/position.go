package transfer

import (
	"fmt"
	"strconv"
	"strings"
)

// position is the place of Redis in the stream that it sends to its replicas.
type position struct {
	offset   int64 // negative: unknown
	replica  bool  // Redis is a replica itself
	detached bool  // it is a replica without a connection to its primary
}

// parsePosition reads a reply to ROLE or to INFO replication. ROLE gives the offset -1 for a detached replica.
func parsePosition(reply any) (position, error) {
	if text, isInfo := reply.(string); isInfo {
		offset, err := strconv.ParseUint(infoField(text, "master_repl_offset"), 10, 63)
		if err != nil {
			return position{}, refusal("INFO replication has no master_repl_offset")
		}
		replica := infoField(text, "role") != "master"
		return position{int64(offset), replica, replica && infoField(text, "master_link_status") != "up"}, nil
	}
	if offset, isPrimary := item(reply, 1).(int64); isPrimary {
		return position{offset: offset}, nil
	}
	if offset, isReplica := item(reply, 4).(int64); isReplica {
		return position{offset, true, as[string](item(reply, 3)) != "connected"}, nil
	}
	return position{}, refusal(fmt.Sprintf("ROLE has returned %.200v", reply))
}

// infoField returns the value of a field in a reply to INFO, or "".
func infoField(info, name string) string {
	for line := range strings.Lines(info) {
		if value, found := strings.CutPrefix(line, name+":"); found {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// positionCommand returns the command that asks Redis for its position. That is ROLE until it has failed to give an
// offset, because Redis's user may have no right to INFO.
func (m *mirror) positionCommand() []any {
	if m.needsInfo {
		return []any{"INFO", "replication"}
	}
	return []any{"ROLE"}
}

// sourcePosition returns the end of the stream that Redis has written. Its offset is known.
func (m *mirror) sourcePosition() (position, error) {
	reply, err := m.source.client(m.source.options.Addr, 0).Do(m.ctx, m.positionCommand()...).Result()
	if err != nil {
		return position{}, err
	}
	p, err := parsePosition(reply)
	if err == nil && p.offset < 0 {
		m.needsInfo = true
		return m.sourcePosition()
	}
	return p, err
}
