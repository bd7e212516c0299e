//go:build rldbverify

package replica

// verifying says that the stored digests are compared with the entries all the time.
const verifying = true
