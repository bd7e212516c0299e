package cli

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/rldb/rldb/internal/backups"
	"github.com/rldb/rldb/transfer"
)

const restoreHelp = `Usage: rldb restore PLACE|DIR|FILE|- [--to URL] [--at TIME | --id ID] [--merge | --missing]

Checks the last back-up, or one that was written to standard output, and loads it
into a running node or its cluster of any size. It deletes nothing.

` + choiceHelp + `  --match PATTERN  only the keys that match, as in KEYS; no functions and no users
  --merge          allow that rldb has keys; those with the same names are replaced
  --missing        allow that rldb has keys; those with the same names stay
  --users MODE     add: create the users that rldb lacks (the default); replace: also
                   change the others, but none with which this command or the nodes
                   log in; none
` + placeHelp

const choiceHelp = `  --at TIME        the last back-up that was complete at a time: 2026-03-01T14:30:00Z,
                   "2026-03-01 14:30" in this machine's zone, or 90m for so long ago
  --id ID          the back-up with this ID in rldb backup list
`

// choiceFlags defines the flags of choiceHelp.
func (m *mover) choiceFlags(fs *flag.FlagSet) {
	fs.StringVar(&m.id, "id", "", "")
	fs.Func("at", "", func(text string) (err error) {
		m.at, err = parseMoment(text, time.Now())
		return err
	})
}

// parseMoment parses the value of --at. A time without a zone has that of now.
func parseMoment(text string, now time.Time) (time.Time, error) {
	if ago, err := time.ParseDuration(text); err == nil && ago >= 0 {
		return now.Add(-ago), nil
	}
	for _, layout := range []string{
		time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04",
		"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04Z07:00", time.DateTime, "2006-01-02 15:04",
	} {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil && !t.IsZero() {
			return t, nil
		}
	}
	return time.Time{}, errors.New(`it must be like 2026-03-01T14:30:00Z, "2026-03-01 14:30" or 90m`)
}

func (m *mover) restore() error {
	err := m.checkTarget()
	if errors.Is(err, transfer.ErrHasKeys) {
		return fmt.Errorf("%w, or --missing to keep them", err)
	}
	if err != nil {
		return err
	}
	contents, err := m.contents()
	if err != nil {
		return err
	}
	keys, total := contents.Keys, contents.Count
	if m.given["match"] {
		keys, total = transfer.Matching(keys, m.match), 0
	}
	load := transfer.Load
	if m.missing {
		load = transfer.Fill
	}
	m.showProgress("restoring", total)
	if err := load(m.ctx, m.rldb, m.report, keys); err != nil {
		return err
	}
	if m.given["match"] && m.report.Keys() == 0 {
		m.report.Finding(fmt.Sprintf("the back-up has no key that matches %q and has not expired", m.match))
	}
	if m.users == "none" || m.given["match"] && !m.given["users"] {
		return nil
	}
	return transfer.LoadUsers(m.ctx, m.rldb, m.report, contents.Users, m.users == "replace")
}

// contents checks the back-up that the arguments choose, and returns its contents.
func (m *mover) contents() (*transfer.Contents, error) {
	switch {
	case m.catalog != nil:
	case m.given["at"] || m.given["id"]:
		return nil, errors.New("--at and --id choose among the back-ups of a directory or a URL, but this is a single file")
	case m.place == "-":
		return transfer.ReadPipe(os.Stdin)
	default:
		return transfer.ReadFile(m.place)
	}
	all, err := m.backups()
	if err != nil {
		return nil, err
	}
	b, err := backups.Choose(all, m.id, m.at)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(m.report.Progress, "checking back-up %s (%s), which was complete at %s\n", b.ID, b.Kind, b.Completed.Format(backups.TimeFormat))
	contents, err := m.catalog.Read(m.ctx, b)
	if errors.Is(err, backups.ErrDamaged) {
		return nil, fmt.Errorf("%w; nothing was loaded, and --id chooses another one", err)
	}
	if err == nil && b.Keys == 0 && len(all) > 1 {
		fmt.Fprintln(m.report.Progress, "this back-up has no keys; rldb backup list shows the others, and --at chooses one")
	}
	return contents, err
}
