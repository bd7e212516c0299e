//go:build !linux

package command

import "runtime/metrics"

// multiplexing is what waits for the sockets of clients.
const multiplexing = "go-netpoll"

// residentBytes returns the memory that the Go runtime has obtained from the system and not
// returned. On these systems it is the best estimate of the resident memory.
func residentBytes() int64 {
	figures := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(figures)
	return int64(figures[0].Value.Uint64() - figures[1].Value.Uint64())
}

// systemBytes returns 0, because the memory of the machine is unknown.
func systemBytes() int64 { return 0 }
