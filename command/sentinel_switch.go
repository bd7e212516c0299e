package command

import "fmt"

// switchChannel is the channel on which Sentinel announces a new master.
const switchChannel = "+switch-master"

// sentinelChannels are the channels of Sentinel whose messages make some clients connect to another node, or drop their
// connections.
var sentinelChannels = map[string]bool{
	switchChannel: true, "+sentinel": true, "+slave": true, "+sdown": true, "-sdown": true, "+odown": true, "-odown": true,
	"+reset-master": true, "+elected-leader": true, "+convert-to-slave": true, "+role-change": true, "-role-change": true,
	"+slave-reconf-done": true, "+replica-reconf-done": true, "+fix-slave-config": true, "fix-slave-config": true,
	"+failover-end": true, "failover-end": true, "+failover-end-for-timeout": true, "failover-end-for-timeout": true,
	"__sentinel__:hello": true,
}

const errSentinelChannel = "ERR only the node may publish on this channel while sentinel-name is set, " +
	"because clients of Sentinel trust its messages"

// reservesChannel reports whether only this node may publish on a channel.
func (s *Server) reservesChannel(channel []byte) bool {
	return sentinelChannels[string(channel)] && s.sentinelName() != ""
}

// announceMaster tells this node's subscribers if a view has another master for clients of Sentinel. Some clients ask
// only once, and rely on this message afterwards.
func (s *Server) announceMaster(t *Topology) {
	now, usable := t.master(s.numbering())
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
