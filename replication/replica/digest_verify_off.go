//go:build !race

package replica

// verifying is explained in digest_verify_on.go.
const verifying = false
