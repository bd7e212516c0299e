package transfer

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rldb/rldb/rdb"
)

const readBytes = 256 << 10

// readKeys visits the keys of an RDB file, and returns what it says of itself.
func readKeys(in *bufio.Reader, visit func(*rdb.Key) error) (info map[string]string, err error) {
	for r := rdb.NewReader(in, now); ; {
		k, err := r.Next()
		if err == nil {
			err = visit(k)
		}
		if err == io.EOF {
			return r.Info, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// readAll is readKeys for input that must end with the file.
func readAll(from io.Reader, visit func(*rdb.Key) error) (info map[string]string, err error) {
	in := bufio.NewReaderSize(from, readBytes)
	if b, _ := in.Peek(2); string(b) == "\x1f\x8b" {
		return nil, errors.New("it is compressed: pipe it through zcat, and pass - in its place")
	}
	if info, err = readKeys(in, visit); err != nil {
		return nil, err
	}
	if b, _ := in.Peek(1); len(b) > 0 {
		return nil, errors.New("more data follows the keys; if it is an append-only file, its name must end in .aof")
	}
	return info, nil
}

// readFile is readAll for a path.
func readFile(path string, visit func(*rdb.Key) error) (info map[string]string, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err = readAll(f, visit); err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return info, err
}

func ignore(*rdb.Key) error { return nil }

// Pipe returns the keys of an RDB file that can be read only once.
func Pipe(from io.Reader) Source {
	return func(visit func(*rdb.Key) error) error {
		_, err := readAll(from, visit)
		return err
	}
}

// File returns the keys of an RDB file. It checks a regular file first, so that nothing of a damaged one is loaded.
func File(path string) (Source, error) {
	stat, err := os.Stat(path)
	if err == nil && stat.Mode().IsRegular() {
		_, err = readFile(path, ignore)
	}
	return func(visit func(*rdb.Key) error) error {
		_, err := readFile(path, visit)
		return err
	}, err
}
