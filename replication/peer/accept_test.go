package peer

import (
	"crypto/tls"
	"errors"
	"testing"
)

// connects returns the error with which a pool fails to call a server, or nil.
func connects(t *testing.T, addr string, self Identity, change func(*PoolOptions)) error {
	t.Helper()
	p, w := pool(t, self, "b", addr, change)
	if e := w.next(t); e.err != nil {
		return e.err
	}
	got, err := p.Call(ctx(t), testID("b"), []byte("x"))
	if err == nil && string(got) != "x" {
		t.Errorf("the answer is %q, want x", got)
	}
	return err
}

// TestOtherSecrets checks that two nodes talk only if each accepts the other's secret.
func TestOtherSecrets(t *testing.T) {
	for name, test := range map[string]struct {
		caller, server []string // its own secret, and the others
		want           error
	}{
		"the caller is prepared":         {[]string{"old", "new"}, []string{"old"}, nil},
		"the server is prepared":         {[]string{"old"}, []string{"old", "new"}, nil},
		"the caller has changed":         {[]string{"new", "old"}, []string{"old", "new"}, nil},
		"the server has finished":        {[]string{"new", "old"}, []string{"new"}, nil},
		"a first secret":                 {[]string{"", "new"}, []string{"new", ""}, nil},
		"the server rejects the old one": {[]string{"old", "new"}, []string{"new"}, ErrSecret},
		"the caller rejects the old one": {[]string{"new"}, []string{"old", "new"}, ErrSecret},
		"only the others are equal":      {[]string{"x", "new"}, []string{"old", "new"}, ErrSecret},
		"a caller without a secret":      {[]string{"", "new"}, []string{"new", "old"}, ErrSecret},
	} {
		t.Run(name, func(t *testing.T) {
			caller, server := identity("a"), identity("b")
			caller.Secret, server.Secret = test.caller[0], test.server[0]
			_, addr := serveAt(t, "127.0.0.1:0", ServerOptions{Self: always(server), OtherSecrets: test.server[1:]})
			err := connects(t, addr, caller, func(o *PoolOptions) { o.OtherSecrets = test.caller[1:] })
			if !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
		})
	}
}

// TestAlsoPlain checks that a server for both kinds of callers still checks certificates and the secret.
func TestAlsoPlain(t *testing.T) {
	cert, authorities := certificate(t)
	stranger, _ := certificate(t)
	_, addr := serveAt(t, "127.0.0.1:0", ServerOptions{
		Self: always(identity("b")), AlsoPlain: true,
		TLS: &tls.Config{Certificates: []tls.Certificate{cert}, ClientCAs: authorities, ClientAuth: tls.RequireAndVerifyClientCert},
	})
	for name, test := range map[string]struct {
		tls         *tls.Config
		wrongSecret bool
		ok          bool
	}{
		"plain":                  {ok: true},
		"TLS":                    {tls: &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: authorities}, ok: true},
		"an unknown certificate": {tls: &tls.Config{Certificates: []tls.Certificate{stranger}, RootCAs: authorities}},
		"no certificate":         {tls: &tls.Config{RootCAs: authorities}},
		"plain, another secret":  {wrongSecret: true},
	} {
		t.Run(name, func(t *testing.T) {
			caller := identity("a")
			if test.wrongSecret {
				caller.Secret = "wrong"
			}
			err := connects(t, addr, caller, func(o *PoolOptions) {
				o.TLS, o.OtherSecrets = test.tls, []string{identity("b").Secret} // so the server must do the rejecting
			})
			if (err == nil) != test.ok {
				t.Errorf("the error is %v, want success: %v", err, test.ok)
			}
		})
	}
}
