package transfer

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/system"
)

const readBytes = 256 << 10

// readKeys visits the keys of an RDB file, and returns what it says of itself.
func readKeys(in *bufio.Reader, visit func(*rdb.Key) error) (info map[string]string, err error) {
	for r := rdb.NewReader(in, now); ; {
		k, err := r.Next()
		if err == io.EOF {
			return r.Info, nil
		}
		if err == nil {
			err = visit(k)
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
	info, err = readKeys(in, visit)
	if err != nil {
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
	info, err = readAll(f, visit)
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return info, err
}

// Contents is what a file or a back-up holds. All of it was checked, so that nothing of a damaged one is loaded.
type Contents struct {
	Keys  Source
	Count int64    // of its keys, without libraries; 0 if it is unknown
	Users []string // as ACL LIST shows them
}

// count counts a key.
func (c *Contents) count(k *rdb.Key) error {
	if k.Type != rdb.Library {
		c.Count++
	}
	return nil
}

// checked takes the results of readAll, and returns c if they are those of a file with all keys.
func (c *Contents) checked(info map[string]string, err error) (*Contents, error) {
	if err := checkWhole(info, err); err != nil {
		return nil, err
	}
	c.Users = usersIn(info)
	return c, nil
}

// keysOf returns the keys of contents, unless there is an error.
func keysOf(c *Contents, err error) (Source, error) {
	if err != nil {
		return nil, err
	}
	return c.Keys, nil
}

// Pipe is File for input that can be read only once. It keeps that in a temporary file.
func Pipe(from io.Reader) (Source, error) { return keysOf(ReadPipe(from)) }

// ReadPipe is Pipe with all contents. Their keys can be read only once.
func ReadPipe(from io.Reader) (*Contents, error) {
	f, err := system.TempFile(os.TempDir())
	if err != nil {
		return nil, err
	}
	c := &Contents{Keys: func(visit func(*rdb.Key) error) error {
		defer f.Close()
		_, err := f.Seek(0, io.SeekStart)
		if err == nil {
			_, err = readAll(f, visit)
		}
		return err
	}}
	c, err = c.checked(readAll(io.TeeReader(from, f), c.count))
	if err != nil {
		f.Close()
	}
	return c, err
}

// File returns the keys of an RDB file. It checks the file first, so that nothing of a damaged one is loaded.
func File(path string) (Source, error) { return keysOf(ReadFile(path)) }

// ReadFile is File with all contents.
func ReadFile(path string) (*Contents, error) {
	if stat, err := os.Stat(path); err == nil && !stat.Mode().IsRegular() {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		return ReadPipe(f)
	}
	c := &Contents{Keys: func(visit func(*rdb.Key) error) error {
		_, err := readFile(path, visit)
		return err
	}}
	return c.checked(readFile(path, c.count))
}

// ReadStream is ReadFile for the file that each call of open returns from its beginning.
func ReadStream(open func() (io.Reader, error)) (*Contents, error) {
	read := func(visit func(*rdb.Key) error) (map[string]string, error) {
		in, err := open()
		if err != nil {
			return nil, err
		}
		return readAll(in, visit)
	}
	c := &Contents{Keys: func(visit func(*rdb.Key) error) error {
		_, err := read(visit)
		return err
	}}
	return c.checked(read(c.count))
}

// checkWhole takes the results of readAll, and returns an error unless the file has all keys of its server.
func checkWhole(info map[string]string, err error) error {
	if _, n, ok := strings.Cut(info[seriesInfo], "/"); err == nil && ok && n != "1" {
		return errors.New("this back-up has only what has changed since the one before: pass its directory to rldb restore")
	}
	return err
}
