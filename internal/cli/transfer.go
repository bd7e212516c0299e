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
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/backups"
	"github.com/rldb/rldb/internal/objects"
	"github.com/rldb/rldb/internal/progress"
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

const transferHelp = `
URL is redis://[USER:PASSWORD@]HOST:PORT, rediss://… for TLS, or unix://PATH. The
default is redis://127.0.0.1:6379. A password may also be in RLDB_REQUIREPASS,
and that of Redis in REDISCLI_AUTH. For TLS:

  --cacert FILE  the authorities that sign the certificates of the servers
  --cert FILE    the certificate of this client
  --key FILE     its private key

Exit status: 0 if all is well, 1 if keys were not taken, are damaged or differ,
2 after a failure.
`

// mover is "rldb import", "rldb restore", or "rldb backup" with its subcommands.
type mover struct {
	ctx             context.Context
	env             []string
	stdout, stderr  io.Writer
	report          *transfer.Report
	rldb            *transfer.Server
	place, node     string // the argument, and the URL of rldb
	dataDir         string // of a stopped node that is read instead
	defaultDatabase uint   // the setting of that node
	merge, compare  bool
	ca, cert, key   string
	given           map[string]bool // the names of the flags that were passed

	storage objects.S3Options
	catalog backups.Catalog // the back-ups of the argument; nil if that is a file or a pipe
	id      string          // chooses one of them
	at      time.Time       // the same
	all     bool            // the same
	json    bool
	match   string
	missing bool
	users   string

	bar *progress.Bar // nil unless standard error is a terminal
}

// movers are these commands by their names. Those without a nodeFlag need no node.
var movers = map[string]struct {
	help, nodeFlag string
	run            func(*mover) error
}{
	"import":  {importHelp + transferHelp, "to", (*mover).importKeys},
	"backup":  {backupHelp + transferHelp, "from", (*mover).backUp},
	"restore": {restoreHelp + transferHelp, "to", (*mover).restore},

	"backup list":   {backupListHelp, "", (*mover).listBackups},
	"backup verify": {backupVerifyHelp, "", (*mover).verifyBackups},
}

// move runs the one that the first argument names.
func move(src conf.Sources, stdout, stderr io.Writer) int {
	name := src.Args[0]
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process
	m := &mover{ctx: ctx, env: src.Environ, stdout: stdout, stderr: stderr, report: transfer.NewReport(stdout, stderr)}
	err := m.parse(name, src.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, movers[name].help)
		return 0
	}
	if err == nil {
		err = m.run(name)
		m.bar.Close()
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
	if name != "import" {
		if err := m.openCatalog(); err != nil {
			return err
		}
	}
	if place, is := m.catalog.(*backups.Place); is {
		defer place.Close()
	}
	switch {
	case m.dataDir != "":
		return m.backUpStopped()
	case movers[name].nodeFlag == "":
		return movers[name].run(m)
	}
	m.rldb, err = m.connect(m.node)
	if err != nil {
		return err
	}
	defer m.rldb.Close()
	return movers[name].run(m)
}

// flags returns the flags of a command.
func (m *mover) flags(name string) *flag.FlagSet {
	fs := flag.NewFlagSet(name, flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	if nodeFlag := movers[name].nodeFlag; nodeFlag != "" {
		fs.StringVar(&m.node, nodeFlag, "redis://127.0.0.1:6379", "")
		fs.StringVar(&m.ca, "cacert", "", "")
		fs.StringVar(&m.cert, "cert", "", "")
		fs.StringVar(&m.key, "key", "", "")
	}
	if name != "import" {
		m.storageFlags(fs)
	}
	switch name {
	case "import":
		fs.BoolVar(&m.merge, "merge", false, "")
		fs.BoolVar(&m.compare, "compare", false, "")
	case "backup":
		fs.StringVar(&m.dataDir, "dir", "", "")
		fs.UintVar(&m.defaultDatabase, "default-database", 0, "")
	case "backup list":
		fs.BoolVar(&m.json, "json", false, "")
	case "backup verify":
		m.choiceFlags(fs)
		fs.BoolVar(&m.all, "all", false, "")
	case "restore":
		m.choiceFlags(fs)
		fs.BoolVar(&m.merge, "merge", false, "")
		fs.BoolVar(&m.missing, "missing", false, "")
		fs.StringVar(&m.match, "match", "", "")
		fs.StringVar(&m.users, "users", "add", "")
	}
	return fs
}

func (m *mover) parse(name string, args []string) error {
	fs := m.flags(name)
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
	m.given = given
	switch {
	case given["at"] && given["id"], m.all && (given["at"] || given["id"]):
		return errors.New("--at, --id and --all each choose the back-up: pass only one")
	case given["id"] && m.id == "":
		return errors.New("--id is empty")
	case m.merge && m.missing:
		return errors.New("--merge replaces the keys that exist, and --missing keeps them: pass only one")
	case given["users"] && m.users != "add" && m.users != "replace" && m.users != "none":
		return errors.New("--users must be add, replace or none")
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

// checkPlace refuses an argument that names remote storage of an unknown kind, because it would be taken for a local path.
// The error does not quote it, because it may have a password.
func checkPlace(name, place string) error {
	if !looksRemote(place) || name == "import" && redisURL.MatchString(place) || name != "import" && objects.IsURL(place) {
		return nil
	}
	advice := map[string]string{
		"import":  "it reads only local files, and a Redis at redis://, rediss:// or unix://. Download the file, or pipe it into rldb import -",
		"backup":  "it writes only to s3://, file:// or a local directory. For other storage, pipe rldb backup - into the upload. The node is named with --from",
		"restore": "it reads only s3://, file:// and local files. From other storage, pipe a file into rldb restore -. The node is named with --to",
	}
	return fmt.Errorf("the argument looks like a URL or an address, but %s. For a local path of that name, begin with ./",
		cmp.Or(advice[name], "it reads only s3://, file:// and local directories"))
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
	o.Password = cmp.Or(o.Password, m.variable(variable))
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
	switch {
	case m.merge || m.missing || m.compare:
		return nil
	case m.given["match"]:
		return m.rldb.MustLack(m.ctx, m.match)
	}
	return m.rldb.MustBeEmpty(m.ctx)
}

// showProgress shows a bar in place of the lines of progress, if standard error is a terminal. total is the number of
// keys, or 0 if that is unknown.
func (m *mover) showProgress(label string, total int64) {
	m.bar = progress.Start(m.stderr, label, "keys")
	if m.bar == nil {
		return
	}
	m.report.Findings, m.report.Progress = m.bar.Above(m.report.Findings), m.bar.Above(m.report.Progress)
	m.bar.Set(0, total)
	m.report.Counter = m.bar
}

// take loads or compares checked contents, unless there is an error.
func (m *mover) take(from *transfer.Contents, err error) error {
	switch {
	case err != nil:
		return err
	case m.compare:
		m.showProgress("comparing", from.Count)
		return transfer.Compare(m.ctx, from.Keys, m.rldb, m.report)
	}
	m.showProgress("copying", from.Count)
	return transfer.Load(m.ctx, m.rldb, m.report, from.Keys)
}

func (m *mover) importKeys() error {
	switch err := m.checkTarget(); {
	case err != nil:
		return err
	case m.place == "-":
		return m.take(transfer.ReadPipe(os.Stdin))
	case redisURL.MatchString(m.place):
		from, err := m.options(m.place, "REDISCLI_AUTH")
		if err != nil || m.compare {
			return m.take(&transfer.Contents{Keys: transfer.Redis(m.ctx, from)}, err)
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
		return m.take(transfer.ReadFile(m.place))
	}
	return withScratchNode(m.ctx, func(scratch *transfer.Server) error {
		keys, err := transfer.Log(m.ctx, files, scratch, m.report)
		return m.take(&transfer.Contents{Keys: keys}, err)
	})
}
