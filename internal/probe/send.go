package probe

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"
)

// timeout is how long a node may take to answer.
const timeout = 3 * time.Second

// longestReply bounds what Send reads, in bytes.
const longestReply = 1 << 20

// Send sends a command as a client would, after the password if there is one. It returns the
// text of a bulk string, or else the first line of the reply.
func Send(network, addr, user, password string, tc *tls.Config, command string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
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
	c.SetDeadline(time.Now().Add(timeout))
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
