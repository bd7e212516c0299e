package conf

import (
	"fmt"
	"strings"
	"testing"
)

func TestBackupFaults(t *testing.T) {
	for args, want := range map[string]string{
		"--backup-interval 60":                       "has no effect without backup-to",
		"--backup-keep 3":                            "has no effect without backup-to",
		"--backup-to s3://bucket":                    "needs s3-endpoint",
		"--backup-to gs://bucket":                    "must begin with s3://",
		"--backup-to s3://ann:s3cret@bucket":         "must not contain credentials",
		"--s3-endpoint https://ann:s3cret@127.0.0.1": "must not contain credentials",
		"--s3-endpoint 127.0.0.1:9000":               "must begin with https://",
		"--backup-to /b --backup-interval 0":         "must be between 1 and",
	} {
		if got := faults(t, sources(args, "")); len(got) != 1 || !strings.Contains(got[0], want) || strings.Contains(got[0], "s3cret") {
			t.Errorf("%s: %q, want %q", args, got, want)
		}
	}
}

func TestCredentialsOfTheStorageStayHidden(t *testing.T) {
	src := sources("--backup-to s3://bucket --s3-endpoint https://127.0.0.1", "")
	src.Environ = []string{"AWS_ACCESS_KEY_ID=s3cret1", "AWS_SECRET_ACCESS_KEY=s3cret2", "AWS_PROFILE=other"}
	c := load(t, src)
	shown := fmt.Sprintf("%+v %v", c, NewLive(c, Files{}).Get("*"))
	if len(c.S3Environ) != 2 || strings.Contains(shown, "s3cret") {
		t.Errorf("it has %d variables, and shows %s", len(c.S3Environ), shown)
	}
}
