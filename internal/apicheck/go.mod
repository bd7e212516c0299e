// A module of its own, because apidiff needs a newer golang.org/x/exp than Pebble does. Programs that import rldb should
// not inherit that version, and the tests that build old releases would have to compile Pebble a second time.
module github.com/rldb/rldb/internal/apicheck

go 1.26.0

require golang.org/x/exp v0.0.0-20261009195045-ca0d7ba23607

require golang.org/x/tools v0.51.0 // indirect
