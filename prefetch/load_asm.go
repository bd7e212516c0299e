//go:build amd64 || arm64

package prefetch

// Load makes the processor load cache lines. It does not wait for them.
//
//go:noescape
func Load(all []Lines)

// ForWriting is Load for memory that will be changed. It also takes the lines from the caches of other cores.
//
//go:noescape
func ForWriting(all []Lines)
