package conf

import (
	"path/filepath"
	"testing"
)

func TestRestoredDisk(t *testing.T) {
	name := filepath.Join(t.TempDir(), "rldb.conf")
	for _, want := range []string{"port 1", "port 2"} {
		if err := Disk().Replace(name, []byte(want)); err != nil {
			t.Fatal(err)
		}
		if got, err := Disk().Read(name); string(got) != want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
