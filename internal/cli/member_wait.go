package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/overview"
	"github.com/rldb/rldb/internal/progress"
)

const (
	pollTime    = 200 * time.Millisecond // between two looks at a change
	requestTime = 70 * time.Second       // a member answers a command on the members within a minute
	troubleTime = 30 * time.Second       // how long the cluster, or the node in question, may be away
)

// change is one run of a subcommand that changes the members.
type change struct {
	*session
	yes   bool
	limit time.Duration

	ctx    context.Context
	client *overview.Client
	state  *overview.Cluster // the latest one
	asking sync.WaitGroup    // counts the goroutines of await

	bar  *progress.Bar // nil unless data moves, and there is a terminal
	step string        // what show has printed last
}

func newChange(name, help string, stdout, stderr io.Writer) *change {
	c := &change{session: newSession(name, help, stdout, stderr)}
	c.flags.BoolVar(&c.yes, "yes", false, "")
	c.flags.DurationVar(&c.limit, "wait", 0, "")
	return c
}

// run reads a command line with a number of arguments, gathers the state, and calls do. It returns the exit status.
func (c *change) run(src conf.Sources, arguments int, do func() error) int {
	if code, ok := c.open(src, arguments); !ok {
		return code
	}
	if slices.Contains(c.args, "") { // such as an unset variable, which would name the node on this machine
		return c.misused("an argument is empty")
	}
	if c.limit < 0 {
		return c.misused("--wait must not be negative")
	}
	ctx, stop := untilSignal()
	defer c.asking.Wait()
	defer stop()
	c.ctx, c.client = ctx, overview.New(c.options)
	defer c.client.Close()
	state, err := c.client.Gather(ctx)
	switch {
	case err != nil:
	case state.ID == "":
		err = fmt.Errorf("%s is in no cluster; name a member of one", c.options.Addr)
	default:
		c.state = state
		err = do()
	}
	if err != nil {
		c.report(err)
		return 1
	}
	return 0
}

// say prints a line.
func (c *change) say(format string, args ...any) {
	fmt.Fprintln(c.bar.Above(c.stdout), printable(fmt.Sprintf(format, args...)))
}

// do sends a command to one node.
func (c *change) do(addr string, command ...any) (any, error) {
	ctx, cancel := context.WithTimeout(c.ctx, requestTime)
	defer cancel()
	reply, err := c.client.Do(ctx, addr, command...)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", addr, strings.TrimPrefix(err.Error(), "ERR "))
	}
	return reply, nil
}

// request is do for a command whose reply is OK.
func (c *change) request(addr string, command ...any) error {
	_, err := c.do(addr, command...)
	return err
}

// confirm states a risk, and returns an error unless the user accepts it.
func (c *change) confirm(format string, args ...any) error {
	c.say(format, args...)
	if c.yes {
		return nil
	}
	refused := errors.New("stopped, because this step needs a confirmation: type yes on a terminal, or pass --yes")
	if stat, err := os.Stdin.Stat(); err != nil || stat.Mode()&os.ModeCharDevice == 0 {
		return refused
	}
	fmt.Fprint(c.stderr, "Type yes to go on: ")
	typed := make(chan string, 1)
	go func() { // a read cannot be interrupted, so after a signal this goroutine ends with the process
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		typed <- line
	}()
	line := ""
	select {
	case line = <-typed:
	case <-c.ctx.Done():
	}
	if !strings.HasSuffix(line, "\n") {
		fmt.Fprintln(c.stderr)
	}
	if strings.TrimSpace(line) != "yes" {
		return refused
	}
	return nil
}

// await calls begin, which may be nil, on another goroutine. It shows the progress until begin has returned, pending
// has nothing to report, and the members do not change. pending looks at c.state. It returns what is still missing,
// or an error for what should not last.
func (c *change) await(begin func() error, pending func() (string, error)) error {
	defer c.endBar()
	var result chan error // nil once begin has returned
	if begin != nil {
		done := make(chan error, 1)
		c.asking.Go(func() { done <- begin() })
		result = done
	}
	began := time.Now()
	lastGood := began
	for pause(c.ctx, pollTime) {
		select {
		case err := <-result:
			if err != nil {
				return err
			}
			result = nil
		default:
		}
		missing, err := c.look(pending)
		switch {
		case err == nil && missing == "" && result == nil && c.state.Change == nil:
			return nil
		case err == nil:
			lastGood = time.Now()
			c.show(missing)
		case time.Since(lastGood) > troubleTime && result == nil:
			return fmt.Errorf("the change is not complete, and for %v: %w", troubleTime, err)
		}
		hasBegun := result == nil || c.state.Change != nil // else the command may not even have been sent
		if c.limit > 0 && time.Since(began) > c.limit && hasBegun {
			return fmt.Errorf("the change is not complete after %v; it goes on, and rldb status shows it", c.limit)
		}
	}
	return errors.New("interrupted; a change that has begun goes on, and rldb status shows it")
}

// look gathers the state, and calls pending.
func (c *change) look(pending func() (string, error)) (string, error) {
	state, err := c.client.Gather(c.ctx)
	if err != nil {
		return "", err
	}
	if state.ID != c.state.ID {
		return "", errors.New("no member of the cluster answers")
	}
	c.state = state
	return pending()
}

// show moves the bar, and prints a line if the change has come to another step. Without a terminal each tenth of the
// slots is a step.
func (c *change) show(missing string) {
	now := c.state.Change
	text, step := missing, missing
	switch {
	case now == nil:
		c.endBar()
	case now.State == "moving" && now.SlotsOf > 0:
		if c.bar == nil {
			c.bar = progress.Start(c.stderr, "moving", "slots")
		}
		c.bar.Set(int64(now.Slots), int64(now.SlotsOf))
		text, step = changeText(now), fmt.Sprint(now.Percent/10)
		if c.bar != nil {
			text, step = "moving the data", "bar"
		}
	default:
		c.endBar()
		text = changeText(now)
		step = text
	}
	for _, m := range c.state.Members {
		if m.Error != "" && m.Role != "leaving" {
			absent := fmt.Sprintf("; %s is %s", m.Address, m.Health)
			text, step = text+absent, step+absent
		}
	}
	if step != c.step && (missing != "" || now != nil) {
		c.step = step
		c.say("  %s", text)
	}
}

func (c *change) endBar() {
	c.bar.Close()
	c.bar = nil
}
