package main

import (
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
)

// TestRemotePlacesAreRefused checks that a URL is not taken for a path. The refusal comes before any connection.
func TestRemotePlacesAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ln.Close() // so a connection to the node would give another error
	for name, mover := range movers {
		places := []string{"s3://b/x", "S3:/b/x", "gs://b", "https://ann:s3cret@127.0.0.1/x", "file:///x", "ann@db1:/backups"}
		if name != "import" {
			places = append(places, "redis://:s3cret@"+ln.Addr().String())
		}
		for _, place := range places {
			var out strings.Builder
			code := move(conf.Sources{Args: []string{name, place, "--" + mover.nodeFlag, ln.Addr().String()}}, io.Discard, &out)
			if code != 2 || !strings.Contains(out.String(), "looks like a URL") || strings.Contains(out.String(), "s3cret") {
				t.Errorf("rldb %s %s ends with %d: %s", name, place, code, &out)
			}
		}
		for _, place := range []string{"./s3:/b/x", "db-2026-01-02T03:04:05/x", "/backups/a:/b", "-"} {
			if err := checkPlace(name, place); err != nil {
				t.Errorf("rldb %s %s: %v", name, place, err)
			}
		}
	}
	if made, _ := os.ReadDir("."); len(made) > 0 {
		t.Errorf("%s was created", made[0].Name())
	}
}
