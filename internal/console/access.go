package console

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Access says how clients may reach the node. The console follows the same rules.
type Access struct {
	Plain     bool     // the node has a TCP port for clients without TLS
	TLS       bool     // it has one with TLS
	Protected bool     // it is in protected mode and has no password, so it answers only its own machine
	Names     []string // the host names that the node gives clients
}

// Reasons for which the console refuses a request.
const (
	refusedNoPort    = "This node has no TCP port for clients, so it has no console."
	refusedPlain     = "This node accepts clients only with TLS, and so does its console. Open this address with https://."
	refusedProtected = "This node is in protected mode: it has no password, and answers only its own machine. " +
		"Set requirepass, or protected-mode no if every host that can reach it may use it."
	refusedName = "Without a password the console answers only at an IP address, at localhost, and at the name that " +
		"the node advertises. Open it at one of these, or log in as a user who has a password."
)

// refusal returns why the port for clients would not accept the sender of a request, or "".
func (a Access) refusal(r *http.Request) string {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address is not local
	switch {
	case !a.Plain && !a.TLS:
		return refusedNoPort
	case !a.Plain && !encrypted(r):
		return refusedPlain
	case a.Protected && !remote.Addr().IsLoopback():
		return refusedProtected
	}
	return ""
}

// isOwn reports whether the Host of a request can only mean this node. Any other name may belong to a foreign site whose
// DNS server has pointed it here, so that its scripts can read the answers.
func (a Access) isOwn(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return true
	}
	same := func(name string) bool { return strings.EqualFold(name, host) }
	return same("localhost") || host != "" && slices.ContainsFunc(a.Names, same)
}
