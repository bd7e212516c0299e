package node

import (
	"crypto/tls"
	"net"
	"net/http"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/console"
)

// addConsole adds the console to the routes of the metrics port. The ports for clients are open.
func (n *Node) addConsole(routes *http.ServeMux, cfg *conf.Config) {
	o := console.Options{Users: n.commands, Access: n.access, Events: n.events, Standalone: n.cluster == nil}
	// Members that encrypt their traffic get a viewer's password with TLS too, if there is a port for that.
	withTLS := cfg.TLSPort != 0 && (cfg.TLSCluster || !cfg.ServesPlain())
	o.Addr = n.ownAddr(withTLS)
	if withTLS {
		o.TLS = func(addr string) *tls.Config {
			if addr == o.Addr {
				return n.certs.DialSelf()
			}
			return n.certs.Dial()
		}
	}
	console.Register(routes, o)
}

// ownAddr returns an address at which the node reaches itself as a client, or "". It prefers one that protected mode
// accepts.
func (n *Node) ownAddr(withTLS bool) (addr string) {
	for _, a := range n.addrs {
		tcp, ok := a.(*net.TCPAddr)
		if !ok || (tcp.Port == n.tlsPort) != withTLS {
			continue
		}
		addr = tcp.String()
		if tcp.IP.IsLoopback() || tcp.IP.IsUnspecified() {
			break
		}
	}
	return addr
}

// access returns how clients may reach the node now.
func (n *Node) access() console.Access {
	cfg := n.live.Config()
	return console.Access{
		Plain: cfg.ServesPlain(), TLS: cfg.TLSPort != 0, Protected: cfg.ProtectedMode && !n.commands.HasPassword(),
		Names: []string{cfg.Advertise.Host, cfg.Hostname},
	}
}
