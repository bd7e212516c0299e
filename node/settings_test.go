package node

import (
	"slices"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
)

func TestGossipHosts(t *testing.T) {
	for name, test := range map[string]struct {
		bind []conf.BindAddress
		host string
		more []string
	}{
		"one": {[]conf.BindAddress{{Host: "127.0.0.1"}}, "127.0.0.1", nil},
		"one is optional": {[]conf.BindAddress{{Host: "::1", Optional: true}, {Host: "127.0.0.1"}}, "127.0.0.1",
			[]string{"::1"}},
		"all are optional": {[]conf.BindAddress{{Host: "::1", Optional: true}}, "::1", nil},
		"all of IPv4":      {[]conf.BindAddress{{Host: "127.0.0.1"}, {Network: "tcp4"}}, "", nil},
		"all of IPv6":      {[]conf.BindAddress{{Network: "tcp6"}}, "::", nil},
		"IPv6 is optional": {[]conf.BindAddress{{Network: "tcp4"}, {Network: "tcp6", Optional: true}}, "", nil},
		"all, by address":  {[]conf.BindAddress{{Host: "10.0.0.1"}, {Host: "0.0.0.0"}}, "0.0.0.0", nil},
	} {
		if host, more := gossipHosts(test.bind); host != test.host || !slices.Equal(more, test.more) {
			t.Errorf("%s: %q and %q, want %q and %q", name, host, more, test.host, test.more)
		}
	}
}

func TestSelfOfAnnounces(t *testing.T) {
	const announce = "--cluster --cluster-announce-ip 10.0.0.1 --cluster-announce-hostname db1 --cluster-announce-port 7 " +
		"--cluster-announce-tls-port 8 --cluster-announce-bus-port 9 --cluster-preferred-endpoint-type "
	for endpoint, host := range map[string]string{"ip": "10.0.0.1", "hostname": "db1"} {
		c, err := conf.Load(conf.Sources{Args: strings.Fields(announce + endpoint)})
		if err != nil {
			t.Fatal(err)
		}
		if s := selfOf(c, 1, 2, 3, 4); s.Host != host || s.Hostname != "db1" || s.Port != 7 || s.TLSPort != 8 || s.Peer != "10.0.0.1:9" {
			t.Errorf("%s: %+v", endpoint, s)
		}
	}
}
