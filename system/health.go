package system

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

// A container's health check runs "rldb ping" without knowing the flags of the node. So a node
// in a container also listens on an abstract unix socket, which needs no file, port or
// password, and answers there whether it serves clients. The name of the socket contains the
// container's process namespace, because containers may share a network.

// healthPrefix begins the name of the socket. The namespace and the process ID follow.
const healthPrefix = "@rldb-health/"

// hostNamespace is the process namespace of a system outside of containers.
const hostNamespace = "pid:[4026531836]"

// Container returns the process namespace of the container that this process runs in, or "" if
// it runs in none, or on a system without them.
func Container() string {
	name, err := os.Readlink("/proc/self/ns/pid")
	if err != nil || name == hostNamespace {
		return ""
	}
	return name
}

const (
	healthy       = "ready\n"
	healthTime    = 3 * time.Second // for one question
	longestAnswer = 1 << 10         // bytes
)

// ServeHealth answers the health checks of a container with the result of check. Its goroutine
// ends when the listener is closed. The node lets it run until the process ends, so that it
// also answers while the node stops. Without a container, or if the socket cannot be opened,
// the result is nil.
func ServeHealth(container string, check func() error, log *slog.Logger) net.Listener {
	if container == "" {
		return nil
	}
	ln, err := net.Listen("unix", healthPrefix+container+"/"+strconv.Itoa(os.Getpid()))
	if err != nil {
		log.Warn("rldb ping needs arguments in this container", "err", err)
		return nil
	}
	go serveHealth(ln, check)
	return ln
}

func serveHealth(ln net.Listener, check func() error) {
	for {
		c, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(100 * time.Millisecond) // perhaps too many files are open
			continue
		}
		answer := healthy
		if err := check(); err != nil {
			answer = fmt.Sprintf("%.900s\n", err.Error())
		}
		c.SetDeadline(time.Now().Add(time.Second))
		_, _ = io.WriteString(c, answer)
		c.Close()
	}
}

// AskHealth asks the node of a container whether it serves clients. found is false if there is
// no node, or more than one: then the configuration must say which one is meant.
func AskHealth(container string) (found bool, err error) {
	if container == "" {
		return false, nil
	}
	text, err := os.ReadFile("/proc/net/unix")
	names := healthSockets(text, container)
	if err != nil || len(names) != 1 {
		return false, nil
	}
	answer, err := askSocket(names[0])
	switch {
	case err != nil:
		return true, fmt.Errorf("the node in this container does not answer: %w", err)
	case answer != healthy:
		return true, errors.New(strings.TrimSpace(answer))
	}
	return true, nil
}

// healthSockets returns the names of the sockets on which a container's nodes listen. text is
// the content of /proc/net/unix.
func healthSockets(text []byte, container string) []string {
	var names []string
	for line := range bytes.Lines(text) {
		// The fields are Num RefCount Protocol Flags Type St Inode Path. Connections have the path
		// of their socket too, but only the socket that listens has this flag.
		fields := strings.Fields(string(line))
		if len(fields) == 8 && fields[3] == "00010000" && strings.HasPrefix(fields[7], healthPrefix+container+"/") {
			names = append(names, fields[7])
		}
	}
	return names
}

// askSocket returns the line with which a node answers.
func askSocket(name string) (string, error) {
	end := time.Now().Add(healthTime)
	c, err := net.DialTimeout("unix", name, healthTime)
	if err != nil {
		return "", err
	}
	defer c.Close()
	c.SetDeadline(end)
	return bufio.NewReader(io.LimitReader(c, longestAnswer)).ReadString('\n')
}
