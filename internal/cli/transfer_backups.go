package cli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/rldb/rldb/internal/backups"
	"github.com/rldb/rldb/internal/objects"
	"github.com/rldb/rldb/transfer"
)

const backupHelp = `Usage: rldb backup PLACE|DIR|- [--from URL | --dir DATADIR]

Saves the keys, functions and users of a running node or its cluster. A PLACE gets
all keys each time. The first back-up in a plain DIR has all keys, and each later
one what has changed. - writes an RDB file with all keys to standard output.
See also rldb backup list and rldb backup verify.

  --dir DATADIR  read the data directory of a stopped node instead, and change
                 nothing in it. DIR must have no back-ups yet. The directory of a
                 member has only its slots, and may lack recent writes.
  --default-database N
                 with --dir: that node's setting, so that the back-up numbers the
                 databases as its clients did
` + placeHelp

const placeHelp = `
PLACE is s3://BUCKET/PREFIX or file:///PATH. For s3:// there are these flags, and
variables such as RLDB_S3_ENDPOINT in their place:

  --s3-endpoint URL      the storage, such as https://s3.eu-west-1.amazonaws.com
  --s3-region NAME       by default that in the endpoint's name, or us-east-1
  --s3-credentials FILE  has the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…;
                         without it, these variables of the environment count
  --s3-ca FILE           the authorities that sign the endpoint's certificate
`

// storageFlags defines the flags of placeHelp.
func (m *mover) storageFlags(fs *flag.FlagSet) {
	fs.StringVar(&m.storage.Endpoint, "s3-endpoint", m.variable("RLDB_S3_ENDPOINT"), "")
	fs.StringVar(&m.storage.Region, "s3-region", m.variable("RLDB_S3_REGION"), "")
	fs.StringVar(&m.storage.CredentialsFile, "s3-credentials", m.variable("RLDB_S3_CREDENTIALS"), "")
	fs.StringVar(&m.storage.CA, "s3-ca", m.variable("RLDB_S3_CA"), "")
	m.storage.Credentials = objects.CredentialsIn(m.env)
}

// variable returns the value of a variable of the environment, or "".
func (m *mover) variable(name string) (value string) {
	for _, pair := range m.env {
		if text, is := strings.CutPrefix(pair, name+"="); is {
			value = cmp.Or(value, text)
		}
	}
	return value
}

// openCatalog finds out which kind of back-ups the argument has, and sets m.catalog unless it is a file or a pipe. A
// plain directory is a series, unless it has only back-ups with manifests.
func (m *mover) openCatalog() error {
	path := strings.TrimPrefix(m.place, "file://")
	if stat, err := os.Stat(path); m.place == "-" || err == nil && !stat.IsDir() && !objects.IsURL(m.place) {
		return nil
	}
	place, err := backups.Open(m.place, m.storage)
	if err != nil {
		return err
	}
	m.catalog = place
	if strings.HasPrefix(m.place, "s3://") {
		return nil
	}
	all, err := place.List(m.ctx)
	if err != nil {
		return err
	}
	files, err := transfer.SeriesFiles(path)
	hasSeries := len(files) > 0 || err != nil && !errors.Is(err, os.ErrNotExist)
	switch isURL := objects.IsURL(m.place); {
	case isURL && hasSeries && len(all) == 0:
		return fmt.Errorf("%s has incremental back-ups: name it without file://", path)
	case isURL, !hasSeries && len(all) > 0:
		return nil
	case len(all) > 0:
		return fmt.Errorf("%s has two kinds of back-ups: name it with file:// for those with manifests, or move the incremental "+
			"ones (0*.rdb and 0*.index) to a directory of their own", path)
	}
	m.catalog = backups.Series(m.place)
	return nil
}

func (m *mover) backUp() error {
	m.showProgress("saving", 0)
	if m.place == "-" {
		return transfer.Backup(m.ctx, m.rldb, m.stdout, m.report)
	}
	if place, is := m.catalog.(*backups.Place); is {
		return m.add(place, backups.Manual, func(to io.Writer) error { return transfer.Backup(m.ctx, m.rldb, to, m.report) })
	}
	return transfer.BackupTo(m.ctx, m.rldb, m.place, m.report)
}

// add adds what write writes to a place.
func (m *mover) add(place *backups.Place, kind backups.Kind, write func(io.Writer) error) error {
	b, err := place.Add(m.ctx, kind, func(_ context.Context, to io.Writer) (int64, error) {
		err := write(to)
		return m.report.Keys(), err
	})
	if err != nil {
		return fmt.Errorf("there is no new back-up: %w", err)
	}
	fmt.Fprintf(m.report.Progress, "back-up %s in %s is complete\n", b.ID, place)
	return nil
}
