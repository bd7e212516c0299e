package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/overview"
	"github.com/rldb/rldb/internal/progress"
)

const statusHelp = `Usage: rldb status [HOST[:PORT]] [--json] [--watch]

Shows all members of a cluster, or a standalone node, and what needs attention.

  --json    print one line of JSON instead of the table
  --watch   show the state twice a second, until Control-C

Exit status: 0 if all is well, 1 if all slots are served but something needs
attention or the members are changing, 2 if the command line is wrong, 3 if
commands fail on some slots, 4 if no node gives its state.
` + clientHelp

// The exit status for each verdict, and for having none.
var verdictCodes = map[overview.Verdict]int{overview.Healthy: 0, overview.Degraded: 1, overview.Failing: 3}

const noStateCode = 4

const (
	rateTime  = 250 * time.Millisecond // between the two readings from which a single table has its rates
	watchTime = 500 * time.Millisecond // between two tables
)

// showStatus is "rldb status".
func showStatus(src conf.Sources, stdout, stderr io.Writer) int {
	s := newSession("status", statusHelp, stdout, stderr)
	asJSON, watch := s.flags.Bool("json", false, ""), s.flags.Bool("watch", false, "")
	if code, ok := s.open(src, 0); !ok {
		return code
	}
	ctx, stop := untilSignal()
	defer stop()
	client := overview.New(s.options)
	defer client.Close()
	if *watch {
		return s.watch(ctx, client, *asJSON)
	}
	began := time.Now()
	state, err := client.Gather(ctx)
	if err == nil {
		pause(ctx, rateTime-time.Since(began))
		state, err = client.Gather(ctx)
	}
	switch {
	case err != nil:
	case *asJSON:
		err = writeJSON(stdout, state)
	default:
		_, err = io.WriteString(stdout, statusText(state))
	}
	if err != nil {
		s.report(err)
		return noStateCode
	}
	return verdictCodes[state.Verdict]
}

// watch shows the state until ctx ends, and returns the exit status for the last one.
func (s *session) watch(ctx context.Context, client *overview.Client, asJSON bool) int {
	code := noStateCode
	for {
		began := time.Now()
		state, err := client.Gather(ctx)
		switch {
		case ctx.Err() != nil:
			return code
		case errors.Is(err, overview.ErrLogin):
			s.report(err)
			return noStateCode
		case err != nil:
			code = noStateCode
		default:
			code = verdictCodes[state.Verdict]
		}
		if err := writeFrame(s.stdout, state, err, asJSON); err != nil {
			s.report(err)
			return noStateCode
		}
		pause(ctx, watchTime-time.Since(began))
	}
}

// writeFrame writes one state of several, or the failure to get it.
func writeFrame(w io.Writer, state *overview.Cluster, failure error, asJSON bool) error {
	now := time.Now()
	var text string
	switch {
	case asJSON && failure != nil:
		return writeJSON(w, map[string]any{"time": now.UTC(), "verdict": "unknown", "problems": []string{failure.Error()}})
	case asJSON:
		return writeJSON(w, state)
	case failure != nil:
		text = "No node answers: " + printable(failure.Error()) + "\n"
	default:
		text = statusText(state)
	}
	text = fmt.Sprintf("%s\n%s\n", now.Format(time.TimeOnly), text)
	if progress.IsTerminal(w) {
		// Go to the top, and erase what is left of each line and of the screen. Erasing first would flicker.
		text = "\x1b[H" + strings.ReplaceAll(text, "\n", "\x1b[K\n") + "\x1b[J"
	}
	_, err := io.WriteString(w, text)
	return err
}
