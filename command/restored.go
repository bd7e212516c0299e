package command

import (
	"maps"
	"slices"
	"time"
)

// This file keeps names of version 0.1.0 working.

// Snapshot holds the figures of a Server at one moment. CONFIG RESETSTAT resets the counts.
//
// Deprecated: Use [Server.Metrics].
type Snapshot struct {
	Version      string // of rldb
	RedisVersion string // as clients see it
	Engine       string
	Uptime       time.Duration
	Commands     []CommandFigures // the commands that were executed or rejected
	Steps        []time.Duration  // the bounds of CommandFigures.Steps
	Errors       map[string]int64 // error replies by code
	Hits, Misses int64            // keys that were found, and not found
	Channels     int              // channels with subscribers
	Patterns     int
	UsedMemory   int64 // the memory that maxmemory limits
	PeakMemory   int64
	MaxMemory    int64 // 0 means no limit
	Process      ProcessFigures
}

// CommandFigures are the figures of one command. Calls includes Failed, but not Rejected.
//
// Deprecated: Use [Server.Metrics].
type CommandFigures struct {
	Name                    string
	Calls, Failed, Rejected int64
	Time                    time.Duration // of all calls together
	Steps                   []int64       // calls that took at most as long as each of Snapshot.Steps
}

// ProcessFigures are the operating system's figures of this process.
//
// Deprecated: Use [Server.Metrics].
type ProcessFigures struct {
	Resident  int64 // bytes of memory; 0 means unknown
	CPUUser   time.Duration
	CPUSystem time.Duration
}

// Snapshot returns the current figures.
//
// Deprecated: Use [Server.Metrics].
func (s *Server) Snapshot() Snapshot {
	m := s.memory()
	x := Snapshot{
		Version:      s.opt.Version,
		RedisVersion: s.Settings().RedisVersion,
		Engine:       s.opt.Engine,
		Uptime:       time.Since(s.started),
		Steps:        slices.Clone(durationSteps),
		UsedMemory:   m.used,
		PeakMemory:   m.peak,
		MaxMemory:    s.Settings().MaxMemory,
		Process:      ProcessFigures{Resident: m.rss},
	}
	x.Channels, x.Patterns = s.hub.counts()
	x.Process.CPUUser, x.Process.CPUSystem = cpuTime()

	s.stats.mu.Lock()
	defer s.stats.mu.Unlock()
	x.Errors, x.Hits, x.Misses = maps.Clone(s.stats.errors), s.stats.hits, s.stats.misses
	s.table.eachRow(func(r *row) {
		f := &s.stats.rows[r.index]
		if f.calls+f.rejected == 0 {
			return
		}
		c := CommandFigures{Name: r.full, Calls: f.calls, Failed: f.failed, Rejected: f.rejected, Time: f.time}
		for _, step := range x.Steps {
			c.Steps = append(c.Steps, f.hist.upTo(step))
		}
		x.Commands = append(x.Commands, c)
	})
	return x
}
