package objects

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/rldb/rldb/system"
)

// directory is a Store whose objects are files. A crash during Put may leave a file whose name ends in ".part".
type directory string

func (d directory) String() string { return string(d) }

func (d directory) Close() {}

func (d directory) path(name string) string { return filepath.Join(string(d), name) }

func (d directory) Put(_ context.Context, name string, data []byte) error {
	return system.CreateFile(d.path(name), func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

func (d directory) Get(_ context.Context, name string, limit int64) ([]byte, error) {
	f, err := os.Open(d.path(name))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	stat, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return readUpTo(f, stat.Size(), limit)
}

func (d directory) List(_ context.Context, prefix string) ([]Object, error) {
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return nil, unlessMissing(err)
	}
	var all []Object
	for _, e := range entries {
		if e.IsDir() || !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		stat, err := os.Stat(d.path(e.Name()))
		switch {
		case errors.Is(err, fs.ErrNotExist): // it was just deleted
			continue
		case err != nil:
			return nil, err
		case len(all) == mostListed:
			return nil, errTooMany
		}
		all = append(all, Object{e.Name(), stat.Size(), stat.ModTime()})
	}
	return all, nil
}

func (d directory) Delete(_ context.Context, name string) error {
	return unlessMissing(system.RemoveFile(d.path(name)))
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
