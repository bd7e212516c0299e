//go:build race

package replica

// verifyDigests is set by the linker for the integration tests. With a build tag in its place, all packages that import
// this one would be compiled once more.
var verifyDigests string

// verifying says that the stored digests are compared with the entries all the time.
var verifying = verifyDigests != ""
