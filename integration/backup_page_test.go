package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// backupPage runs the commands of docs/backup.md on directories as they are written. Only the paths and the addresses differ.
// TestRestoreAfterFlushAll has those on object storage.
type backupPage struct {
	t      *testing.T
	text   string
	root   string // has the back-ups and the copies
	target string // the address of the node that the page calls new1
}

func newBackupPage(t *testing.T) *backupPage {
	text, err := os.ReadFile("../docs/backup.md")
	must(t, err)
	return &backupPage{t: t, text: string(text), root: t.TempDir()}
}

// commands returns those of the first block below a heading.
func (p *backupPage) commands(heading string) (all []string) {
	_, section, found := strings.Cut(p.text, "# "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	block := fence.FindStringSubmatch(section)
	if !found || block == nil {
		p.t.Fatalf("docs/backup.md has no commands below %q", heading)
	}
	for line := range strings.Lines(strings.ReplaceAll(block[2], "&&\n", "&&")) {
		command, isCommand := strings.CutPrefix(line, "$ ")
		if !isCommand {
			p.t.Fatalf("%q is no command", line)
		}
		all = append(all, command)
	}
	return all
}

// shell runs a command on the machine of a node. Its systemctl notes a request, which is carried out afterwards.
func (p *backupPage) shell(n *clusterNode, command string) (string, error) {
	request := filepath.Join(p.root, "systemctl")
	copies := filepath.Join(p.root, n.name)
	must(p.t, os.MkdirAll(copies, 0o700))
	command = strings.NewReplacer("/var/lib/rldb", n.dir, "/backups/", p.root+"/", "/backup/", copies+"/",
		"db1:6379", n.addr(), "new1:6379", p.target, "--safe-to-stop", "--safe-to-stop "+n.addr()).Replace(command)
	functions := fmt.Sprintf(`systemctl() { printf %%s "$*" >%q; }; rldb() { %q "$@"; }; `, request, n.path)
	ctx, cancel := context.WithTimeout(p.t.Context(), toolTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", functions+command)
	cmd.Dir, cmd.Env = p.root, childEnv()
	out, err := cmd.CombinedOutput()
	action, _ := os.ReadFile(request)
	must(p.t, os.RemoveAll(request))
	if string(action) == "stop rldb" && n.process != nil {
		n.stop()
	} else if string(action) == "start rldb" {
		n.start()
	}
	return string(out), err
}

// run runs all commands below a heading, and returns the errors of those that fail.
func (p *backupPage) run(n *clusterNode, heading string) error {
	var errs []error
	for _, command := range p.commands(heading) {
		if out, err := p.shell(n, command); err != nil {
			errs = append(errs, fmt.Errorf("$ %s%s%w", command, out, err))
		}
	}
	return errors.Join(errs...)
}

func TestBackupPageWithOneNode(t *testing.T) {
	t.Parallel()
	p, n := newBackupPage(t), newClusterNode(t, "node", clusterOptions{engine: "bitcask"})
	n.alone = true
	n.start()
	n.mustDo("RPUSH", "list", "a")
	restores := func(heading string) {
		p.target = startNode(t, nodeOptions{noRace: true}).addr
		must(t, p.run(n, heading))
		says(t, mustDial(t, p.target), ":1$", "LLEN", "list")
	}
	restores("Incremental back-ups")

	must(t, p.run(n, "One node"))
	n.mustDo("RPUSH", "list", "later")
	if err := p.run(n, "One node"); err == nil {
		t.Error("a second copy of the same name is made")
	}
	must(t, p.run(n, "Put a copy back"))
	says(t, mustDial(t, n.addr()), ":1$", "LLEN", "list")

	n.stop()
	must(t, os.RemoveAll(n.dir))
	must(t, p.run(n, "Put a copy back"))
	n.stop()
	restores("From a stopped node")
}

// TestBackupOfACluster restores a cluster from copies that were made at different times.
func TestBackupOfACluster(t *testing.T) {
	t.Parallel()
	p := newBackupPage(t)
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true, flags: forwarding})
	for _, n := range c.nodes {
		n.doUntilOK("SADD", "set", n.name)
		n.doUntilOK("SET", n.name, "v")
		must(t, p.run(n, "A cluster"))
	}
	c.waitHealthy(c.nodes...)
	c.nodes[0].doUntilOK("SADD", "set", "later")
	c.stopAll()
	for _, n := range c.nodes {
		must(t, p.run(n, "Put a copy back"))
	}
	c.waitHealthy(c.nodes...)
	if f := c.nodes[0].doUntilOK("SCARD", "set"); f.str() != "3" {
		t.Errorf("the restored cluster has %q members of the set, want 3", f.raw)
	}
	for _, n := range c.nodes {
		if f := c.nodes[0].doUntilOK("GET", n.name); f.str() != "v" {
			t.Errorf("%s is %q in the restored cluster", n.name, f.raw)
		}
	}
}
