//go:build amd64 || arm64

package prefetch

// Load makes the processor load cache lines. It does not wait for them.
//
//go:noescape
func Load(all []Lines)
