package objects

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// S3Options say how to reach S3-compatible storage. A directory does not use them.
type S3Options struct {
	Endpoint        string // https://HOST[:PORT], or http://
	Region          string // "" for the region in the name of an endpoint of AWS, or else us-east-1
	CA              string // path of the PEM certificates that sign the endpoint's; "" for those of the system
	CredentialsFile string // path; if it is "", Credentials count
	Credentials     Credentials
}

const (
	connectTime = 15 * time.Second // for a connection, and again for its TLS handshake
	answerTime  = time.Minute      // from the end of a request to the beginning of its answer
	callTime    = 5 * time.Minute  // for a whole call
)

// bucket is a Store whose objects are those below a prefix in a bucket.
type bucket struct {
	client       *minio.Core
	transport    *http.Transport
	credentials  Credentials
	name, prefix string // prefix is empty, or ends in a slash
}

// openBucket opens BUCKET/PREFIX. Its errors quote neither that nor the endpoint, because they may have a password.
func openBucket(place string, o S3Options) (Store, error) {
	name, prefix, _ := strings.Cut(place, "/")
	prefix = strings.Trim(prefix, "/")
	if strings.ContainsAny(place, "@?#") || strings.Contains(name, ":") || s3utils.CheckValidBucketName(name) != nil {
		return nil, errors.New("the place must be s3://BUCKET or s3://BUCKET/PREFIX, without an endpoint or credentials")
	}
	if prefix != "" && path.Clean("/"+prefix) != "/"+prefix {
		return nil, errors.New("the prefix must not have . or .. as a part, nor two slashes in a row")
	}
	endpoint, err := o.endpoint()
	if err != nil {
		return nil, err
	}
	b := &bucket{name: name, prefix: strings.TrimPrefix(prefix+"/", "/")}
	b.credentials, err = o.credentials()
	if err != nil {
		return nil, err
	}
	b.transport, err = o.transport()
	if err != nil {
		return nil, err
	}
	b.client, err = minio.NewCore(endpoint.Host, &minio.Options{
		Creds:      credentials.NewStaticV4(b.credentials.ID, b.credentials.Secret, b.credentials.Token),
		Secure:     endpoint.Scheme == "https",
		Region:     cmp.Or(o.Region, s3utils.GetRegionFromURL(*endpoint), "us-east-1"),
		Transport:  b.transport,
		MaxRetries: 1,
	})
	if err != nil {
		return nil, fmt.Errorf("s3-endpoint: %w", err)
	}
	b.client.SetS3EnableDualstack(false)
	return b, nil
}

func (o S3Options) endpoint() (*url.URL, error) {
	if o.Endpoint == "" {
		return nil, errors.New("s3:// needs --s3-endpoint or RLDB_S3_ENDPOINT, such as https://s3.eu-west-1.amazonaws.com")
	}
	text := strings.TrimSuffix(o.Endpoint, "/")
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || text != u.Scheme+"://"+u.Host {
		return nil, errors.New("s3-endpoint must be https://HOST[:PORT] or http://HOST[:PORT], without a path or credentials")
	}
	return u, nil
}

func (o S3Options) credentials() (Credentials, error) {
	if o.CredentialsFile != "" {
		return readCredentials(o.CredentialsFile)
	}
	if o.Credentials.ID == "" || o.Credentials.Secret == "" {
		return Credentials{}, errors.New("s3:// needs --s3-credentials FILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	return o.Credentials, nil
}

func (o S3Options) transport() (*http.Transport, error) {
	t := &http.Transport{
		DialContext:           (&net.Dialer{Timeout: connectTime}).DialContext,
		TLSClientConfig:       &tls.Config{MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:   connectTime,
		ResponseHeaderTimeout: answerTime,
		DisableCompression:    true,
	}
	if o.CA == "" {
		return t, nil
	}
	text, err := os.ReadFile(o.CA)
	if err != nil {
		return nil, fmt.Errorf("s3-ca: %w", err)
	}
	t.TLSClientConfig.RootCAs = x509.NewCertPool()
	if !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("s3-ca: %s has no certificate", o.CA)
	}
	return t, nil
}

func (b *bucket) String() string { return strings.TrimSuffix("s3://"+b.name+"/"+b.prefix, "/") }

func (b *bucket) Close() { b.transport.CloseIdleConnections() }

func (b *bucket) Put(ctx context.Context, name string, data []byte) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	weak, strong := md5.Sum(data), sha256.Sum256(data) // the server checks these; a bucket with object lock needs MD5
	_, err := b.client.PutObject(ctx, b.name, b.prefix+name, bytes.NewReader(data), int64(len(data)),
		base64.StdEncoding.EncodeToString(weak[:]), hex.EncodeToString(strong[:]), minio.PutObjectOptions{DisableContentSha256: true})
	return b.explain("write", name, err)
}

func (b *bucket) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	body, info, _, err := b.client.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{})
	if err != nil {
		return nil, b.explain("read", name, err)
	}
	defer body.Close()
	data, err := readUpTo(body, info.Size, limit)
	return data, b.explain("read", name, err)
}

func (b *bucket) List(ctx context.Context, prefix string) ([]Object, error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	var all []Object
	for o := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + prefix}) {
		switch {
		case o.Err != nil:
			return nil, b.explain("list", "", o.Err)
		case len(all) == mostListed:
			return nil, errTooMany
		case !strings.HasSuffix(o.Key, "/"):
			all = append(all, Object{strings.TrimPrefix(o.Key, b.prefix), o.Size, o.LastModified})
		}
	}
	return all, b.explain("list", "", ctx.Err()) // the loop ends early when ctx is done
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	err := b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})
	return unlessMissing(b.explain("delete", name, err))
}

// requestError is a failed request.
type requestError struct {
	text string
	kind error // ErrTemporary, fs.ErrNotExist or nil
}

func (e *requestError) Error() string { return e.text }

func (e *requestError) Unwrap() error { return e.kind }

// explain turns an error of the library, which may be nil, into one of this package.
func (b *bucket) explain(verb, name string, err error) error {
	if err == nil {
		return nil
	}
	cause, kind := err.Error(), ErrTemporary
	if answer, ok := errors.AsType[minio.ErrorResponse](err); ok {
		cause, kind = fmt.Sprintf("%d %s: %s", answer.StatusCode, answer.Code, cause), kindOf(answer)
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		kind = nil
	}
	return &requestError{fmt.Sprintf("cannot %s %s/%s: %.500q", verb, b, name, b.credentials.hide(cause)), kind}
}

func kindOf(answer minio.ErrorResponse) error {
	switch answer.Code {
	case "NoSuchKey":
		return fs.ErrNotExist
	case "RequestTimeout", "BadDigest", "IncompleteBody", "XAmzContentSHA256Mismatch", "OperationAborted":
		return ErrTemporary
	}
	if s := answer.StatusCode; s < 300 || s >= 500 || s == http.StatusRequestTimeout || s == http.StatusTooManyRequests {
		return ErrTemporary
	}
	return nil
}
