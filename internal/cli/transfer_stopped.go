package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/cluster"
	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/bitcask"
	"github.com/rldb/rldb/engine/lsm"
	"github.com/rldb/rldb/internal/backups"
	"github.com/rldb/rldb/internal/dump"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/system"
	"github.com/rldb/rldb/transfer"
)

const memberWarning = `%s belongs to a member of a cluster. It holds only the slots of that member, and may lack recent
writes and deletions. This back-up is no complete copy of the cluster.
`

// stoppedNode is the data directory of a node that does not run.
type stoppedNode struct {
	dir             string
	report          *transfer.Report
	defaultDatabase uint8
}

// backUpStopped is "rldb backup --dir".
func (m *mover) backUpStopped() error {
	if m.place == "-" { // standard output has the file
		m.report.Findings = m.report.Progress
	} else if !strings.HasPrefix(m.place, "s3://") && isWithin(strings.TrimPrefix(m.place, "file://"), m.dataDir) {
		return fmt.Errorf("the back-up must be outside of %s, which it does not change", m.dataDir)
	}
	n := stoppedNode{m.dataDir, m.report, uint8(m.defaultDatabase)}
	return n.open(func(keys transfer.Source) error {
		if n.has("cluster.state") {
			fmt.Fprintf(m.report.Progress, memberWarning, n.dir)
		}
		if n.has(engine.LossFile) {
			n.fault("an fsync of the node has failed, so %s may lack acknowledged writes", n.dir)
		}
		n.reportSetAside()
		m.showProgress("saving", 0)
		if place, is := m.catalog.(*backups.Place); is {
			return m.add(place, backups.Stopped, func(to io.Writer) error { return transfer.Save(m.ctx, keys, to, m.report) })
		}
		if m.place == "-" {
			return transfer.Save(m.ctx, keys, m.stdout, m.report)
		}
		return transfer.SaveTo(m.ctx, keys, m.place, m.report)
	})
}

// isWithin reports whether path is the directory dir or below it. path need not exist.
func isWithin(path, dir string) bool {
	outer, dirErr := os.Stat(dir)
	path, pathErr := filepath.Abs(path)
	for dirErr == nil && pathErr == nil {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			path = resolved
		}
		if stat, err := os.Stat(path); err == nil && os.SameFile(stat, outer) {
			return true
		}
		if path == filepath.Dir(path) {
			break
		}
		path = filepath.Dir(path)
	}
	return false
}

func (n stoppedNode) has(name string) bool {
	_, err := os.Stat(filepath.Join(n.dir, name))
	return err == nil
}

// fault reports a finding in one line.
func (n stoppedNode) fault(format string, args ...any) {
	n.report.Finding(strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", "; "))
}

// reportSetAside names the files with keys that the node has set aside, because the back-up does not have them.
func (n stoppedNode) reportSetAside() {
	unmerged, oldCopies, err := cluster.SetAsideFiles(n.dir)
	if err != nil {
		n.fault("the back-up may lack keys that were set aside: %v", err)
	}
	for _, path := range unmerged {
		n.fault("the back-up lacks keys that were set aside and not merged. Keep their file; after a restore, this loads it: rldb import --merge %s", path)
	}
	for _, path := range oldCopies {
		fmt.Fprintf(n.report.Progress, "%s has an old copy of the node's keys, and is not in the back-up\n", path)
	}
}

// open locks and verifies the directory, and calls f with its libraries and keys.
func (n stoppedNode) open(f func(transfer.Source) error) error {
	name, err := engineOf(n.dir)
	if err != nil {
		return err
	}
	use := func(r engine.Reader) error {
		return f(func(visit func(*rdb.Key) error) error {
			if err := n.libraries(visit); err != nil {
				return err
			}
			return n.keys(r, visit)
		})
	}
	switch name {
	case bitcask.Name:
		return bitcask.Salvage(n.dir, func(p bitcask.Problem) { n.fault("%s", p) }, use)
	case lsm.Name:
		return lsm.Salvage(n.dir, func(file string, err error) { n.fault("%s: %v", file, err) }, use)
	}
	return fmt.Errorf("%s holds data of the engine %q, which this version of rldb does not know", n.dir, name)
}

func (n stoppedNode) libraries(visit func(*rdb.Key) error) error {
	file := system.File(filepath.Join(n.dir, "functions"))
	texts, err := command.SavedLibraries(file)
	if err != nil {
		n.fault("%s: the functions are left out: %v", file, err)
		return nil
	}
	for _, text := range texts {
		if err := visit(&rdb.Key{Value: rdb.Value{Type: rdb.Library, Items: [][]byte{[]byte(text)}}}); err != nil {
			return err
		}
	}
	return nil
}

func (n stoppedNode) keys(r engine.Reader, visit func(*rdb.Key) error) error {
	ahead := n.unixAhead()
	return dump.Keys(r, time.Now().UnixMilli()-ahead, ahead, n.defaultDatabase, visit, func(fault string) { n.fault("%s", fault) })
}

// unixAhead returns Unix time minus the time in which the node has stored expiries, in ms. As in a running node, a
// difference of up to a second counts as none.
func (n stoppedNode) unixAhead() int64 {
	file := system.File(filepath.Join(n.dir, "node.clock"))
	var saved clock.Saved
	b, err := file.Load()
	if err == nil && b != nil {
		saved, err = clock.DecodeSaved(b)
	}
	if err != nil {
		n.fault("%s: expiries are wrong if the wall clock was set while the node ran: %v", file, err)
	}
	if saved.Wrong.Abs() <= time.Second {
		return 0
	}
	return saved.Wrong.Milliseconds()
}
