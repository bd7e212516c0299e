package cli

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/probe"
	"github.com/rldb/rldb/system"
)

const pingHelp = `Usage: rldb ping [--ready | --safe-to-stop] [HOST[:PORT]] [--config FILE] [--KEY VALUE]...

Asks a node whether it answers: by default the one that this configuration is of.
In a container "rldb ping" alone asks the node that runs there, whatever its
flags are. Prints PONG. Exit status: 0 if it answers, 1 if it does not, 2 if the
configuration cannot be.

  --ready          asks whether the node serves its slots
  --safe-to-stop   asks whether every slot keeps its majority and its data
                   without the node

With these the exit status is 0 only for a yes. A no comes with its reason.
`

// ping is "rldb ping".
func ping(src conf.Sources, stdout, stderr io.Writer) int {
	var check *probe.Check
	check, src.Args = cutCheck(src.Args)
	yes, socket := "PONG", system.Container()
	if check != nil {
		yes, socket = check.Yes, check.Socket(socket)
	}
	report := func(err error) int {
		if err != nil {
			fmt.Fprintln(stderr, "rldb ping:", err)
			return 1
		}
		fmt.Fprintln(stdout, yes)
		return 0
	}
	at := ""
	if len(src.Args) == 0 {
		// Before load, because the configuration may be invalid without the flags of the node.
		found, err := system.AskHealth(socket)
		if found {
			return report(err)
		}
	} else if !strings.HasPrefix(src.Args[0], "-") {
		at, src.Args = src.Args[0], src.Args[1:]
	}
	cfg, code := load(src, pingHelp, stdout, stderr)
	if cfg == nil {
		return code
	}
	return report(pingNode(cfg, at, check))
}

// cutCheck removes the first flag that names a check from the arguments. The check is nil if there is none.
func cutCheck(args []string) (check *probe.Check, rest []string) {
	for i, arg := range args {
		for _, c := range []probe.Check{probe.Ready, probe.SafeToStop} {
			if arg == "--"+c.Name {
				return &c, slices.Delete(slices.Clone(args), i, i+1)
			}
		}
	}
	return nil, args
}

// pingNode checks that the node at an address answers; "" means the node of the configuration. check may be nil.
func pingNode(cfg *conf.Config, at string, check *probe.Check) error {
	command := "PING"
	if check != nil {
		command = "INFO cluster"
	}
	addr, reply, err := ask(cfg, at, command)
	switch {
	case err != nil:
		return err
	case check != nil && strings.HasPrefix(reply, "# Cluster"):
		return check.FromInfo(reply)
	case check != nil || reply != "+PONG":
		return fmt.Errorf("%s answers %.80q", addr, reply)
	}
	return nil
}

// ownHost returns a host at which this machine reaches the node of a configuration.
func ownHost(cfg *conf.Config) string {
	if len(cfg.Bind) > 0 && cfg.Bind[0].Host != "" && !net.ParseIP(cfg.Bind[0].Host).IsUnspecified() {
		return cfg.Bind[0].Host
	}
	return "127.0.0.1"
}

// ask sends a command to the node at an address; "" means the node of the configuration.
func ask(cfg *conf.Config, at, command string) (addr, reply string, err error) {
	t, err := newTarget(cfg)
	if err != nil {
		return "", "", err
	}
	addr = t.address(at)
	user, password := cfg.Login()
	reply, err = probe.Send("tcp", addr, user, password, t.tls(addr, at == ""), command)
	return addr, reply, err
}
