// Package objects keeps named byte strings in a local directory or in S3-compatible storage.
//
// It must not know what the bytes mean. It contacts only the endpoint that the caller names, with the credentials that
// the caller names: there is no default endpoint, no proxy and no search for credentials. Errors never contain
// credentials. Each call makes one try, so retries are up to the caller.
package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"
)

// Store is a flat collection of objects. Any goroutine may call its methods.
type Store interface {
	// Put creates or replaces an object. Readers see all of it or nothing.
	Put(ctx context.Context, name string, data []byte) error
	// Get returns an object, but at most limit bytes of it. If there is none, the error wraps fs.ErrNotExist.
	Get(ctx context.Context, name string, limit int64) ([]byte, error)
	// List returns the objects whose names begin with prefix, in any order.
	List(ctx context.Context, prefix string) ([]Object, error)
	// Delete removes an object, if it exists.
	Delete(ctx context.Context, name string) error
	// Close closes idle connections.
	Close()
	// String returns the URL or path of the store.
	String() string
}

// Object describes an object.
type Object struct {
	Name     string
	Size     int64
	Modified time.Time // by the clock of the storage
}

// ErrTemporary is wrapped by errors that another try may not have.
var ErrTemporary = errors.New("temporary failure")

// mostListed is the number of objects that List returns at most.
const mostListed = 1_000_000

var errTooMany = fmt.Errorf("it has more than %d objects", mostListed)

// IsURL reports whether a place is a URL that Open knows.
func IsURL(place string) bool {
	return strings.HasPrefix(place, "s3://") || strings.HasPrefix(place, "file://")
}

// Open returns the store at s3://BUCKET/PREFIX, file:///PATH or PATH. It makes no request and creates nothing.
func Open(place string, o S3Options) (Store, error) {
	if rest, ok := strings.CutPrefix(place, "s3://"); ok {
		return openBucket(rest, o)
	}
	path, isURL := strings.CutPrefix(place, "file://")
	if isURL && !filepath.IsAbs(path) {
		return nil, errors.New("file:// needs an absolute path, as in file:///backups/db")
	}
	return directory(path), nil
}

// readUpTo reads an object of a known size, but at most limit bytes.
func readUpTo(r io.Reader, size, limit int64) ([]byte, error) {
	if size < 0 {
		return io.ReadAll(io.LimitReader(r, limit))
	}
	data := make([]byte, min(size, limit))
	_, err := io.ReadFull(r, data)
	return data, err
}
