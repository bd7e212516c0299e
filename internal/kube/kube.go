// Package kube asks Kubernetes for the size of a pod's StatefulSet. A pod gets the same signal whether it is restarted or
// scaled away, and only that size tells the two apart. The package must not know what a node does with the answer.
package kube

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	tries        = 5
	tryTime      = 3 * time.Second // for one request
	pause        = time.Second     // between two requests
	longestReply = 1 << 20         // bytes
)

// Pod is a pod of a StatefulSet.
type Pod struct {
	Name    string // the StatefulSet's name, a dash and the ordinal
	API     string // host and port of the API server
	Account string // directory with the files token, ca.crt and namespace
}

// Ordinal returns the number at the end of the pod's name.
func (p Pod) Ordinal() int {
	n, _ := strconv.Atoi(p.Name[strings.LastIndexByte(p.Name, '-')+1:])
	return n
}

// Replicas returns the number of pods that the StatefulSet should have, or 0 if it has been deleted. It gives up after
// five requests.
func (p Pod) Replicas(ctx context.Context) (int, error) {
	for try := 1; ; try++ {
		n, err := p.ask(ctx)
		if err == nil || try == tries {
			return n, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return 0, err
		}
	}
}

// ask sends one request. It reads the account's files each time, because Kubernetes renews them.
func (p Pod) ask(ctx context.Context) (int, error) {
	token, err1 := p.read("token")
	namespace, err2 := p.read("namespace")
	authority, err3 := p.read("ca.crt")
	if err := errors.Join(err1, err2, err3); err != nil {
		return 0, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(authority)) {
		return 0, fmt.Errorf("%s has no certificate", filepath.Join(p.Account, "ca.crt"))
	}
	set := p.Name[:max(strings.LastIndexByte(p.Name, '-'), 0)]
	u := url.URL{Scheme: "https", Host: p.API, Path: "/apis/apps/v1/namespaces/" + namespace + "/statefulsets/" + set + "/scale"}
	ctx, cancel := context.WithTimeout(ctx, tryTime)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Accept", "application/json")
	// A transport follows no redirects, so the token goes to no other server.
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", &u, err)
	}
	defer response.Body.Close()
	return decode(response)
}

func (p Pod) read(name string) (string, error) {
	data, err := os.ReadFile(filepath.Join(p.Account, name))
	return strings.TrimSpace(string(data)), err
}

// decode returns the replicas of a Scale, which omits them if they are 0.
func decode(response *http.Response) (int, error) {
	var reply struct {
		Kind    string
		Message string // of a Status
		Spec    struct{ Replicas int }
	}
	err := json.NewDecoder(io.LimitReader(response.Body, longestReply)).Decode(&reply)
	switch {
	case err != nil:
		return 0, fmt.Errorf("the API server answers %s: %w", response.Status, err)
	case response.StatusCode == http.StatusNotFound && reply.Kind == "Status":
		return 0, nil
	case response.StatusCode != http.StatusOK || reply.Kind != "Scale":
		return 0, fmt.Errorf("the API server answers %s without a Scale: %.300q", response.Status, reply.Message)
	}
	return reply.Spec.Replicas, nil
}
