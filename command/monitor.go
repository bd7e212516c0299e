package command

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/resp"
)

func monitorRows() []row {
	return []row{
		{name: "monitor", arity: 1, flags: admin | noscript | loading | stale | anywhere, run: cmdMonitor,
			group: "server", since: "1.0.0", summary: "Shows every command that the server executes from now on."},
	}
}

// monitors are the clients that have sent MONITOR.
type monitors struct {
	n   atomic.Int32 // len(all)
	mu  sync.RWMutex // guards the fields below
	all map[*client]struct{}
}

// any reports whether there are monitors.
func (m *monitors) any() bool { return m.n.Load() > 0 }

func (m *monitors) add(cl *client) {
	cl.monitor = true
	cl.mark(markMonitor, true)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.all == nil {
		m.all = map[*client]struct{}{}
	}
	m.all[cl] = struct{}{}
	m.n.Store(int32(len(m.all)))
}

func (m *monitors) remove(cl *client) {
	if !cl.monitor {
		return
	}
	cl.monitor = false
	cl.mark(markMonitor, false)
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.all, cl)
	m.n.Store(int32(len(m.all)))
}

// feed sends an executed command to the monitors. Session.Push bounds what a monitor has not read
// yet, as for messages.
func (m *monitors) feed(c *call) {
	if c.row.any(skipMonitor | admin) {
		return
	}
	from := c.s.Remote()
	if c.s.Unix() {
		from = "unix:" + strings.TrimSuffix(c.s.Local(), ":0")
	}
	now := time.Now()
	if c.called != nil {
		now = c.Wall // before the commands that the script has called
	}
	m.push(c.s, [][]byte{monitorLine(now, uint8(c.cl.selected.Load()), from, c.withoutSecrets())})
}

// push sends lines about the commands of a client to the monitors.
func (m *monitors) push(of *resp.Session, lines [][]byte) {
	if len(lines) == 0 {
		return
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	for cl := range m.all {
		for _, line := range lines {
			cl.s.Push(line, of)
		}
	}
}

// maxMonitorLine bounds a line. By default, a monitor with that much unread data is closed anyway.
// A word may take four times its length.
const maxMonitorLine = 32 << 20

// monitorLine formats a command for MONITOR: the time, the client, and the words as C strings.
func monitorLine(now time.Time, database uint8, from string, words [][]byte) []byte {
	line := fmt.Appendf(make([]byte, 0, 128), "+%d.%06d [%d %s]", now.Unix(), now.Nanosecond()/1000, database, from)
	for _, word := range words {
		line = append(line, ' ')
		if len(line)+len(word) > maxMonitorLine {
			return append(line, "...\r\n"...)
		}
		line = appendQuoted(line, word)
	}
	return append(line, "\r\n"...)
}

// appendQuoted appends a word in quotes. It escapes everything except printable ASCII.
func appendQuoted(to, word []byte) []byte {
	const hex = "0123456789abcdef"
	to = append(to, '"')
	for _, ch := range word {
		switch ch {
		case '\\', '"':
			to = append(to, '\\', ch)
		case '\n':
			to = append(to, `\n`...)
		case '\r':
			to = append(to, `\r`...)
		case '\t':
			to = append(to, `\t`...)
		case '\a':
			to = append(to, `\a`...)
		case '\b':
			to = append(to, `\b`...)
		default:
			if ch >= ' ' && ch <= '~' {
				to = append(to, ch)
			} else {
				to = append(to, '\\', 'x', hex[ch>>4], hex[ch&15])
			}
		}
	}
	return append(to, '"')
}

// cmdMonitor also replies to a client that is a monitor already. Redis does not, and the client
// waits for the reply.
func cmdMonitor(c *call) {
	if c.InExec {
		c.Fail("ERR MONITOR isn't allowed for DENY BLOCKING client")
		return
	}
	if !c.cl.monitor {
		c.srv.monitors.add(c.cl)
		c.s.SetPubSub(true)
	}
	c.W.OK()
}
