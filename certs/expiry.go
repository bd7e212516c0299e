package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"
)

// Expiry is the time at which the certificate in the file of a setting stops being valid.
type Expiry struct {
	Setting string // tls-cert, tls-client-cert or tls-ca
	At      time.Time
}

// Expiries returns when the current certificates expire. For a file with a chain, that is when the first of its
// certificates does. Of the authorities only those count that have signed this node's certificates, because a file
// may keep others that have expired. If none has, the one counts that expires last. The caller must not change the result.
func (k *Keeper) Expiries() []Expiry {
	if k == nil {
		return nil
	}
	return *k.set.Load().expiries
}

// expiriesOf returns the result of Expiries. client is server if the node has only one certificate.
func expiriesOf(server, client *tls.Certificate, authorities []*x509.Certificate) []Expiry {
	own, issuer := chainEnds(server, authorities)
	all := []Expiry{{"tls-cert", own}}
	if client != server {
		own, other := chainEnds(client, authorities)
		all = append(all, Expiry{"tls-client-cert", own})
		issuer = earlier(issuer, other)
	}
	if issuer.IsZero() && len(authorities) > 0 {
		issuer = slices.MaxFunc(authorities, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
	}
	if !issuer.IsZero() {
		all = append(all, Expiry{"tls-ca", issuer})
	}
	return all
}

// chainEnds returns when a chain expires, and when the last of the authorities does that have signed a part of it.
// issuer is zero if none has.
func chainEnds(chain *tls.Certificate, authorities []*x509.Certificate) (own, issuer time.Time) {
	for _, der := range chain.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			continue // it has no expiry to report
		}
		own = earlier(own, c.NotAfter)
		for _, a := range authorities {
			if a.NotAfter.After(issuer) && bytes.Equal(c.RawIssuer, a.RawSubject) && c.CheckSignatureFrom(a) == nil {
				issuer = a.NotAfter
			}
		}
	}
	return own, issuer
}

// earlier returns the earlier of two times. The zero time stands for none.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
