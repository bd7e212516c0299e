package test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const token = "the token of the service account"

// certificate returns the files of a TLS secret, with a certificate that is its own authority.
func certificate(t *testing.T, names []string, ips ...net.IP) map[string]string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: "test"}, DNSNames: names, IPAddresses: ips,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	must(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	cert := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	return map[string]string{
		"tls.crt": cert, "ca.crt": cert, "tls.key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})),
	}
}

// api stands in for the API server. It serves the size of the StatefulSet, if the release's role allows that.
type api struct {
	addr      *net.TCPAddr
	authority string
	release   atomic.Pointer[release]
	down      atomic.Bool
}

func startAPI(t *testing.T, ip net.IP) *api {
	files := certificate(t, nil, ip)
	pair, err := tls.X509KeyPair([]byte(files["tls.crt"]), []byte(files["tls.key"]))
	must(t, err)
	ln, err := tls.Listen("tcp", net.JoinHostPort(ip.String(), "0"), &tls.Config{Certificates: []tls.Certificate{pair}})
	must(t, err)
	a := &api{addr: ln.Addr().(*net.TCPAddr), authority: files["ca.crt"]}
	server := &http.Server{Handler: a}
	go server.Serve(ln)
	t.Cleanup(func() { server.Close() })
	return a
}

func (a *api) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r := a.release.Load()
	rule := r.role.Rules[0]
	allowed := req.Header.Get("Authorization") == "Bearer "+token &&
		req.URL.Path == fmt.Sprintf("/apis/apps/v1/namespaces/%s/statefulsets/%s/scale", r.role.Namespace, r.set.Name) &&
		slices.Contains(rule.APIGroups, "apps") && slices.Contains(rule.Resources, "statefulsets/scale") &&
		slices.Contains(rule.ResourceNames, r.set.Name) && slices.Contains(rule.Verbs, "get")
	refuse := func(code int) {
		w.WriteHeader(code)
		json.NewEncoder(w).Encode(metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status"}, Message: http.StatusText(code)})
	}
	switch {
	case a.down.Load():
		refuse(http.StatusServiceUnavailable)
	case !allowed:
		refuse(http.StatusForbidden)
	default:
		json.NewEncoder(w).Encode(autoscalingv1.Scale{
			TypeMeta: metav1.TypeMeta{Kind: "Scale", APIVersion: "autoscaling/v1"},
			Spec:     autoscalingv1.ScaleSpec{Replicas: *r.set.Spec.Replicas},
		})
	}
}
