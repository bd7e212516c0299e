package integration

import (
	"fmt"
	"strings"
	"time"
)

// blockingChoices let the first connection wait for elements while the second one works.
func blockingChoices() []choice {
	waits := func(g *gen) []string {
		timeout := pick(g, "0", "0", "0", "100", "1e3", "0x100")
		switch g.IntN(5) {
		case 0:
			return []string{"BLMOVE", g.list(), g.list(), pick(g, "LEFT", "RIGHT"), pick(g, "LEFT", "RIGHT"), timeout}
		case 1:
			return []string{"BRPOPLPUSH", g.list(), g.list(), timeout}
		case 2:
			return append([]string{"BLMPOP", timeout}, g.popMany()...)
		}
		args := []string{pick(g, "BLPOP", "BRPOP")}
		for range 1 + g.IntN(3) {
			args = append(args, g.list())
		}
		return append(args, timeout)
	}
	works := func(g *gen) (u unit) {
		some := append(listChoices(), choice{20, func(g *gen) unit { return one("RPUSH", g.list(), g.element()) }})
		for range 1 + g.IntN(4) {
			u = append(u, choose(g, some)...)
		}
		if g.oneIn(4) {
			u = append(append(unit{cmd("MULTI")}, u...), cmd("EXEC"))
		}
		return u
	}
	return append([]choice{
		{10, func(g *gen) unit { return whileBlocked(waits(g), works(g), pick(g, "TIMEOUT", "ERROR")) }},
		{2, func(g *gen) unit { return one("DEL", "l0", "l1", "l2", "l3", "l4") }},
		{1, func(g *gen) unit { return unit{cmd("MULTI"), cmd(waits(g)...), cmd("EXEC")} }},
		{2, func(g *gen) unit {
			odd := pick(g, "-1", "-0.1", "x", "", "inf", "-inf", "nan", "1e30", "-1e30", " 1")
			return one("BLPOP", "l0", odd)
		}},
	}, listChoices()...)
}

// whileBlocked sends a command that may block the first connection, and lets the second one execute others. If the
// first one still waits then, CLIENT UNBLOCK ends that.
func whileBlocked(command []string, others unit, how string) unit {
	name := []string{fmt.Sprintf("%q, meanwhile %v, then unblock", command, others), how}
	return unit{{args: name, blocks: command, check: func(ref, sub client) string {
		want, err := ref.whileBlocked(command, others, how, false)
		if err != nil {
			return "redis-server: " + err.Error()
		}
		answered := string(want[len(others)].raw) == ":0\r\n" // CLIENT UNBLOCK has found no blocked client
		got, err := sub.whileBlocked(command, others, how, answered)
		if err != nil {
			return "rldb: " + err.Error()
		}
		for i := range want {
			if why := sameBytes(want[i], got[i]); why != "" {
				return fmt.Sprintf("reply %d is %.300q with Redis and %.300q with rldb", i, want[i].raw, got[i].raw)
			}
		}
		return ""
	}}}
}

// whileBlocked plays one side of the function above. answered says that the other commands end the wait.
func (cl client) whileBlocked(command []string, others unit, how string, answered bool) (replies []frame, err error) {
	id, err := cl[0].do("CLIENT", "ID")
	if err != nil {
		return nil, err
	}
	if err := cl[0].send(appendCommand(nil, command...)); err != nil {
		return nil, err
	}
	if err := cl.untilSettled(id.str()); err != nil {
		return nil, err
	}
	for i, s := range append(others, cmd("CLIENT", "UNBLOCK", id.str(), how)) {
		if i == len(others) && answered {
			cl.untilAnsweredInCluster()
		}
		f, err := cl[1].do(s.args...)
		if err != nil {
			return nil, err
		}
		replies = append(replies, f)
	}
	f, err := cl[0].read()
	return append(replies, f), err
}

// untilAnsweredInCluster waits for the first connection's reply. A member may serve a blocked client only after it has
// answered the write, if that client is still asking the leader. A standalone node gets no such time.
func (cl client) untilAnsweredInCluster() {
	info, err := cl[1].do("INFO", "cluster")
	if err == nil && strings.Contains(info.str(), "cluster_enabled:1") {
		cl[0].SetReadDeadline(time.Now().Add(cl[1].timeout))
		_, _ = cl[0].r.Peek(1) // the comparison reports a missing reply
	}
}

// untilSettled waits until the first connection is blocked, or has a reply.
func (cl client) untilSettled(id string) error {
	for end := time.Now().Add(cl[1].timeout); time.Now().Before(end); {
		f, err := cl[1].do("CLIENT", "LIST", "ID", id)
		if err != nil || strings.Contains(f.str(), " flags=b ") {
			return err
		}
		cl[0].SetReadDeadline(time.Now().Add(time.Millisecond))
		if _, err := cl[0].r.Peek(1); err == nil {
			return nil
		}
	}
	return fmt.Errorf("client %s does not block", id)
}
