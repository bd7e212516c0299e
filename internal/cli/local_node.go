package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/probe"
)

// localNode is a node of "rldb cluster start". Its exported fields are the output of --json.
type localNode struct {
	Address string `json:"address"`
	PID     int    `json:"pid"`
	Dir     string `json:"dir"`
	Log     string `json:"log"`

	number  int // from 1
	cfg     *conf.Config
	args    []string
	process *os.Process // nil while the node does not run
	failed  bool        // its last process ended with an exit status other than 0
	killed  bool        // its last process was ended by a signal, as in an experiment
}

// ending is the end of a node's process.
type ending struct {
	node *localNode
	err  error // of Wait
}

// start starts the process. A goroutine sends its end to ended, which must have room for it.
func (n *localNode) start(program string, ended chan<- ending) error {
	mode := os.O_WRONLY | os.O_CREATE | os.O_APPEND
	if n.PID == 0 {
		mode |= os.O_TRUNC
	}
	log, err := os.OpenFile(n.Log, mode, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(program, n.args...)
	cmd.Args[0] = "rldb" // under the name redis-server the arguments would have another meaning
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, childAttr()
	if err := cmd.Start(); err != nil {
		return err
	}
	n.process, n.PID = cmd.Process, cmd.Process.Pid
	n.failed, n.killed = false, false
	go func() { ended <- ending{n, cmd.Wait()} }()
	return nil
}

// note records the end in its node, and describes it.
func (e ending) note() string {
	n := e.node
	n.process = nil
	os.Remove(n.cfg.PIDFile) // a killed node leaves it, and the system may give the ID to another process
	if e.err == nil {
		return fmt.Sprintf("node %d has stopped", n.number)
	}
	if exit := (*exec.ExitError)(nil); errors.As(e.err, &exit) && !exit.Exited() {
		n.killed = true
		return fmt.Sprintf("node %d has ended (%v)", n.number, e.err)
	}
	n.failed = true
	return fmt.Sprintf("node %d has failed (%v). %s ends with:\n%s", n.number, e.err, n.Log, lastLines(n.Log))
}

// lastLines returns the end of a log, indented.
func lastLines(path string) string {
	const mostBytes, mostLines = 4 << 10, 5
	f, err := os.Open(path)
	if err != nil {
		return err.Error()
	}
	defer f.Close()
	f.Seek(-mostBytes, io.SeekEnd) // it fails in a shorter file, which is then read from its beginning
	text, _ := io.ReadAll(io.LimitReader(f, mostBytes))
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return "  " + strings.Join(lines[max(0, len(lines)-mostLines):], "\n  ")
}

// serves returns nil if the node is ready, and knows that at least size members are alive and have their slots.
func (n *localNode) serves(size int) error {
	_, info, err := ask(n.cfg, "", "CLUSTER INFO")
	if err != nil {
		return err
	}
	if strings.HasPrefix(info, "-") {
		return fmt.Errorf("it answers %.200q", info)
	}
	if err := probe.Ready.FromInfo(info); err != nil {
		return err
	}
	fields := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	for _, name := range []string{"rldb_members_alive", "cluster_size"} {
		if count, _ := strconv.Atoi(fields[name]); count < size {
			return fmt.Errorf("its %s is %d, not %d", name, count, size)
		}
	}
	if fields["cluster_state"] != "ok" {
		return fmt.Errorf("its cluster_state is %.20q", fields["cluster_state"])
	}
	return nil
}
