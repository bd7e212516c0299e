package certs

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Files names the PEM files of a node.
type Files struct {
	Cert, Key             string // for the ports of this node
	ClientCert, ClientKey string // for connections to other members; "": Cert and Key
	CA                    string // the authorities of other certificates; "": the system's, and clients need none

	ClientAuth tls.ClientAuthType // for the client port, if there is CA

	// Members means that other members check the certificates, and reach this node at Host. A set
	// that they would reject is then an error.
	Members bool
	Host    string
}

// Set is the result of reading the files once.
type Set struct {
	files  Files
	digest [sha256.Size]byte // of the names and contents of the files

	clients *tls.Config // for the client port
	members *tls.Config // for the peer port
	dial    *tls.Config // for connections to other members
	leaf    *x509.Certificate

	expiries *[]Expiry // a pointer, so that Set stays comparable
}

// reader reads a file, like os.ReadFile.
type reader func(name string) ([]byte, error)

// largest is the maximum size of a file in bytes.
const largest = 16 << 20

// contents are the files at one moment.
type contents struct{ cert, key, clientCert, clientKey, ca source }

func (c *contents) each() []*source {
	return []*source{&c.cert, &c.key, &c.clientCert, &c.clientKey, &c.ca}
}

// read reads all files that have a name.
func (f Files) read(readFile reader) (*contents, error) {
	c := &contents{
		cert: source{"tls-cert", f.Cert, nil}, key: source{"tls-key", f.Key, nil}, ca: source{"tls-ca", f.CA, nil},
		clientCert: source{"tls-client-cert", f.ClientCert, nil}, clientKey: source{"tls-client-key", f.ClientKey, nil},
	}
	for _, s := range c.each() {
		if s.path == "" {
			continue
		}
		data, err := readFile(s.path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.setting, err) // err names the file
		}
		if len(data) > largest {
			return nil, s.errorf("the file is too large for certificates")
		}
		s.data = data
	}
	return c, nil
}

func (c *contents) digest() [sha256.Size]byte {
	h := sha256.New()
	for _, s := range c.each() {
		fmt.Fprintf(h, "%q %q\n", s.path, s.data)
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Load reads the files, and checks that they can be used.
func Load(f Files, readFile reader) (*Set, error) {
	c, err := f.read(readFile)
	if err != nil {
		return nil, err
	}
	return f.set(c)
}

// set makes a Set from the contents of the files.
func (f Files) set(c *contents) (*Set, error) {
	server, err := pair(c.cert, c.key)
	if err != nil {
		return nil, err
	}
	client, clientFrom := server, c.cert
	if f.ClientCert != "" {
		client, err = pair(c.clientCert, c.clientKey)
		if err != nil {
			return nil, err
		}
		clientFrom = c.clientCert
	}
	s := &Set{files: f, digest: c.digest(), leaf: server.Leaf}
	s.clients = &tls.Config{Certificates: []tls.Certificate{*server}, MinVersion: tls.VersionTLS12}
	s.dial = &tls.Config{Certificates: []tls.Certificate{*client}, MinVersion: tls.VersionTLS12}
	var authorities []*x509.Certificate
	if f.CA != "" {
		authorities, err = c.ca.certificates()
		if err != nil {
			return nil, err
		}
		pool := x509.NewCertPool()
		for _, a := range authorities {
			pool.AddCert(a)
		}
		s.clients.ClientCAs, s.clients.ClientAuth, s.dial.RootCAs = pool, f.ClientAuth, pool
	}
	s.expiries = new(expiriesOf(server, client, authorities))
	s.members = s.clients.Clone()
	s.members.ClientAuth = tls.RequireAndVerifyClientCert
	if !f.Members {
		return s, nil
	}
	if err := errors.Join(
		c.accepted(c.cert, server, x509.ExtKeyUsageServerAuth, s.dial.RootCAs, f.Host),
		c.accepted(clientFrom, client, x509.ExtKeyUsageClientAuth, s.dial.RootCAs, ""),
	); err != nil {
		return nil, err
	}
	return s, nil
}

// accepted checks that other members will accept a certificate. host is where they reach it; "" means
// that this does not matter.
func (c *contents) accepted(
	from source, cert *tls.Certificate, use x509.ExtKeyUsage, roots *x509.CertPool, host string,
) error {
	between := x509.NewCertPool()
	for _, der := range cert.Certificate[1:] {
		if issuer, err := x509.ParseCertificate(der); err == nil {
			between.AddCert(issuer)
		}
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{use}}
	_, err := cert.Leaf.Verify(options)
	refused := func(format string, args ...any) error {
		return from.errorf("members would refuse the certificate"+format, args...)
	}
	var invalid x509.CertificateInvalidError
	var unknown x509.UnknownAuthorityError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return refused(": %s", validity(invalid.Cert, time.Now()))
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage && use == x509.ExtKeyUsageServerAuth:
		return refused(": its extended key usage does not allow it to be a server's (serverAuth)")
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage:
		return refused(" when this node connects to them: its extended key usage does not allow it to be a client's " +
			"(clientAuth); give one that does, as tls-client-cert and tls-client-key")
	case errors.As(err, &unknown):
		return refused(": none of the authorities in %s %q has signed it; its issuer is %q",
			c.ca.setting, c.ca.path, cert.Leaf.Issuer.String())
	case err != nil:
		return refused(": %w", err)
	case host != "" && cert.Leaf.VerifyHostname(host) != nil:
		return refused(": they reach this node at %s, and the certificate is for %s; peer-advertise must be one of its names",
			host, names(cert.Leaf))
	}
	return nil
}

// validity explains why a certificate is not valid now.
func validity(c *x509.Certificate, now time.Time) string {
	who := fmt.Sprintf("that of %q ", c.Subject.String())
	if now.Before(c.NotBefore) {
		return who + "is valid only from " + c.NotBefore.UTC().Format(time.RFC3339) + " on; is this machine's clock right?"
	}
	return who + "expired at " + c.NotAfter.UTC().Format(time.RFC3339)
}

// names lists the hosts that a certificate is for.
func names(c *x509.Certificate) string {
	all := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		all = append(all, ip.String())
	}
	if len(all) == 0 {
		return "no name at all (it has no subjectAltName)"
	}
	return strings.Join(all, ", ")
}

// Dial returns the configuration for connections to other members. It must not be changed.
func (s *Set) Dial() *tls.Config { return s.dial }

// DialSelf returns the configuration for connections to the node that has these files, on this
// machine. Its certificate need not name the address, but must be the one in the files, or signed
// by CA.
func (s *Set) DialSelf() *tls.Config {
	tc := s.dial.Clone()
	tc.InsecureSkipVerify = true // to skip the check of the name; VerifyConnection does the rest
	tc.VerifyConnection = func(state tls.ConnectionState) error {
		leaf, between := state.PeerCertificates[0], x509.NewCertPool()
		if leaf.Equal(s.leaf) {
			return nil
		}
		for _, c := range state.PeerCertificates[1:] {
			between.AddCert(c)
		}
		_, err := leaf.Verify(x509.VerifyOptions{Roots: tc.RootCAs, Intermediates: between})
		return err
	}
	return tc
}
