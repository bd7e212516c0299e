package command

import "fmt"

// switchChannel is the channel on which Sentinel announces a new master.
const switchChannel = "+switch-master"

// announceMaster tells this node's subscribers if a view has another master for clients of Sentinel. Some clients ask
// only once, and rely on this message afterwards.
func (s *Server) announceMaster(t *Topology) {
	now, usable := t.master()
	if !usable {
		return
	}
	old, channel := s.master.Swap(&now), []byte(switchChannel)
	same := old == nil || old.Host == now.Host && old.Port == now.Port && old.TLSPort == now.TLSPort
	if same || !s.actsAsOne() || s.hub.receivers(channel) == 0 {
		return
	}
	if name := s.sentinelName(); name != "" {
		s.hub.publishByTLS(channel, func(tls bool) []byte {
			return fmt.Appendf(nil, "%s %s %d %s %d", name, old.Host, old.port(tls), now.Host, now.port(tls))
		})
	}
}
