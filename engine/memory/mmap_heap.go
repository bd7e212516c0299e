//go:build race || !(linux || darwin)

package memory

// This version uses the Go heap. The race detector needs it, because it watches no other memory,
// and so do systems without support for mmap here.

// chunkSize is the amount of memory that is reserved at a time.
const chunkSize = 4 << 20

func mapMemory(n int) ([]byte, error) { return make([]byte, n), nil }

func unmapMemory([]byte) {}

// discardMemory does nothing: the block keeps its memory until its next use.
func discardMemory([]byte) {}

func populateMemory([]byte) {}
