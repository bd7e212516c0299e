// Package prefetch makes the processor load memory that will be needed soon. It can wait for many cache lines in about
// the time of one. Nothing is read, so the memory needs no lock, and need not be valid any more.
package prefetch

import "unsafe"

// Lines are the cache lines that contain some bytes. The zero Lines are none.
type Lines struct {
	First unsafe.Pointer
	Bytes int
}

// Of returns the lines of a variable. p may be nil.
func Of[T any](p *T) Lines {
	if p == nil {
		return Lines{}
	}
	return Lines{unsafe.Pointer(p), int(unsafe.Sizeof(*p))}
}

// After returns the lines that the next appends to a slice will write.
func After[T any](s []T) Lines {
	const ahead = 128 // bytes
	room := s[len(s):cap(s)]
	return Lines{unsafe.Pointer(unsafe.SliceData(room)), min(len(room)*int(unsafe.Sizeof(room[0])), ahead)}
}

// Items is the number of small objects to load together. More would leave the first cache before they are used.
const Items = 16
