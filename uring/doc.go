// Package uring makes several system calls that cannot block with a single one, by Linux's io_uring. To enter
// and leave the kernel often costs more than such a call itself.
//
// The package must not know what the bytes mean. Invariant: no call is under way when Run returns.
//
// On other systems the package has no queues.
package uring
