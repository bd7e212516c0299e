package certs

import (
	"crypto/x509"
	"log/slog"
	"maps"
	"testing"
	"time"
)

func TestExpiries(t *testing.T) {
	now := time.Now().Truncate(time.Second)
	lasts := func(hours time.Duration, authority bool) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.NotAfter, c.IsCA = now.Add(hours*time.Hour), authority }
	}
	root, unused := issue(t, "root", nil, lasts(9, true)), issue(t, "root", nil, lasts(1, true))
	between := issue(t, "between", root, lasts(3, true))
	d := &disk{}
	d.write("ca", certPEM(unused, root))
	d.write("other", certPEM(unused, issue(t, "clients", nil, lasts(4, true))))
	for name, chain := range map[string][]*issued{
		"node":   {issue(t, "node", root, lasts(5, false))},
		"client": {issue(t, "node", root, lasts(2, false))},
		"chain":  {issue(t, "node", between, lasts(7, false)), between},
	} {
		d.write(name, certPEM(chain...))
		d.write(name+".key", chain[0].keyPEM(t))
	}
	for _, test := range []struct {
		files Files
		hours map[string]float64
	}{
		{Files{Cert: "node", Key: "node.key"}, map[string]float64{"tls-cert": 5}},
		{Files{Cert: "node", Key: "node.key", CA: "other"}, map[string]float64{"tls-cert": 5, "tls-ca": 4}},
		{Files{Cert: "chain", Key: "chain.key", CA: "ca"}, map[string]float64{"tls-cert": 3, "tls-ca": 9}},
		{Files{Cert: "node", Key: "node.key", ClientCert: "client", ClientKey: "client.key", CA: "ca"},
			map[string]float64{"tls-cert": 5, "tls-client-cert": 2, "tls-ca": 9}},
	} {
		k, err := Open(test.files, slog.New(slog.DiscardHandler), d.read)
		must(t, err)
		got := map[string]float64{}
		for _, e := range k.Expiries() {
			got[e.Setting] = e.At.Sub(now).Hours()
		}
		k.Close()
		if !maps.Equal(got, test.hours) {
			t.Errorf("%+v: the hours until the expiries are %v, want %v", test.files, got, test.hours)
		}
	}
}
