// Package test holds the long tests of the packages and of the Helm chart. They need root, Docker, git, make, rpm and
// debootstrap, and fail without them.
//
// RLDB_TEST_HELM names a binary of helm, which saves building the pinned one. RLDB_TEST_DIST names a directory in which
// make dist has run, with the images.
package test
