//go:build linux && !race

package memory

import "golang.org/x/sys/unix"

const (
	mapFlags      = unix.MAP_ANON | unix.MAP_PRIVATE | unix.MAP_NORESERVE
	discardAdvice = unix.MADV_DONTNEED
)

// adviseMapped turns off huge pages, which many systems use by default. With them, a slab of which
// a few bytes are touched would take 2 MiB. Also, some hypervisors drop the page mappings of a
// process now and then. A huge page then comes back as 512 page faults, and prefetching cannot make
// up for those.
func adviseMapped(mem []byte) { _ = unix.Madvise(mem, unix.MADV_NOHUGEPAGE) }

// populateMemory gives whole pages their memory. If the system refuses, as Linux before 5.14 does, they get it at their
// first use.
func populateMemory(mem []byte) { _ = unix.Madvise(mem, unix.MADV_POPULATE_WRITE) }
