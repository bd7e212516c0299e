package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/transfer"
)

const importHelp = `Usage: rldb import SOURCE [--to URL] [--merge] [--compare]

Copies the keys of Redis into a running node or its cluster. SOURCE is one of:

  FILE               an RDB file, such as dump.rdb; - is standard input
  DIR, FILE.aof      an append-only log, such as appendonlydir
  redis://HOST:PORT  a running Redis or standalone rldb: copies it, and follows
                     it until Control-C

  --merge     allow that rldb has keys; those with the same names are replaced
  --compare   change nothing, and list the keys that differ
`

const backupHelp = `Usage: rldb backup DIR|- [--from URL | --dir DATADIR]

Saves the keys of a running node or its cluster. The first back-up in a directory
has all keys, and each later one what has changed. - writes an RDB file with all
keys to standard output.

  --dir DATADIR  read the data directory of a stopped node instead, and change
                 nothing in it. DIR must have no back-ups yet. The directory of a
                 member has only its slots, and may lack recent writes.
  --default-database N
                 with --dir: that node's setting, so that the back-up numbers the
                 databases as its clients did
`

const restoreHelp = `Usage: rldb restore DIR|FILE|- [--to URL] [--merge]

Loads the last back-up in a directory, or one that was written to standard output,
into a running node or its cluster of any size.

  --merge     allow that rldb has keys; those with the same names are replaced
`

const transferHelp = `
URL is redis://[USER:PASSWORD@]HOST:PORT, rediss://… for TLS, or unix://PATH. The
default is redis://127.0.0.1:6379. A password may also be in RLDB_REQUIREPASS,
and that of Redis in REDISCLI_AUTH. For TLS: --cacert FILE, --cert FILE, --key FILE.

Exit status: 0 if all is well, 1 if keys were not taken, are damaged or differ,
2 after a failure.
`

// mover is "rldb import", "rldb backup" or "rldb restore".
type mover struct {
	ctx             context.Context
	env             []string
	stdout          io.Writer
	report          *transfer.Report
	rldb            *transfer.Server
	place, node     string // the argument, and the URL of rldb
	dataDir         string // of a stopped node that is read instead
	defaultDatabase uint   // the setting of that node
	merge, compare  bool
	ca, cert, key   string
}

// movers are these commands by their names.
var movers = map[string]struct {
	help, nodeFlag string
	run            func(*mover) error
}{
	"import":  {importHelp, "to", (*mover).importKeys},
	"backup":  {backupHelp, "from", (*mover).backUp},
	"restore": {restoreHelp, "to", (*mover).restore},
}

// move runs the one that the first argument names.
func move(src conf.Sources, stdout, stderr io.Writer) int {
	name := src.Args[0]
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process
	m := &mover{ctx: ctx, env: src.Environ, stdout: stdout, report: transfer.NewReport(stdout, stderr)}
	err := m.parse(name, src.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, movers[name].help, transferHelp)
		return 0
	}
	if err == nil {
		err = m.run(name)
	}
	switch {
	case err != nil && ctx.Err() != nil && !errors.Is(err, transfer.ErrWritten):
		fmt.Fprintf(stderr, "rldb %s: interrupted before the end: %v\n", name, err)
	case err != nil:
		fmt.Fprintf(stderr, "rldb %s: %v\n", name, err)
	case m.report.Faults > 0:
		fmt.Fprintf(stderr, "rldb %s: findings: %d\n", name, m.report.Faults)
		return 1
	default:
		return 0
	}
	return 2
}

func (m *mover) run(name string) (err error) {
	if m.dataDir != "" {
		return m.backUpStopped()
	}
	m.rldb, err = m.connect(m.node)
	if err != nil {
		return err
	}
	defer m.rldb.Close()
	return movers[name].run(m)
}

func (m *mover) parse(name string, args []string) error {
	fs := flag.NewFlagSet(name, flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	fs.StringVar(&m.node, movers[name].nodeFlag, "redis://127.0.0.1:6379", "")
	fs.StringVar(&m.ca, "cacert", "", "")
	fs.StringVar(&m.cert, "cert", "", "")
	fs.StringVar(&m.key, "key", "", "")
	if name == "backup" {
		fs.StringVar(&m.dataDir, "dir", "", "")
		fs.UintVar(&m.defaultDatabase, "default-database", 0, "")
	} else {
		fs.BoolVar(&m.merge, "merge", false, "")
	}
	if name == "import" {
		fs.BoolVar(&m.compare, "compare", false, "")
	}
	var places []string
	for {
		if err := fs.Parse(args); err != nil {
			return fmt.Errorf("%w; see rldb %s --help", err, name)
		}
		if fs.NArg() == 0 {
			break
		}
		places, args = append(places, fs.Arg(0)), fs.Args()[1:]
	}
	if len(places) != 1 {
		return fmt.Errorf("it needs one argument, not %d; see rldb %s --help", len(places), name)
	}
	m.place = places[0]
	given := map[string]bool{}
	fs.Visit(func(f *flag.Flag) { given[f.Name] = true })
	switch {
	case given["dir"] && given["from"]:
		return errors.New("--from names a running node, and --dir the directory of a stopped one: pass only one")
	case given["default-database"] && !given["dir"]:
		return errors.New("--default-database needs --dir; a running node applies its own setting")
	case m.defaultDatabase > 15:
		return errors.New("--default-database must be between 0 and 15")
	case given["dir"] && m.dataDir == "":
		return errors.New("--dir is empty")
	case given["from"] && (strings.HasPrefix(m.node, "/") || strings.HasPrefix(m.node, ".")):
		return errors.New("--from takes a URL; pass the directory of a stopped node with --dir")
	}
	return checkPlace(name, m.place)
}

var (
	// remotePlace matches a URL, also with one slash, and HOST:/PATH.
	remotePlace = regexp.MustCompile(`^[^/]+:/`)
	// hostPrefix matches a colon before the first slash, as in HOST:PORT, HOST:PATH and s3:BUCKET.
	hostPrefix = regexp.MustCompile(`^[^/]*:`)
	// timeOfDay matches a name whose first colon belongs to a time of day.
	timeOfDay = regexp.MustCompile(`^([^:]*[\d_ -])?\d:[0-5]\d(\D|$)`)
	redisURL  = regexp.MustCompile(`^(?i:rediss?|unix)://`)
)

// looksRemote reports whether an argument seems to name another machine.
func looksRemote(place string) bool {
	if remotePlace.MatchString(place) {
		return true
	}
	_, err := os.Lstat(place)
	return errors.Is(err, os.ErrNotExist) && hostPrefix.MatchString(place) && !timeOfDay.MatchString(place)
}

// checkPlace refuses an argument that names remote storage, because it would be taken for a local path. The error does not
// quote it, because it may have a password.
func checkPlace(name, place string) error {
	if !looksRemote(place) || name == "import" && redisURL.MatchString(place) {
		return nil
	}
	advice := map[string]string{
		"import":  "it reads only local files, and a Redis at redis://, rediss:// or unix://. Download the file, or pipe it into rldb import -",
		"backup":  "it writes only to a local directory. Upload that afterwards, or pipe rldb backup - into the upload. The node is named with --from",
		"restore": "it reads only local files. Download them, or pipe a file into rldb restore -. The node is named with --to",
	}
	return fmt.Errorf("the argument looks like a URL or an address, but %s. For a local path of that name, begin with ./", advice[name])
}

// options returns those for a URL. variable names the password in the environment.
func (m *mover) options(address, variable string) (*redis.Options, error) {
	if !strings.Contains(address, "://") {
		address = "redis://" + address
	}
	o, err := redis.ParseURL(address)
	if err != nil || strings.Contains(address, "#") { // errors may quote the password
		err = errors.New("it must be redis://[USER:PASSWORD@]HOST:PORT, and special characters in a password need escapes such as %2F")
	}
	if err == nil && o.DB != 0 {
		err = errors.New("it names a database, but all databases are copied")
	}
	if err != nil {
		return nil, fmt.Errorf("bad URL: %w", err)
	}
	for _, pair := range m.env {
		if password, is := strings.CutPrefix(pair, variable+"="); is {
			o.Password = cmp.Or(o.Password, password)
		}
	}
	if o.TLSConfig != nil {
		err = m.secure(o.TLSConfig)
	}
	return o, err
}

// secure adds the certificates that the flags name.
func (m *mover) secure(c *tls.Config) error {
	if m.ca != "" {
		text, err := os.ReadFile(m.ca)
		if err != nil {
			return err
		}
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(text) {
			return fmt.Errorf("%s has no certificate", m.ca)
		}
	}
	if m.cert == "" {
		return nil
	}
	own, err := tls.LoadX509KeyPair(m.cert, cmp.Or(m.key, m.cert))
	c.Certificates = []tls.Certificate{own}
	return err
}

func (m *mover) connect(address string) (*transfer.Server, error) {
	o, err := m.options(address, "RLDB_REQUIREPASS")
	if err != nil {
		return nil, err
	}
	return transfer.Connect(m.ctx, o)
}

// checkTarget returns an error if keys would be mixed with others by mistake.
func (m *mover) checkTarget() error {
	if m.merge || m.compare {
		return nil
	}
	return m.rldb.MustBeEmpty(m.ctx)
}

// take loads or compares a source, unless there is an error.
func (m *mover) take(from transfer.Source, err error) error {
	switch {
	case err != nil:
		return err
	case m.compare:
		return transfer.Compare(m.ctx, from, m.rldb, m.report)
	}
	return transfer.Load(m.ctx, m.rldb, m.report, from)
}

func (m *mover) importKeys() error {
	switch err := m.checkTarget(); {
	case err != nil:
		return err
	case m.place == "-":
		return m.take(transfer.Pipe(os.Stdin))
	case redisURL.MatchString(m.place):
		from, err := m.options(m.place, "REDISCLI_AUTH")
		if err != nil || m.compare {
			return m.take(transfer.Redis(m.ctx, from), err)
		}
		return transfer.Follow(m.ctx, from, m.rldb, m.report, m.merge)
	}
	files, err := transfer.LogFiles(m.place)
	if errors.Is(err, os.ErrNotExist) && strings.Contains(m.place, "@") { // it may have a password
		return errors.New("there is no such file; the URL of a server begins with redis://")
	}
	if err != nil {
		return err
	}
	transfer.CheckWholeLog(m.place, m.report)
	if files == nil {
		return m.take(transfer.File(m.place))
	}
	return withScratchNode(m.ctx, func(scratch *transfer.Server) error {
		return m.take(transfer.Log(m.ctx, files, scratch, m.report))
	})
}

func (m *mover) backUp() error {
	if m.place == "-" {
		return transfer.Backup(m.ctx, m.rldb, m.stdout, m.report)
	}
	return transfer.BackupTo(m.ctx, m.rldb, m.place, m.report)
}

func (m *mover) restore() error {
	if err := m.checkTarget(); err != nil {
		return err
	}
	if m.place == "-" {
		return m.take(transfer.Pipe(os.Stdin))
	}
	if stat, err := os.Stat(m.place); err != nil || !stat.IsDir() {
		return m.take(transfer.File(m.place))
	}
	return m.take(transfer.Backups(m.place))
}
