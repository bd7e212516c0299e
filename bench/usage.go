package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// tick is the unit of CPU times in /proc. USER_HZ is 100 on every Linux.
const tick = 10 * time.Millisecond

// cpuTimes is the time that all cores were busy or stolen since the machine started.
type cpuTimes struct{ busy, steal time.Duration }

// parseStat parses the first line of /proc/stat. busy does not include interrupts, because some
// kernels also count them for the interrupted process.
func parseStat(text string) (cpuTimes, error) {
	var user, nice, system, idle, iowait, irq, softirq, steal time.Duration
	_, err := fmt.Sscanf(text, "cpu %d %d %d %d %d %d %d %d",
		&user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal)
	if err != nil {
		return cpuTimes{}, fmt.Errorf("/proc/stat begins with %.100q: %w", text, err)
	}
	return cpuTimes{busy: (user + nice + system) * tick, steal: steal * tick}, nil
}

// process is the part of /proc/PID/stat that matters here.
type process struct {
	name     string
	parent   int
	own      time.Duration // CPU time
	children time.Duration // CPU time of children that it has waited for
}

// parsePidStat parses /proc/PID/stat. The name, in parentheses, may contain any character.
func parsePidStat(text string) (process, error) {
	open, shut := strings.IndexByte(text, '('), strings.LastIndexByte(text, ')')
	if open < 0 || shut < open {
		return process{}, fmt.Errorf("/proc/PID/stat is %q", text)
	}
	p := process{name: text[open+1 : shut]}
	var x string // a field that does not matter
	var user, system, childrenUser, childrenSystem time.Duration
	_, err := fmt.Sscan(text[shut+1:], &x, &p.parent, &x, &x, &x, &x, &x, &x, &x, &x, &x,
		&user, &system, &childrenUser, &childrenSystem)
	p.own, p.children = (user+system)*tick, (childrenUser+childrenSystem)*tick
	return p, err
}

// kthreadd is the parent of the kernel's threads. They work for all processes, for example on the
// traffic of the loopback interface.
const kthreadd = 2

// processes returns all processes except those of the kernel, and the CPU time of the visible
// kernel threads.
func processes() (all map[int]process, kernel time.Duration, err error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, 0, err
	}
	all = map[int]process{}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == kthreadd {
			continue
		}
		text, err := os.ReadFile("/proc/" + e.Name() + "/stat")
		if err != nil {
			continue // it has ended meanwhile
		}
		p, err := parsePidStat(string(text))
		switch {
		case err != nil:
		case p.parent == kthreadd:
			kernel += p.own
		default:
			all[pid] = p
		}
	}
	return all, kernel, nil
}

// field returns the value of the line "name: value" in a file of /proc, or "" if it is missing.
func field(text, name string) string {
	for line := range strings.Lines(text) {
		if its, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(its) == name {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// kilobytes returns the value of the line "name:  123 kB" in bytes, or 0 if it is missing.
func kilobytes(text, name string) int64 {
	n, _ := strconv.ParseInt(strings.TrimSuffix(field(text, name), " kB"), 10, 64)
	return n << 10
}

// moment is the CPU time used so far, by user.
type moment struct {
	at             time.Time
	all            cpuTimes
	server, client time.Duration
	kernel         time.Duration // kernel threads, which for example write the servers' data to the disk
	others         map[int]process
}

// take removes a server and its children from the processes, and returns their CPU time. One such
// child is the process that rewrites redis-server's file. It returns false if the server does not
// exist.
func take(all map[int]process, server int) (used time.Duration, ok bool) {
	srv, ok := all[server]
	used = srv.own + srv.children
	delete(all, server)
	for pid, p := range all {
		if p.parent == server {
			used += p.own + p.children
			delete(all, pid)
		}
	}
	return used, ok
}

// now returns the current moment. The client is this process and the children that it has waited
// for.
func now(servers ...int) (moment, error) {
	all, err := parseStat(readAll("/proc/stat"))
	if err != nil {
		return moment{}, err
	}
	m := moment{at: time.Now(), all: all}
	m.others, m.kernel, err = processes()
	if err != nil {
		return moment{}, err
	}
	for _, server := range servers {
		if p, ok := m.others[server]; ok {
			p.own = cmp.Or(exactTime(server), p.own)
			m.others[server] = p
		}
		used, ok := take(m.others, server)
		if !ok {
			return moment{}, errors.New("the server is gone")
		}
		m.server += used
	}
	m.client, _ = take(m.others, os.Getpid())
	return m, nil
}

// usage is the CPU time that was used between two moments, by user.
type usage struct {
	wall, server, client time.Duration
	others, steal        time.Duration
	most                 string // the busiest of the other processes
}

// since returns the usage between two moments. For other processes it is the larger of two values,
// because each can miss something. The sum over all visible processes misses the processes outside
// of a container. The remainder of the machine's busy time misses what is counted as interrupts.
// The kernel's own threads count for neither.
func (m moment) since(before moment) usage {
	u := usage{
		wall: m.at.Sub(before.at), server: m.server - before.server, client: m.client - before.client,
		steal: m.all.steal - before.all.steal,
	}
	sum, most := usedBy(before.others, m.others)
	u.others = max(0, sum, m.all.busy-before.all.busy-u.server-u.client-(m.kernel-before.kernel))
	u.most = most
	return u
}

// usedBy adds up the CPU time of processes. A process that ended between the moments is included in
// the children's time of its parent.
func usedBy(before, after map[int]process) (sum time.Duration, most string) {
	for _, p := range before {
		sum -= p.own + p.children
	}
	var top time.Duration
	for pid, p := range after {
		sum += p.own + p.children
		if used := p.own - before[pid].own; used > top {
			top, most = used, p.name
		}
	}
	return sum, most
}

// limits is how much CPU others may use before a run counts as disturbed, in cores.
type limits struct{ others, steal float64 }

// disturbed returns the reason why a run does not count, or "". It ignores two ticks, because the
// kernel counts in ticks.
func (u usage) disturbed(l limits) string {
	allowed := func(cores float64) time.Duration {
		return time.Duration(cores*float64(u.wall)) + 2*tick
	}
	switch {
	case u.steal > allowed(l.steal):
		return fmt.Sprintf("%.2f cores were stolen", cores(u.steal, u.wall))
	case u.others > allowed(l.others):
		return fmt.Sprintf("other processes used %.2f cores, most of all %q", cores(u.others, u.wall), u.most)
	}
	return ""
}

func cores(used, wall time.Duration) float64 {
	if wall <= 0 {
		return 0
	}
	return used.Seconds() / wall.Seconds()
}

// each returns the CPU time of each operation, in microseconds.
func each(used time.Duration, ops float64) float64 {
	if ops <= 0 {
		return 0
	}
	return used.Seconds() * 1e6 / ops
}
