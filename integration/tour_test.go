package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestReadmeCluster follows docs/tour.md. Of the section "Three nodes" it starts the line "$ ./rldb ...", as in a
// terminal of its own, and then runs the lines "$ redis-cli ...". Of "The parts" it runs the rows of the table: see
// tour.runRow. Only the ports differ.
func TestReadmeCluster(t *testing.T) {
	skipIfRedis(t)
	page, err := os.ReadFile("../docs/tour.md")
	must(t, err)
	c := newTour(t)
	var examples []example
	for _, block := range fence.FindAllStringSubmatch(sectionOf(t, string(page), "Three nodes"), -1) {
		for line := range strings.Lines(block[2]) {
			command, isCommand := strings.CutPrefix(line, "$ ")
			switch {
			case isCommand:
				examples = append(examples, example{command: strings.TrimSpace(command)})
			default:
				examples[len(examples)-1].output += line
			}
		}
	}
	if len(examples) < 3 || examples[0].command != "./rldb cluster start" {
		t.Fatalf("the section has the commands %q, want rldb cluster start and at least 2 more", examples)
	}
	cluster := c.start(examples[0].command+" --port 4001", "4001")
	waitReadyLine(t, cluster)
	shape := func(text string) []string {
		return strings.Fields(regexp.MustCompile(`\d{2,}`).ReplaceAllString(text, "N"))
	}
	if got := cluster.log.String(); !slices.Equal(shape(got), shape(examples[0].output)) {
		t.Errorf("the command prints\n%swant\n%s", got, examples[0].output)
	}
	for _, e := range examples[1:] {
		if out, err := c.run(e.command); err != nil || !e.matches(out) {
			t.Errorf("%s prints\n%serror %v, want\n%s", e.command, out, err, e.output)
		}
	}
	rows := 0
	for line := range strings.Lines(sectionOf(t, string(page), "The parts")) {
		if cells := strings.Split(line, "|"); len(cells) == 5 && strings.Contains(line, "`") {
			rows++
			c.runRow(strings.TrimSpace(cells[1]), cells[2], cells[3])
		}
	}
	if rows < 14 {
		t.Errorf("the table has %d rows, want at least 14", rows)
	}
}

// sectionOf returns the text below a heading, up to the next one.
func sectionOf(t *testing.T, page, heading string) string {
	t.Helper()
	_, section, found := strings.Cut(page, "\n## "+heading+"\n")
	section, _, more := strings.Cut(section, "\n## ")
	if !found || !more {
		t.Fatalf("docs/tour.md has no section %q", heading)
	}
	return section
}

// tour is what a reader of the page has started, in a directory of its own.
type tour struct {
	t       *testing.T
	dir     string
	path    string            // of a redis-cli that prints as in a terminal
	ports   map[string]string // the real ports, by those of the page
	replace *strings.Replacer // of the ports
}

func newTour(t *testing.T) *tour {
	c := &tour{t: t, dir: t.TempDir(), path: t.TempDir(), ports: map[string]string{}}
	var replace []string
	ports := []string{"4001", "4002", "4003", "4004", "5001", "5002", "5003"}
	first := freePortRange(t, len(ports))
	for i, port := range ports {
		c.ports[port] = fmt.Sprint(first + i)
		replace = append(replace, port, c.ports[port])
	}
	c.replace = strings.NewReplacer(replace...)
	binary, err := filepath.Abs(nodeBinary(t, true))
	must(t, err)
	must(t, os.Symlink(binary, filepath.Join(c.dir, "rldb")))
	script := fmt.Sprintf("#!/bin/sh\nexec %s --no-raw \"$@\"\n", findProgram(t, "redis-cli"))
	must(t, os.WriteFile(filepath.Join(c.path, "redis-cli"), []byte(script), 0o755))
	return c
}

// start starts a node that listens at a port of the page.
func (c *tour) start(command, port string) *process {
	c.t.Helper()
	cmd := exec.Command(nodeBinary(c.t, true), strings.Fields(c.replace.Replace(command))[1:]...)
	cmd.Dir, cmd.Env = c.dir, childEnv()
	p := startProcess(c.t, command, "127.0.0.1:"+c.ports[port], cmd)
	if err := p.waitReady(); err != nil {
		c.t.Fatalf("%s: %v\n%s", command, err, p.log)
	}
	return p
}

// run lets bash run a command. PID stands for the third node's.
func (c *tour) run(command string) (string, error) {
	command = strings.ReplaceAll(c.replace.Replace(command), "PID", "$(cat data/cluster/node_3.pid)")
	cmd := exec.Command("bash", "-c", command)
	cmd.Dir, cmd.Env = c.dir, append(childEnv(), "PATH="+c.path+":"+os.Getenv("PATH"))
	if strings.HasPrefix(command, "go ") {
		cmd.Dir = ".."
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

var (
	quoted     = regexp.MustCompile("`([^`]+)`")
	portOption = regexp.MustCompile(`--port (\d+)`)
	counter    = regexp.MustCompile(`^rldb_\w+$`)
)

// runRow runs the commands of a row, which stand in backticks. They must print each text that stands in backticks in
// the column beside them. If that is the name of a counter, it must not be 0.
func (c *tour) runRow(part, commands, expected string) {
	c.t.Helper()
	var started []*process
	var list []string
	for _, m := range quoted.FindAllStringSubmatch(commands, -1) {
		if port := portOption.FindStringSubmatch(m[1]); port != nil {
			started = append(started, c.start(m[1], port[1]))
		} else {
			list = append(list, m[1])
		}
	}
	eventually(c.t, agreeTimeout, "the commands for "+part+" print what the page says", func() error {
		printed := ""
		for _, p := range started { // a node answers PING before it prints that it is ready
			printed += p.log.String()
		}
		for _, command := range list {
			out, err := c.run(command)
			printed += out
			if err != nil {
				return fmt.Errorf("%s: %w\n%s", command, err, out)
			}
		}
		for _, m := range quoted.FindAllStringSubmatch(expected, -1) {
			want := regexp.QuoteMeta(c.replace.Replace(m[1]))
			if counter.MatchString(want) {
				want += ":[1-9]"
			}
			if !regexp.MustCompile(want).MatchString(printed) {
				return fmt.Errorf("%s is missing in\n%s", want, printed)
			}
		}
		return nil
	})
}
