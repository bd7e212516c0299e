package conf

import (
	"fmt"
	"runtime"
)

// clashes returns the faults of several keys together.
func clashes(c *Config) []clash {
	var found []clash
	add := func(reason string, keys ...string) { found = append(found, clash{keys: keys, reason: reason}) }

	if len(c.Bind) == 0 && c.UnixSocket == "" {
		add("there is nothing to listen on: set an address and a port, or a unixsocket", "bind", "unixsocket")
	}
	if len(c.Bind) == 0 && c.TLSPort != 0 {
		add("a TLS port needs an address to listen on", "tls-port", "bind")
	}
	if most := maxSocketPath(runtime.GOOS); len(c.UnixSocket) > most {
		add(fmt.Sprintf("the path is longer than the system allows for a socket (%d bytes)", most), "unixsocket")
	}

	if c.Engine == "lsm" && c.MaxmemoryPolicy != "noeviction" {
		add("lsm keeps no key in memory, so removing keys would free none: use the engine memory or bitcask",
			"maxmemory-policy", "engine")
	}

	tlsClashes(c, add)
	if c.TLSPort != 0 && c.TLSCA == "" && c.TLSAuthClients != "no" {
		// The default has no effect without tls-ca, so only a value that was set is a fault.
		found = append(found, clash{[]string{"tls-auth-clients", "tls-ca"},
			"clients' certificates cannot be checked without tls-ca: set tls-ca, or set tls-auth-clients to no", true})
	}
	clusterClashes(c, add)
	found = append(found, backupClashes(c)...)
	ports := []namedPort{{"port", c.Port}, {"tls-port", c.TLSPort}, {"metrics-port", c.MetricsPort}}
	if c.Cluster {
		peer, gossip := c.PeerPorts(c.clientPort())
		ports = append(ports, namedPort{"peer-port", peer}, namedPort{"gossip-port", gossip})
	}
	for i, a := range ports {
		for _, b := range ports[:i] {
			if a.port != 0 && a.port == b.port {
				add("is the same port as "+b.key, a.key, b.key)
			}
		}
	}
	return found
}

// tlsClashes finds the faults of the TLS keys.
func tlsClashes(c *Config, add func(reason string, keys ...string)) {
	for _, pair := range []struct{ certKey, cert, keyKey, key string }{
		{"tls-cert", c.TLSCert, "tls-key", c.TLSKey},
		{"tls-client-cert", c.TLSClientCert, "tls-client-key", c.TLSClientKey},
	} {
		if pair.cert != "" && pair.key == "" {
			add("a certificate needs its private key: set "+pair.keyKey, pair.certKey, pair.keyKey)
		}
		if pair.key != "" && pair.cert == "" {
			add("a private key needs its certificate: set "+pair.certKey, pair.keyKey, pair.certKey)
		}
	}
	if c.TLSPort != 0 && c.TLSCert == "" && c.TLSKey == "" {
		add("a TLS port needs tls-cert and tls-key", "tls-port", "tls-cert", "tls-key")
	}
	// A user who sets a certificate expects encryption.
	if c.TLSPort == 0 && !c.AcceptsPeerTLS() {
		needs(add, "tls-port", given{"tls-cert", c.TLSCert != ""}, given{"tls-ca", c.TLSCA != ""},
			given{"tls-client-cert", c.TLSClientCert != ""})
	}
}

type given struct {
	key string
	set bool
}

// needs finds keys that are set, but have no effect without another one.
func needs(add func(reason string, keys ...string), other string, keys ...given) {
	for _, k := range keys {
		if k.set {
			add("has no effect without "+other, k.key, other)
		}
	}
}

type namedPort struct {
	key  string
	port int
}

// clusterClashes finds the faults of the cluster keys.
func clusterClashes(c *Config, add func(reason string, keys ...string)) {
	if !c.Cluster {
		needs(add, "cluster-enabled", given{"join", len(c.Join) > 0}, given{"cluster-secret", c.ClusterSecret != ""},
			given{"tls-cluster", c.TLSCluster}, given{"tls-cluster-optional", c.TLSClusterOptional},
			given{"cluster-second-secret", c.ClusterSecondSecret != ""}, given{"cluster-secret-optional", c.ClusterSecretOptional},
			given{"kubernetes-pod", c.KubernetesPod != ""})
		return
	}
	if len(c.Join) == 0 {
		needs(add, "join", given{"kubernetes-pod", c.KubernetesPod != ""})
	}
	if len(c.Bind) == 0 {
		add("a cluster node needs an address to listen on", "cluster-enabled", "bind")
	}
	if c.DefaultDatabase != 0 && !c.Forward {
		add("in a cluster, databases other than 0 need forward yes or all", "default-database", "forward")
	}
	if c.R > c.N {
		add("is more than n", "r", "n")
	}
	if c.W > c.N {
		add("is more than n", "w", "n")
	}
	peer, gossip := c.PeerPorts(c.clientPort())
	for _, derived := range []struct {
		key         string
		port, above int
	}{{"peer-port", peer, peerPortAbove}, {"gossip-port", gossip, gossipPortAbove}} {
		if derived.port > maxPort {
			add(fmt.Sprintf("is %d unless it is set, %d above the port, and ports end at %d: set it, or choose a port up to %d",
				derived.port, derived.above, maxPort, maxPort-derived.above), derived.key, "port")
		}
	}
	if c.Endpoint == "hostname" && c.Hostname == "" {
		add("hostname needs cluster-announce-hostname", "cluster-preferred-endpoint-type", "cluster-announce-hostname")
	}
	for _, k := range []given{{"tls-cluster", c.TLSCluster}, {"tls-cluster-optional", c.TLSClusterOptional}} {
		if k.set && (c.TLSCert == "" || c.TLSKey == "" || c.TLSCA == "") {
			add("needs tls-cert, tls-key and tls-ca", k.key, "tls-cert", "tls-key", "tls-ca")
		}
	}
	if c.ClusterSecret == "" {
		needs(add, "cluster-secret", given{"cluster-secret-optional", c.ClusterSecretOptional})
	}
}

// maxSocketPath returns the size of the path in sockaddr_un, without the zero at its end.
func maxSocketPath(goos string) int {
	if goos == "linux" {
		return 107
	}
	return 103
}
