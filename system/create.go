package system

import (
	"errors"
	"io"
	"os"
	"path/filepath"
)

// CreateFile makes a file with what write writes, and its directory if that is missing. The file
// gets its name only when it is complete and on disk.
func CreateFile(name string, write func(io.Writer) error) error {
	dir := filepath.Dir(name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(name+".part", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := errors.Join(write(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := RenameFile(f.Name(), name); err != nil {
		return err
	}
	return syncDir(filepath.Dir(dir))
}

// RenameFile renames a file within its directory, and waits until that is on disk.
func RenameFile(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return syncDir(filepath.Dir(to))
}

// RemoveFile removes a file, and waits until that is on disk.
func RemoveFile(name string) error {
	if err := os.Remove(name); err != nil {
		return err
	}
	return syncDir(filepath.Dir(name))
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
