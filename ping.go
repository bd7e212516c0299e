package main

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rldb/rldb/certs"
	"github.com/rldb/rldb/conf"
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

// pingTime is how long a node may take to answer.
const pingTime = 3 * time.Second

// ping is "rldb ping".
func ping(src conf.Sources, stdout, stderr io.Writer) int {
	var check *nodeCheck
	check, src.Args = cutCheck(src.Args)
	yes, socket := "PONG", system.Container()
	if check != nil {
		yes, socket = check.yes, check.socket(socket)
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
func cutCheck(args []string) (check *nodeCheck, rest []string) {
	for i, arg := range args {
		at := slices.IndexFunc(nodeChecks, func(c nodeCheck) bool { return arg == "--"+c.name })
		if at >= 0 {
			return &nodeChecks[at], slices.Delete(slices.Clone(args), i, i+1)
		}
	}
	return nil, args
}

// pingNode checks that the node at an address answers; "" means the node of the configuration. check may be nil.
func pingNode(cfg *conf.Config, at string, check *nodeCheck) error {
	host, port := "127.0.0.1", strconv.Itoa(max(cfg.Port, cfg.TLSPort))
	if cfg.ServesPlain() {
		port = strconv.Itoa(cfg.Port)
	}
	if len(cfg.Bind) > 0 && cfg.Bind[0].Host != "" && !net.ParseIP(cfg.Bind[0].Host).IsUnspecified() {
		host = cfg.Bind[0].Host
	}
	if at != "" {
		host = at
		if h, p, err := net.SplitHostPort(at); err == nil {
			host, port = h, p
		}
	}
	var tc *tls.Config
	if !cfg.ServesPlain() {
		files := tlsFiles(cfg)
		files.Members = false
		set, err := certs.Load(files, os.ReadFile)
		if err != nil {
			return err
		}
		tc = set.Dial()
		if at == "" || isLoopback(host) {
			tc = set.DialSelf()
		}
	}
	addr := net.JoinHostPort(host, port)
	user, password := cfg.Login()
	command := "PING"
	if check != nil {
		command = "INFO cluster"
	}
	reply, err := sendCommand("tcp", addr, user, password, tc, command)
	switch {
	case err != nil:
		return err
	case check != nil && strings.HasPrefix(reply, "# Cluster"):
		return check.result(check.whyIn(reply))
	case check != nil || reply != "+PONG":
		return fmt.Errorf("%s answers %.80q", addr, reply)
	}
	return nil
}

// whyIn returns the reason for a no, or "", from the section Cluster of INFO.
func (c *nodeCheck) whyIn(info string) string {
	fields := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	switch {
	case fields[c.field] == "1":
		return ""
	case fields["cluster_enabled"] == "0":
		return c.why(new(node)) // the answer of any node without a cluster
	}
	return cmp.Or(fields[c.field+"_why"], "its version does not report that")
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// longestReply bounds what sendCommand reads, in bytes.
const longestReply = 1 << 20

// sendCommand sends a command as a client would, after the password if there is one. It returns the
// text of a bulk string, or else the first line of the reply.
func sendCommand(network, addr, user, password string, tc *tls.Config, command string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), pingTime)
	defer cancel()
	dial := new(net.Dialer).DialContext
	if tc != nil {
		dial = (&tls.Dialer{Config: tc}).DialContext
	}
	c, err := dial(ctx, network, addr)
	if err != nil {
		return "", err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(pingTime))
	in := bufio.NewReader(io.LimitReader(c, longestReply))
	send := func(command string) (string, error) {
		if _, err := io.WriteString(c, command); err != nil {
			return "", err
		}
		reply, err := in.ReadString('\n')
		return strings.TrimSpace(reply), err
	}
	if password != "" {
		login := "*2\r\n$4\r\nAUTH\r\n"
		if user != "" {
			login = fmt.Sprintf("*3\r\n$4\r\nAUTH\r\n$%d\r\n%s\r\n", len(user), user)
		}
		reply, err := send(fmt.Sprintf("%s$%d\r\n%s\r\n", login, len(password), password))
		if err != nil || reply != "+OK" {
			return reply, err
		}
	}
	reply, err := send(command + "\r\n")
	if err != nil || !strings.HasPrefix(reply, "$") {
		return reply, err
	}
	size, err := strconv.Atoi(reply[1:])
	if err != nil || size < 0 || size > longestReply {
		return reply, nil
	}
	text := make([]byte, size)
	_, err = io.ReadFull(in, text)
	return string(text), err
}

// answers checks that this node answers at one of its own addresses. Every reply counts, also one that
// asks for a password, or rejects the certificate.
func answers(addr net.Addr, tc *tls.Config) error {
	_, err := sendCommand(addr.Network(), addr.String(), "", "", tc, "PING")
	if op := (*net.OpError)(nil); errors.As(err, &op) && op.Op == "remote error" {
		return nil
	}
	return err
}
