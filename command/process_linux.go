package command

import (
	"bytes"
	"os"
	"strconv"
	"sync"
	"syscall"
)

// multiplexing is what waits for the sockets of clients.
const multiplexing = "epoll"

// statm is the file with the memory of the process, or nil. It stays open, because opening costs more than reading.
var statm = sync.OnceValue(func() *os.File {
	f, _ := os.Open("/proc/self/statm")
	return f
})

// residentBytes returns the resident memory of the process, or 0 if it is unknown.
func residentBytes() int64 {
	if statm() == nil {
		return 0
	}
	var text [64]byte
	n, err := syscall.Pread(int(statm().Fd()), text[:], 0)
	if err != nil {
		return 0
	}
	fields := bytes.Fields(text[:n])
	if len(fields) < 2 {
		return 0
	}
	pages, err := strconv.ParseInt(string(fields[1]), 10, 64)
	if err != nil {
		return 0
	}
	return pages * int64(os.Getpagesize())
}

// systemBytes returns the memory of the machine, or 0 if it is unknown. As in Redis, it is read once.
var systemBytes = sync.OnceValue(func() int64 {
	text, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return 0
	}
	for line := range bytes.Lines(text) {
		fields := bytes.Fields(line)
		if len(fields) < 2 || string(fields[0]) != "MemTotal:" {
			continue
		}
		kb, err := strconv.ParseInt(string(fields[1]), 10, 64)
		if err != nil {
			return 0
		}
		return kb << 10
	}
	return 0
})
