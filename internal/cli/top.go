package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/overview"
	"github.com/rldb/rldb/internal/progress"
)

const topHelp = `Usage: rldb top [HOST[:PORT]] [--hot] [--big] [--slow] [--count N] [--json]

Shows the hot keys, the big keys and the slow commands of a whole cluster. With
--hot, --big or --slow it shows only these.

  --hot               the keys that most commands use, from a sample of MONITOR
  --big               the largest keys, by SCAN and MEMORY USAGE
  --slow              the slowest commands in the members' slow logs
  --count N           lines of each list (default 10)
  --sample DURATION   how long to watch commands (default 1s); each member's
                      sample ends early at 20,000 commands
  --keys N            keys to examine for each member (default 10000); 0 is all
  --db N              the database of the big keys (default 0)
  --json              print one line of JSON instead of the tables

Exit status: 0 if all members have answered, 1 if the lists lack a member or a
part, 2 if the command line is wrong, 4 if no node gives its state.
` + clientHelp

const (
	slowEntries = 1024 // read of each member's slow log
	maxCount    = 1000 // lines of a list
	lineWidth   = 100  // characters of a key or a command in a table
)

// tops are the lists of "rldb top". One that was not asked for is nil. Keys and arguments are quoted.
type tops struct {
	Hot    *overview.Hot          `json:"hot,omitempty"`
	Big    *overview.Big          `json:"big,omitempty"`
	Slow   []overview.SlowCommand `json:"slow,omitzero"`
	Errors []string               `json:"errors"`
}

// showTop is "rldb top".
func showTop(src conf.Sources, stdout, stderr io.Writer) int {
	s := newSession("top", topHelp, stdout, stderr)
	hot, big, slow := s.flags.Bool("hot", false, ""), s.flags.Bool("big", false, ""), s.flags.Bool("slow", false, "")
	count, keys, database := s.flags.Int("count", 10, ""), s.flags.Int("keys", 10000, ""), s.flags.Int("db", 0, "")
	during, asJSON := s.flags.Duration("sample", time.Second, ""), s.flags.Bool("json", false, "")
	switch code, ok := s.open(src, 0); {
	case !ok:
		return code
	case *count < 1 || *count > maxCount:
		return s.misused("--count must be between 1 and %d", maxCount)
	case *keys < 0 || *keys > 1e9:
		return s.misused("--keys must be between 0 and 1000000000")
	case *database < 0 || *database > 15:
		return s.misused("--db must be between 0 and 15")
	case *during <= 0:
		return s.misused("--sample must be above 0")
	}
	all := !*hot && !*big && !*slow
	if all || *slow {
		s.options.Slow = slowEntries
	}
	ctx, stop := untilSignal()
	defer stop()
	client := overview.New(s.options)
	defer client.Close()
	state, err := client.Gather(ctx)
	if err != nil {
		s.report(err)
		return noStateCode
	}
	t := tops{Errors: []string{}}
	t.addMembers(state)
	if all || *slow {
		t.addSlow(state.Slow, *count)
	}
	if all || *hot { // before the big keys, whose search would be in the sample
		t.addHot(client.HotKeys(ctx, state, *during, *count))
	}
	if all || *big {
		bar := progress.Start(stderr, "examining", "keys")
		search := overview.Search{Database: *database, Limit: *keys, Count: *count, Examined: bar.Add}
		t.addBig(client.BigKeys(ctx, state, search))
		bar.Close()
	}
	return s.showTops(&t, *asJSON)
}

func (s *session) showTops(t *tops, asJSON bool) int {
	var err error
	if asJSON {
		err = writeJSON(s.stdout, t)
	} else {
		_, err = io.WriteString(s.stdout, t.text())
	}
	t.fail("output", err)
	for _, e := range t.Errors {
		s.report(errors.New(e))
	}
	return min(len(t.Errors), 1)
}

// fail notes what is missing in a part, unless err is nil.
func (t *tops) fail(part string, err error) {
	if err == nil {
		return
	}
	for line := range strings.SplitSeq(err.Error(), "\n") {
		t.Errors = append(t.Errors, part+": "+line)
	}
}

func (t *tops) addMembers(state *overview.Cluster) {
	for _, m := range state.Members {
		if m.Error != "" {
			t.fail(m.Address, fmt.Errorf("it is %s: %s", m.Health, m.Error))
		}
		if m.SlowError != "" {
			t.fail("slow commands", fmt.Errorf("%s: %s", m.Address, m.SlowError))
		}
	}
}

func (t *tops) addSlow(slow []overview.SlowCommand, count int) {
	slices.SortStableFunc(slow, func(a, b overview.SlowCommand) int { return cmp.Compare(b.Micros, a.Micros) })
	t.Slow = append([]overview.SlowCommand{}, slow[:min(count, len(slow))]...)
	for _, c := range t.Slow {
		for i := range c.Args {
			c.Args[i] = quoted(c.Args[i])
		}
	}
}

func (t *tops) addHot(hot overview.Hot, err error) {
	t.fail("hot keys", err)
	for i := range hot.Keys {
		hot.Keys[i].Key = quoted(hot.Keys[i].Key)
	}
	t.Hot = &hot
}

func (t *tops) addBig(big overview.Big, err error) {
	t.fail("big keys", err)
	for i := range big.Keys {
		big.Keys[i].Key = quoted(big.Keys[i].Key)
	}
	t.Big = &big
}

func (t *tops) text() string {
	var parts []string
	add := func(title string, rows [][]string) {
		if len(rows) == 1 {
			rows = [][]string{{"none"}}
		}
		parts = append(parts, title+"\n"+table(rows))
	}
	if t.Hot != nil {
		rows := [][]string{{"USES/S", "DB", "KEY"}}
		for _, k := range t.Hot.Keys {
			rows = append(rows, []string{fmt.Sprintf("%.1f", k.Rate), fmt.Sprint(k.Database), shortened(k.Key, lineWidth)})
		}
		add("Hot keys, in a sample of "+counted(t.Hot.Commands, "command"), rows)
	}
	if t.Big != nil {
		rows := [][]string{{"SIZE", "TYPE", "KEY"}}
		for _, k := range t.Big.Keys {
			rows = append(rows, []string{byteSize(k.Bytes), cmp.Or(k.Type, unknown), shortened(k.Key, lineWidth)})
		}
		scope := fmt.Sprintf("among all keys of database %d", t.Big.Database)
		if !t.Big.Complete {
			scope = fmt.Sprintf("among only %s of database %d (see --keys)", counted(t.Big.Examined, "key"), t.Big.Database)
		}
		add("Big keys, "+scope, rows)
	}
	if t.Slow != nil {
		rows := [][]string{{"TOOK", "WHEN", "MEMBER", "CLIENT", "COMMAND"}}
		for _, c := range t.Slow {
			rows = append(rows, []string{micros(float64(c.Micros)), c.Time.Local().Format(time.DateTime), c.Member,
				shortened(cmp.Or(c.ClientName, c.Client), lineWidth), shortened(strings.Join(c.Args, " "), lineWidth)})
		}
		add("Slow commands", rows)
	}
	return strings.Join(parts, "\n")
}
