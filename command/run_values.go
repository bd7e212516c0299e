package command

import (
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/replication/coordinator"
)

// This file connects the commands on values, which package datatype implements, with the table and the server.

// rowsOfValues returns the rows of the table for commands on values.
func rowsOfValues(specs []datatype.Row) []row {
	var rows []row
	for i := range specs {
		s := &specs[i]
		if s.Name == "help" {
			rows = append(rows, helpRow(s.Since, ""))
			continue
		}
		rows = append(rows, row{
			name: s.Name, arity: s.Arity, flags: s.Flags,
			first: s.First, last: s.Last, step: s.Step, keys: s.Keys, access: s.Access, member: s.Member,
			reads: s.Reads, overwrites: s.Overwrites, grows: s.Grows,
			spec: s, run: valueHandler(s), sub: rowsOfValues(s.Sub),
			group: s.Group, since: s.Since, complexity: s.Complexity, summary: s.Summary, syntax: s.Syntax, cats: s.Categories,
		})
	}
	return rows
}

// valueHandler returns the handler of a command on values. It gives the command what only the client and the server
// know, and blocks the client if the command asks for that. The keys are still locked then.
func valueHandler(s *datatype.Row) handler {
	if s.Run == nil {
		return nil
	}
	return func(c *call) {
		c.Row = s
		if s.Patterns {
			c.ReadsAll = c.readsAll()
		}
		s.Run(&c.Call)
		if f := c.Wait; f != nil {
			c.Wait = nil
			c.beginWait(*f)
		}
	}
}

// initEnv tells the commands on values what does not change about the node.
func (s *Server) initEnv() {
	s.env.InCluster = s.coordinator != nil
	s.env.Awaited = &s.waits.awaited
	s.env.ClockAhead = s.store.Ahead
	s.env.KeepsUse = s.store.KeepsUse
}

// forValues returns the settings that commands on values use.
func (s *Settings) forValues() *datatype.Settings {
	return &datatype.Settings{
		MaxBulk: s.MaxBulk, BlockEntries: s.BlockEntries, BlockBytes: s.BlockBytes,
		Small: datatype.Small(s.Small), Eviction: s.Eviction, Events: s.Events, AnySlots: s.ForwardAll,
	}
}

// maxChange returns Env.MaxChange for a view.
func (s *Server) maxChange(view *Topology) int64 {
	if s.coordinator != nil && s.quorums.N > 1 && len(view.Members) > 1 {
		return coordinator.MaxBytes
	}
	return 0
}
