package system

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestLogFileFollowsRotation(t *testing.T) {
	name := filepath.Join(t.TempDir(), "log")
	w, err := OpenLog(name)
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(w, "a")
	io.WriteString(w, "b")
	if err := os.Rename(name, name+".1"); err != nil {
		t.Fatal(err)
	}
	io.WriteString(w, "c")
	for file, want := range map[string]string{name + ".1": "ab", name: "c"} {
		if got, err := os.ReadFile(file); string(got) != want {
			t.Errorf("%s has %q (%v), want %q", file, got, err, want)
		}
	}
	if _, err := OpenLog(filepath.Join(name, "below")); err == nil {
		t.Error("a file that cannot be created is no error")
	}
}
