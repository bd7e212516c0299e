package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/rldb/rldb/certs"
	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/system"
)

const pingHelp = `Usage: rldb ping [HOST[:PORT]] [--config FILE] [--KEY VALUE]...

Asks a node whether it answers: by default the one that this configuration is of.
In a container "rldb ping" alone asks the node that runs there, whatever its
flags are. Prints PONG. Exit status: 0 if it answers, 1 if it does not, 2 if the
configuration cannot be.
`

// pingTime is how long a node may take to answer.
const pingTime = 3 * time.Second

// ping is "rldb ping".
func ping(src conf.Sources, stdout, stderr io.Writer) int {
	at := ""
	if len(src.Args) == 0 {
		// Before load, because the configuration may be invalid without the flags of the node.
		if found, err := system.AskHealth(system.Container()); found {
			return pong(err, stdout, stderr)
		}
	} else if !strings.HasPrefix(src.Args[0], "-") {
		at, src.Args = src.Args[0], src.Args[1:]
	}
	cfg, code := load(src, pingHelp, stdout, stderr)
	if cfg == nil {
		return code
	}
	return pong(pingNode(cfg, at), stdout, stderr)
}

// pong prints the result of a ping.
func pong(err error, stdout, stderr io.Writer) int {
	if err != nil {
		fmt.Fprintln(stderr, "rldb ping:", err)
		return 1
	}
	fmt.Fprintln(stdout, "PONG")
	return 0
}

// pingNode checks that the node at an address answers; "" means the node of the configuration.
func pingNode(cfg *conf.Config, at string) error {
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
		if tc = set.Dial(); at == "" || isLoopback(host) {
			tc = set.DialSelf()
		}
	}
	addr := net.JoinHostPort(host, port)
	user, password := cfg.Login()
	reply, err := sendPing("tcp", addr, user, password, tc)
	if err == nil && reply != "+PONG" {
		err = fmt.Errorf("%s answers %.80q", addr, reply)
	}
	return err
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// sendPing sends PING as a client would, after the password if there is one, and returns the first
// line of the reply.
func sendPing(network, addr, user, password string, tc *tls.Config) (string, error) {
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
	in := bufio.NewReader(io.LimitReader(c, 1<<10))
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
	return send("PING\r\n")
}

// answers checks that this node answers at one of its own addresses. Every reply counts, also one that
// asks for a password, or rejects the certificate.
func answers(addr net.Addr, tc *tls.Config) error {
	_, err := sendPing(addr.Network(), addr.String(), "", "", tc)
	if op := (*net.OpError)(nil); errors.As(err, &op) && op.Op == "remote error" {
		return nil
	}
	return err
}
