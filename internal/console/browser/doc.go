// Package browser tests the console in headless Chromium, with real processes.
//
// The tests fail if Chromium is missing. They build rldb, unless RLDB_SUBJECT names a binary. With the flag -shots they
// write screenshots to a directory.
package browser
