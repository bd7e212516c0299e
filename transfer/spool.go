package transfer

import (
	"cmp"
	"io"
	"os"
	"sync"
)

// spool is a pipe through a file. Redis drops a replica that falls behind, so all that it sends is taken at once. The file
// is emptied whenever the reader has caught up.
type spool struct {
	file *os.File

	mu            sync.Mutex // guards the fields below
	changed       sync.Cond
	read, written int64
	err           error // that has ended the writing
}

func newSpool(file *os.File) *spool {
	s := &spool{file: file}
	s.changed.L = &s.mu
	return s
}

// spoolReuse is the size of the file from which it may be emptied.
const spoolReuse = 16 << 20

// fill copies from a reader until that fails.
func (s *spool) fill(from io.Reader) {
	_, err := io.Copy(s, from)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = cmp.Or(err, io.EOF)
	s.changed.Broadcast()
}

func (s *spool) Write(b []byte) (n int, err error) {
	s.mu.Lock()
	empties := s.read == s.written && s.written >= spoolReuse
	if empties {
		s.read, s.written = 0, 0
	}
	at := s.written
	s.mu.Unlock()
	if empties {
		_ = s.file.Truncate(0) // otherwise it is overwritten
	}
	n, err = s.file.WriteAt(b, at)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.written += int64(n)
	s.changed.Broadcast()
	return n, err
}

func (s *spool) Read(b []byte) (n int, err error) {
	s.mu.Lock()
	for s.read == s.written && s.err == nil {
		s.changed.Wait()
	}
	at, left, err := s.read, s.written-s.read, s.err
	s.mu.Unlock()
	if left == 0 {
		return 0, err
	}
	n, err = s.file.ReadAt(b[:min(int64(len(b)), left)], at)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.read += int64(n)
	return n, err
}
