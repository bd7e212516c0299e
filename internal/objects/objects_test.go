package objects

import (
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rldb/rldb/internal/objects/s3test"
)

var testCredentials = Credentials{ID: s3test.ID, Secret: s3test.Secret}

func mustOpen(t *testing.T, place string, o S3Options) Store {
	t.Helper()
	s, err := Open(place, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestStores(t *testing.T) {
	plain, secure := s3test.Start(t), s3test.StartTLS(t)
	ca := writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	for place, o := range map[string]S3Options{
		filepath.Join(t.TempDir(), "new"): {},
		"file://" + t.TempDir():           {},
		"s3://bucket":                     {Endpoint: plain.URL + "/", Credentials: testCredentials},
		"s3://bucket/a b/ü=1/":            {Endpoint: secure.URL, CA: ca, Credentials: testCredentials},
	} {
		s, ctx := mustOpen(t, place, o), t.Context()
		if all, err := s.List(ctx, ""); len(all) != 0 || err != nil {
			t.Errorf("%s begins with %v, %v", s, all, err)
		}
		err := errors.Join(s.Put(ctx, "a1", []byte("old")), s.Put(ctx, "a1", []byte("12345")), s.Put(ctx, "b", []byte("x")))
		if err != nil {
			t.Fatal(err)
		}
		if all, err := s.List(ctx, "a"); len(all) != 1 || all[0].Name != "a1" || all[0].Size != 5 || all[0].Modified.IsZero() {
			t.Errorf("%s lists %v, %v", s, all, err)
		}
		for limit, want := range map[int64]string{3: "123", 9: "12345"} {
			if data, err := s.Get(ctx, "a1", limit); string(data) != want || err != nil {
				t.Errorf("%s has %q, %v; want %q", s, data, err, want)
			}
		}
		if err := errors.Join(s.Delete(ctx, "a1"), s.Delete(ctx, "a1")); err != nil {
			t.Error(err)
		}
		if _, err := s.Get(ctx, "a1", 9); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s after Delete: %v", s, err)
		}
	}
}

func TestBadOptions(t *testing.T) {
	url := s3test.Start(t).URL
	t.Setenv("AWS_ACCESS_KEY_ID", s3test.ID) // only the caller may pass these on
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.Secret)
	for _, c := range []struct {
		place string
		o     S3Options
		want  string
	}{
		{"s3://bucket", S3Options{Credentials: testCredentials}, "needs --s3-endpoint"},
		{"s3://bucket", S3Options{Endpoint: url}, "needs --s3-credentials"},
		{"s3://", S3Options{Endpoint: url}, "must be s3://BUCKET"},
		{"s3://ann:s3cret@bucket", S3Options{Endpoint: url}, "must be s3://BUCKET"},
		{"s3://bucket/a/../b", S3Options{Endpoint: url}, "the prefix"},
		{"s3://bucket", S3Options{Endpoint: strings.Replace(url, "//", "//ann:s3cret@", 1)}, "s3-endpoint must be"},
		{"s3://bucket", S3Options{Endpoint: url + "/bucket"}, "s3-endpoint must be"},
		{"s3://bucket", S3Options{Endpoint: url, CredentialsFile: "s3cret"}, "cannot be read"},
		{"s3://bucket", S3Options{Endpoint: url, CredentialsFile: writeFile(t, "s3cret")}, "needs the lines"},
		{"s3://bucket", S3Options{Endpoint: url, CredentialsFile: writeFile(t, "[a]\n[b]\n")}, "several profiles"},
		{"s3://bucket", S3Options{Endpoint: url, Credentials: testCredentials, CA: writeFile(t, "")}, "no certificate"},
		{"file://backups", S3Options{}, "absolute path"},
	} {
		_, err := Open(c.place, c.o)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v; want %q", c.place, err, c.want)
		}
	}
}

func TestCredentialsFile(t *testing.T) {
	for _, text := range []string{
		"AWS_ACCESS_KEY_ID=i\nAWS_SECRET_ACCESS_KEY=\"s=\"",
		"[default]\r\n# aws_access_key_id = old\r\naws_access_key_id = i\r\naws_secret_access_key = s=\r\n",
	} {
		if c, err := readCredentials(writeFile(t, text)); c != (Credentials{ID: "i", Secret: "s="}) || err != nil {
			t.Errorf("%q gives %v, %v", text, c, err)
		}
	}
}

func TestLastingErrors(t *testing.T) {
	plain, secure := s3test.Start(t), s3test.StartTLS(t)
	for want, s := range map[string]Store{
		"InvalidAccessKeyId": mustOpen(t, "s3://bucket", S3Options{Endpoint: plain.URL, Credentials: Credentials{"s3cret1", "s3cret2", "s3cret3"}}),
		"NoSuchBucket":       mustOpen(t, "s3://other", S3Options{Endpoint: plain.URL, Credentials: testCredentials}),
		"certificate":        mustOpen(t, "s3://bucket", S3Options{Endpoint: secure.URL, Credentials: testCredentials}),
	} {
		_, listErr := s.List(t.Context(), "")
		for _, err := range []error{listErr, s.Put(t.Context(), "a", []byte("x"))} {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") || errors.Is(err, ErrTemporary) {
				t.Errorf("%v; want a lasting error with %q, and no credentials", err, want)
			}
		}
	}
}
