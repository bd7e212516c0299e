//go:build amd64 || arm64

package memory

// prefetch makes the processor load cache lines. It does not wait for them.
//
//go:noescape
func prefetch(all []lines)
