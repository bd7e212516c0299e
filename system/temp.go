package system

import (
	"errors"
	"os"
)

// TempFile returns an empty file that has no name, so that it ends with its use. It is in dir if that is possible, and
// otherwise in the system's directory for such files.
func TempFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, ".rldb-*")
	if err != nil {
		f, err = os.CreateTemp("", ".rldb-*")
	}
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
