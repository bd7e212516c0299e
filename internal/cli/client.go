package cli

import (
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rldb/rldb/certs"
	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/overview"
)

// This file has what the subcommands share that are clients of a running cluster.

const clientHelp = `
HOST[:PORT] is any member: by default the node of the configuration. The login and
TLS come from a node's settings, as for rldb ping: --config FILE, --requirepass,
--masteruser, --tls-port and so on, or their variables.

  --member-timeout DURATION   how long a member may take to answer (default 1s)
`

// target says how to reach the nodes of a configuration.
type target struct {
	cfg   *conf.Config
	certs *certs.Set // nil without TLS
}

func newTarget(cfg *conf.Config) (t target, err error) {
	t.cfg = cfg
	if !cfg.ServesPlain() {
		files := certs.Files{
			Cert: cfg.TLSCert, Key: cfg.TLSKey, ClientCert: cfg.TLSClientCert, ClientKey: cfg.TLSClientKey, CA: cfg.TLSCA,
		}
		t.certs, err = certs.Load(files, os.ReadFile)
	}
	return t, err
}

// address completes HOST[:PORT]; "" means the node of the configuration.
func (t target) address(at string) string {
	cfg := t.cfg
	host, port := ownHost(cfg), strconv.Itoa(max(cfg.Port, cfg.TLSPort))
	if cfg.ServesPlain() {
		port = strconv.Itoa(cfg.Port)
	}
	if at != "" {
		host = at
		if h, p, err := net.SplitHostPort(at); err == nil {
			host, port = h, p
		}
	}
	return net.JoinHostPort(host, port)
}

// tls returns the configuration for a connection to an address, or nil. own says that it is the node of the configuration.
func (t target) tls(addr string, own bool) *tls.Config {
	switch host, _, _ := net.SplitHostPort(addr); {
	case t.certs == nil:
		return nil
	case own || isLoopback(host):
		return t.certs.DialSelf()
	}
	return t.certs.Dial()
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// session is one run of a subcommand that asks all members.
type session struct {
	name, help     string
	stdout, stderr io.Writer
	flags          *flag.FlagSet // the subcommand's own; all others are settings
	timeout        time.Duration

	// open sets the fields below.
	args    []string // without flags, and without the cluster's address
	target  target
	options overview.Options
}

func newSession(name, help string, stdout, stderr io.Writer) *session {
	s := &session{name: name, help: help, stdout: stdout, stderr: stderr, flags: flag.NewFlagSet(name, flag.ContinueOnError)}
	s.flags.DurationVar(&s.timeout, "member-timeout", overview.DefaultTimeout, "")
	return s
}

// open reads the command line, which has a number of arguments before the cluster's optional address. Unless ok is set,
// the program ends with code.
func (s *session) open(src conf.Sources, arguments int) (code int, ok bool) {
	args, settings, err := cutFlags(src.Args, s.flags)
	if err != nil {
		return s.misused("%v", err), false
	}
	src.Args = settings
	cfg, code := load(src, s.help, s.stdout, s.stderr)
	switch {
	case cfg == nil:
		return code, false
	case len(args) < arguments:
		return s.misused("an argument is missing"), false
	case len(args) > arguments+1:
		return s.misused("there are too many arguments"), false
	case s.timeout <= 0:
		return s.misused("--member-timeout must be above 0"), false
	}
	s.target, err = newTarget(cfg)
	if err != nil {
		s.report(err)
		return 2, false
	}
	at := strings.Join(args[arguments:], "")
	addr := s.target.address(at)
	user, password := cfg.Login()
	s.args, s.options = args[:arguments], overview.Options{Addr: addr, User: user, Password: password, Timeout: s.timeout}
	if s.target.certs != nil {
		s.options.TLS = func(to string) *tls.Config { return s.target.tls(to, at == "" && to == addr) }
	}
	return 0, true
}

// misused reports a wrong command line, and returns the exit status for it.
func (s *session) misused(format string, args ...any) int {
	s.report(fmt.Errorf("%s; see rldb %s --help", fmt.Sprintf(format, args...), s.name))
	return 2
}

// report prints an error, with one line for each of several joined ones.
func (s *session) report(err error) {
	for line := range strings.Lines(err.Error()) {
		fmt.Fprintf(s.stderr, "rldb %s: %s\n", s.name, printable(strings.TrimSuffix(line, "\n")))
	}
}

// cutFlags sets the flags of a set. It returns the arguments that come before the first other flag, and the rest.
func cutFlags(all []string, set *flag.FlagSet) (args, rest []string, err error) {
	for i := 0; i < len(all); i++ {
		word, isFlag := strings.CutPrefix(all[i], "--")
		name, value, hasValue := strings.Cut(word, "=")
		f := set.Lookup(name)
		if !isFlag || f == nil {
			if len(rest) == 0 && !strings.HasPrefix(all[i], "-") {
				args = append(args, all[i])
			} else {
				rest = append(rest, all[i])
			}
			continue
		}
		switch _, isSwitch := f.Value.(interface{ IsBoolFlag() bool }); {
		case hasValue:
		case isSwitch:
			value = "true"
		case i+1 == len(all):
			return nil, nil, fmt.Errorf("--%s needs a value", name)
		default:
			i++
			value = all[i]
		}
		if f.Value.Set(value) != nil {
			return nil, nil, fmt.Errorf("--%s cannot be %q", name, value)
		}
	}
	return args, rest, nil
}

// untilSignal returns a context that ends at SIGINT or SIGTERM.
func untilSignal() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
}

// pause waits for a while. It returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
