package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"text/tabwriter"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/backups"
)

const backupListHelp = `Usage: rldb backup list PLACE|DIR [--json]

Lists the complete back-ups, the oldest first. It needs no node, and reads no keys.

  --json  print a JSON array in place of the table
` + placeHelp + catalogHelp

const backupVerifyHelp = `Usage: rldb backup verify PLACE|DIR [--at TIME | --id ID | --all]

Reads the last back-up, checks its checksums and decodes each key. It needs no node.

  --all            verify each back-up
` + choiceHelp + placeHelp + catalogHelp

const catalogHelp = `
Exit status: 0 if all is well, 1 if a back-up is damaged, 2 after a failure or if
there is no back-up.
`

// inspect returns the runner of "rldb backup WORD". Earlier versions took the word for the name of a directory. It
// still is one if it is the only argument, and the directory exists or a node is named.
func inspect(word string) runner {
	return func(src conf.Sources, stdout, stderr io.Writer) int {
		asBackup := append([]string{word}, src.Args...)
		var m mover
		_, missing := os.Stat(word)
		if m.parse("backup", asBackup) == nil && (missing == nil || m.given["from"] || m.given["dir"]) {
			src.Args = asBackup
			return named("backup", move)(src, stdout, stderr)
		}
		return named("backup "+word, move)(src, stdout, stderr)
	}
}

// backups returns the back-ups of the argument. There is at least one.
func (m *mover) backups() ([]backups.Backup, error) {
	if m.catalog == nil {
		return nil, errors.New("the argument must be a directory or a URL, not a single file")
	}
	all, err := m.catalog.List(m.ctx)
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("%s has no back-up", m.place)
	}
	return all, err
}

func (m *mover) listBackups() error {
	all, err := m.backups()
	if err != nil {
		return err
	}
	for _, b := range all {
		if b.Damage != "" {
			m.report.Faults++
		}
	}
	if m.json {
		return json.NewEncoder(m.stdout).Encode(all)
	}
	table := tabwriter.NewWriter(m.stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tCOMPLETED\tKEYS\tMB\tKIND")
	for _, b := range all {
		keys, kind := "-", string(b.Kind)
		if b.Keys >= 0 {
			keys = strconv.FormatInt(b.Keys, 10)
		}
		if b.Damage != "" {
			kind = "DAMAGED: " + b.Damage
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%.1f\t%s\n", b.ID, b.Completed.Format(backups.TimeFormat), keys, float64(b.Bytes)/1e6, kind)
	}
	return table.Flush()
}

func (m *mover) verifyBackups() error {
	all, err := m.backups()
	if err != nil {
		return err
	}
	if !m.all {
		chosen, err := backups.Choose(all, m.id, m.at)
		if err != nil {
			return err
		}
		all = []backups.Backup{chosen}
	}
	for _, b := range all {
		contents, err := m.catalog.Read(m.ctx, b)
		if errors.Is(err, backups.ErrDamaged) {
			m.report.Finding(fmt.Sprintf("%s: %v", b.ID, err))
			continue
		}
		if err != nil {
			return err
		}
		keys := ""
		if n := cmp.Or(contents.Count, b.Keys); n >= 0 {
			keys = fmt.Sprintf(", keys: %d", n)
		}
		fmt.Fprintf(m.stdout, "%s: intact%s, users: %d\n", b.ID, keys, len(contents.Users))
	}
	return nil
}
