package kube

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestDecode(t *testing.T) {
	for _, tt := range []struct {
		code     int
		body     string
		replicas int
		fault    string
	}{
		{200, `{"kind":"Scale","spec":{"replicas":3},"status":{"replicas":5}}`, 3, ""},
		{200, `{"kind":"Scale","spec":{},"status":{"replicas":5}}`, 0, ""},
		{404, `{"kind":"Status","status":"Failure","reason":"NotFound"}`, 0, ""},
		{404, `no such page`, 0, "invalid character"},
		{403, `{"kind":"Status","status":"Failure","message":"cannot get resource"}`, 0, "cannot get resource"},
		{200, `{"spec":{"replicas":3}}`, 0, "without a Scale"},
		{200, `{"kind":"Scale","spec":{"replicas":3`, 0, "unexpected EOF"},
	} {
		n, err := decode(&http.Response{StatusCode: tt.code, Body: io.NopCloser(strings.NewReader(tt.body))})
		if n != tt.replicas || (err == nil) != (tt.fault == "") || err != nil && !strings.Contains(err.Error(), tt.fault) {
			t.Errorf("%+v: %d, %v", tt, n, err)
		}
	}
}

func TestReplicasGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := Pod{Name: "rldb-3", Account: t.TempDir()}.Replicas(context.Background())
		if took := time.Since(began); err == nil || !strings.Contains(err.Error(), "token") || took != 4*time.Second {
			t.Errorf("without an account: %v after %v", err, took)
		}
	})
}
