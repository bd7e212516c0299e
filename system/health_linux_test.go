package system

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"testing"
)

// TestHealth checks that a health check reports the state of its own container's node, and ignores other containers.
func TestHealth(t *testing.T) {
	container := fmt.Sprintf("test:[%d]", os.Getpid())
	if found, err := AskHealth(container); found || err != nil {
		t.Errorf("before the node runs: %v, %v", found, err)
	}
	var sick atomic.Bool
	h := ServeHealth(container, func() error {
		if sick.Load() {
			return errors.New("no\nanswer " + strings.Repeat("x", 5000))
		}
		return nil
	}, slog.New(slog.DiscardHandler))
	if h == nil {
		t.Fatal("no socket")
	}
	for range 3 {
		if found, err := AskHealth(container); !found || err != nil {
			t.Errorf("a node that answers: %v, %v", found, err)
		}
	}
	sick.Store(true)
	if found, err := AskHealth(container); !found || err == nil || err.Error() != "no" {
		t.Errorf("a node that does not answer: %v, %v", found, err)
	}
	if found, err := AskHealth("test:[1]"); found || err != nil {
		t.Errorf("another container: %v, %v", found, err)
	}
	h.Close()
	if found, _ := AskHealth(container); found {
		t.Error("the socket is still there")
	}
	if ServeHealth("", nil, nil) != nil {
		t.Error("there is a socket outside of containers")
	}
}

// TestHealthSockets checks that all nodes of a container are found.
func TestHealthSockets(t *testing.T) {
	const text = `Num       RefCount Protocol Flags    Type St Inode Path
0000000000000000: 00000002 00000000 00010000 0001 01  3020 /var/run/docker.sock
0000000000000000: 00000002 00000000 00010000 0001 01  3021 @rldb-health/pid:[7]/1
0000000000000000: 00000003 00000000 00000000 0001 03  3022 @rldb-health/pid:[7]/1
0000000000000000: 00000002 00000000 00010000 0001 01  3023 @rldb-health/pid:[7]/25
0000000000000000: 00000002 00000000 00010000 0001 01  3024 @rldb-health/pid:[8]/1
0000000000000000: 00000003 00000000 00000000 0001 03  1196

`
	for container, want := range map[string]int{"pid:[7]": 2, "pid:[8]": 1, "pid:[]": 0, "pid": 0} {
		if got := healthSockets([]byte(text), container); len(got) != want {
			t.Errorf("%s: %q", container, got)
		}
	}
}
