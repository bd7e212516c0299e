package system

import (
	"errors"
	"io"
	"os"
)

// OpenLog returns a writer that appends to a file, which it creates if necessary. A regular file is
// opened again for each line, so a tool that rotates logs need not send a signal.
func OpenLog(name string) (io.Writer, error) {
	f, err := logFile(name).open()
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err == nil && !info.Mode().IsRegular() {
		return f, nil // such as /dev/stdout, whose reader may be slow: see NewLogger
	}
	return logFile(name), f.Close()
}

// logFile is the name of a regular file.
type logFile string

func (name logFile) open() (*os.File, error) {
	return os.OpenFile(string(name), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
}

func (name logFile) Write(line []byte) (int, error) {
	f, err := name.open()
	if err != nil {
		return 0, err
	}
	n, err := f.Write(line)
	return n, errors.Join(err, f.Close())
}
