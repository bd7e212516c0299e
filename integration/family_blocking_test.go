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
		return u
	}
	return append([]choice{
		{10, func(g *gen) unit { return g.blocked(waits(g), works(g)) }},
		{2, func(g *gen) unit { return one("DEL", "l0", "l1", "l2", "l3", "l4") }},
		{1, func(g *gen) unit { return unit{cmd("MULTI"), cmd(waits(g)...), cmd("EXEC")} }},
		{2, func(g *gen) unit {
			odd := pick(g, "-1", "-0.1", "x", "", "inf", "-inf", "nan", "1e30", "-1e30", " 1")
			return one("BLPOP", "l0", odd)
		}},
	}, listChoices()...)
}

// blocked is whileBlocked, sometimes with the other commands in a transaction. In a cluster, a client whose keys get elements
// in several slots at once may be served from any of them. So there it gets only one command if it waits for several keys.
func (g *gen) blocked(command []string, others unit) unit {
	if g.oneIn(4) && (!g.cluster || len(others) == 1 || waitsForOneKey(command)) {
		others = append(append(unit{cmd("MULTI")}, others...), cmd("EXEC"))
	}
	return whileBlocked(command, others, pick(g, "TIMEOUT", "ERROR"))
}

// waitsForOneKey reports whether a blocking command waits for only one key.
func waitsForOneKey(command []string) bool {
	switch command[0] {
	case "BLPOP", "BRPOP":
		return len(command) == 3
	case "BLMPOP":
		return len(command) > 2 && command[2] == "1"
	case "XREAD", "XREADGROUP":
		return command[len(command)-3] == "STREAMS"
	}
	return command[0] == "BLMOVE" || command[0] == "BRPOPLPUSH"
}

// whileBlocked sends a command that may block the first connection, and lets the second one execute others. If the
// first one still waits then, CLIENT UNBLOCK ends that.
func whileBlocked(command []string, others unit, how string) unit {
	name := []string{fmt.Sprintf("%q, meanwhile %v, then unblock", command, others), how}
	return unit{{args: name, blocks: command, check: func(ref, sub client) string {
		served := -1 // the index of the command that ends the wait at redis-server
		want, err := ref.whileBlocked(command, others, how, func(i int, w waiter) {
			if served < 0 && !w.blocked() {
				served = i
			}
		})
		if err != nil {
			return "redis-server: " + err.Error()
		}
		got, err := sub.whileBlocked(command, others, how, func(i int, w waiter) {
			if i == served {
				w.untilAnsweredInCluster()
			}
		})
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

// whileBlocked plays one side of the function above. It calls after with the index of each of the other commands.
func (cl client) whileBlocked(command []string, others unit, how string, after func(int, waiter)) (replies []frame, err error) {
	id, err := cl[0].do("CLIENT", "ID")
	if err != nil {
		return nil, err
	}
	control, err := dial(cl[0].RemoteAddr().String())
	if err != nil {
		return nil, err
	}
	defer control.reset()
	w := waiter{cl[0], id.str(), control}
	if err := w.send(appendCommand(nil, command...)); err != nil {
		return nil, err
	}
	if err := w.untilSettled(); err != nil {
		return nil, err
	}
	for i, s := range others {
		f, err := cl[1].do(s.args...)
		if err != nil {
			return nil, err
		}
		replies = append(replies, f)
		after(i, w)
	}
	unblocked, err := control.do("CLIENT", "UNBLOCK", w.id, how)
	if err != nil {
		return nil, err
	}
	f, err := w.read()
	return append(replies, unblocked, f), err
}

// waiter is a connection whose command may block.
type waiter struct {
	*conn
	id      string
	control *conn // another connection to its node
}

func (w waiter) blocked() bool {
	f, _ := w.control.do("CLIENT", "LIST", "ID", w.id) // CLIENT UNBLOCK reports a broken connection
	return strings.Contains(f.str(), " flags=b ")
}

// answered reports whether the reply comes within some time.
func (w waiter) answered(limit time.Duration) bool {
	w.SetReadDeadline(time.Now().Add(limit))
	_, err := w.r.Peek(1)
	return err == nil
}

// untilAnsweredInCluster waits for the reply. A member may serve a blocked client after the write has been answered. A
// standalone node gets no such time.
func (w waiter) untilAnsweredInCluster() {
	info, err := w.control.do("INFO", "cluster")
	if err == nil && strings.Contains(info.str(), "cluster_enabled:1") {
		w.answered(w.timeout) // the comparison reports a missing reply
	}
}

// untilSettled waits until the connection is blocked, or has a reply.
func (w waiter) untilSettled() error {
	for end := time.Now().Add(w.timeout); time.Now().Before(end); {
		if w.blocked() || w.answered(time.Millisecond) {
			return nil
		}
	}
	return fmt.Errorf("client %s does not block", w.id)
}
