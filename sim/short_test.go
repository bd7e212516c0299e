package sim

import (
	"flag"
	"os"
	"testing"
)

// shortRun is how many seeds `go test` runs.
var shortRun = 200

func TestMain(m *testing.M) {
	flag.Parse()
	if testing.Short() || raceDetector { // which makes them take ten times as long
		shortRun = 4
	}
	os.Exit(m.Run())
}
