package resp

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// meter measures consecutive windows of time.
type meter struct {
	runners []*runner
	slept   []int64 // for each runner, the time asleep at the end of the last window
	at      int64   // the end of the last window, as returned by sinceStart
	cpu     int64   // CPU time of the process at that moment, ns
	idle    int64   // idle time of the machine at that moment, ns; -1 if not known

	traffic func() int64 // returns the bytes received and sent since the start
	bytes   int64        // its value at that moment
}

func newMeter(runners []*runner, traffic func() int64) *meter {
	m := &meter{runners: runners, slept: make([]int64, len(runners)), idle: -1, traffic: traffic}
	m.window(len(runners))
	return m
}

// window returns the usage since the last call. active is the number of runners that served.
func (m *meter) window(active int) usage {
	now := int64(sinceStart())
	span := float64(max(now-m.at, 1))
	m.at = now
	var u usage
	for i, r := range m.runners {
		slept := r.sleptUntil(now)
		if i < active {
			u.busiest = max(u.busiest, 1-float64(slept-m.slept[i])/span)
		}
		m.slept[i] = slept
	}
	bytes := m.traffic()
	u.work = float64(bytes-m.bytes) / span * float64(time.Second)
	m.bytes = bytes
	cpu := processTime()
	u.cpu = float64(cpu-m.cpu) / span
	m.cpu = cpu
	// Reading the machine's idle time costs a file access, so only a busy node does it.
	if u.busiest < saturated/2 {
		m.idle = -1
		return u
	}
	idle := idleTime()
	if m.idle >= 0 && idle >= 0 {
		u.idle = float64(idle-m.idle) / span
	}
	m.idle = idle
	return u
}

// processTime returns the CPU time that this process has used, in ns.
func processTime() int64 {
	var ru unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &ru) != nil {
		return 0
	}
	return ru.Utime.Nano() + ru.Stime.Nano()
}

// idleTime returns the time, in ns, that the machine's cores were idle or ran processes of low
// priority. It returns -1 if this is not known.
func idleTime() int64 {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return -1
	}
	// In hundredths of a second (proc(5)).
	var user, nice, system, idle, iowait int64
	if _, err := fmt.Sscanf(string(text), "cpu %d %d %d %d %d", &user, &nice, &system, &idle, &iowait); err != nil {
		return -1
	}
	return (nice + idle + iowait) * int64(10*time.Millisecond)
}
