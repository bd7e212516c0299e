package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/rldb/rldb/internal/overview"
	"github.com/rldb/rldb/internal/progress"
)

// unknown stands for a figure that a member does not report, and none for one that does not apply.
const (
	unknown = "?"
	none    = "-"
)

// statusText returns the output of "rldb status".
func statusText(c *overview.Cluster) string {
	rows := [][]string{strings.Split("ADDRESS,ID,ZONE,VERSION,HEALTH,READY,SAFE TO STOP,KEYS,MEMORY,DISK,OPS/S,LATENCY,LAG", ",")}
	for i := range c.Members {
		rows = append(rows, memberRow(c, &c.Members[i]))
	}
	text := printable(headline(c)) + "\n\n" + table(rows)
	if c.Change != nil {
		text += "\nChange: " + printable(changeText(c.Change)) + "\n"
	}
	if len(c.Problems) > 0 {
		text += "\n"
	}
	for _, problem := range c.Problems {
		text += "! " + printable(problem) + "\n"
	}
	return text
}

func headline(c *overview.Cluster) string {
	keys := ""
	if c.Keys != nil {
		keys = ", " + counted(*c.Keys, "key")
	}
	if c.Standalone {
		return fmt.Sprintf("The standalone node is %s%s", c.Verdict, keys)
	}
	up := 0
	for _, m := range c.Members {
		if m.Health == overview.Up {
			up++
		}
	}
	return fmt.Sprintf("Cluster %s is %s: %d of %s up%s, N=%d R=%d W=%d",
		c.Name, c.Verdict, up, counted(len(c.Members), "member"), keys, c.N, c.R, c.W)
}

func memberRow(c *overview.Cluster, m *overview.Member) []string {
	id, zone, health := shortID(m.ID), cmp.Or(m.Zone, none), string(m.Health)
	switch {
	case c.Standalone:
		id = none
	case m.Role == "":
		zone = unknown
	case m.Role != "active":
		health += ", " + m.Role
	}
	disk, rate, latency := figure(m.Disk, byteSize), unknown, unknown
	if m.Engine == "memory" {
		disk = none
	}
	if m.Rates != nil {
		rate, latency = fmt.Sprintf("%.0f", m.Rates.Commands), none
		if m.Rates.Latency != nil {
			latency = micros(*m.Rates.Latency)
		}
	}
	lag := figure(m.Lag, lagText)
	if c.Standalone {
		lag = none
	}
	return []string{
		m.Address, id, zone, cmp.Or(m.Version, unknown), health, figure(m.Ready, yesNo), figure(m.SafeToStop, yesNo),
		figure(m.Keys, func(n int64) string { return fmt.Sprint(n) }), figure(m.Memory, byteSize), disk, rate, latency, lag,
	}
}

// figure formats a value that may be unknown.
func figure[T any](value *T, format func(T) string) string {
	if value == nil {
		return unknown
	}
	return format(*value)
}

func yesNo(s overview.Signal) string {
	if s.Yes {
		return "yes"
	}
	return "no"
}

func lagText(l overview.Lag) string {
	switch {
	case l.CatchingUp:
		return "catching up"
	case l.Hints > 0:
		return counted(l.Hints, "hint")
	}
	return "none"
}

// shortID returns the beginning of an ID, as the log shows it.
func shortID(id string) string { return id[:min(len(id), 8)] }

func changeText(c *overview.Change) string {
	switch {
	case c.State == "settling":
		return "the data has moved; waiting until all members use the new ring"
	case c.SlotsOf == 0:
		return "waiting until the remaining members have all data"
	}
	text := fmt.Sprintf("%s %d of %d slots, %s in %v", progress.Gauge(int64(c.Slots), int64(c.SlotsOf), 30),
		c.Slots, c.SlotsOf, byteSize(c.Bytes), seconds(c.Seconds))
	if c.SecondsLeft > 0 {
		text += fmt.Sprintf(", about %v left", seconds(c.SecondsLeft))
	}
	return text
}
