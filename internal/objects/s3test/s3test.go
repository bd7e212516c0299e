// Package s3test gives tests S3-compatible storage on the loopback interface, with faults.
package s3test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// The bucket that a Server has, and its credentials. The server checks the ID, but no signature.
const (
	Bucket = "bucket"
	ID     = "id-of-the-test"
	Secret = "secret-of-the-test"
)

// Fault handles a request in place of the storage, which it may call.
type Fault func(w http.ResponseWriter, r *http.Request, storage http.Handler)

// Server is the storage. Its URL is the endpoint.
type Server struct {
	*httptest.Server
	storage http.Handler
	fault   atomic.Pointer[Fault]
}

// Start starts a server without TLS, which the end of the test closes.
func Start(t testing.TB) *Server { return start(t, httptest.NewServer) }

// StartTLS is Start with TLS.
func StartTLS(t testing.TB) *Server { return start(t, httptest.NewTLSServer) }

func start(t testing.TB, serve func(http.Handler) *httptest.Server) *Server {
	t.Helper()
	backend := s3mem.New()
	if err := backend.CreateBucket(Bucket); err != nil {
		t.Fatal(err)
	}
	s := &Server{storage: gofakes3.New(backend).Server()}
	s.Inject(nil)
	s.Server = serve(http.HandlerFunc(s.handle))
	t.Cleanup(s.Close)
	return s
}

// Inject lets a fault handle all further requests. nil ends that.
func (s *Server) Inject(f Fault) { s.fault.Store(&f) }

func (s *Server) handle(w http.ResponseWriter, r *http.Request) {
	fault, signature := *s.fault.Load(), r.Header.Get("Authorization")
	switch {
	case !strings.Contains(signature, "Credential="+ID+"/"):
		// Real servers repeat parts of the request, too.
		Refuse(w, http.StatusForbidden, "InvalidAccessKeyId", signature+" "+r.Header.Get("X-Amz-Security-Token"))
	case fault != nil:
		fault(w, r, s.storage)
	default:
		s.storage.ServeHTTP(w, r)
	}
}

// Refuse answers with an error of S3.
func Refuse(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	w.Write([]byte("<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>"))
}
