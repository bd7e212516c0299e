package overview

import "fmt"

// judge sets the verdict and its reasons.
func (c *Cluster) judge() {
	c.Problems = []string{}
	if c.SlotsFailing > 0 {
		c.Problems = append(c.Problems, fmt.Sprintf("commands fail on %d slots", c.SlotsFailing))
	}
	if c.Change != nil {
		c.Problems = append(c.Problems, "the members are changing")
	}
	if c.ID != "" && len(c.Members) < c.N {
		c.Problems = append(c.Problems, fmt.Sprintf("there are too few members for %d copies of each key", c.N))
	}
	for i := range c.Members {
		for _, problem := range c.problemsOf(&c.Members[i]) {
			c.Problems = append(c.Problems, c.Members[i].Address+" "+problem)
		}
	}
	switch {
	case c.SlotsFailing > 0:
		c.Verdict = Failing
	case len(c.Problems) > 0:
		c.Verdict = Degraded
	default:
		c.Verdict = Healthy
	}
}

// problemsOf returns what is wrong with a member, as sentences without their subject.
func (c *Cluster) problemsOf(m *Member) (all []string) {
	if m.Error != "" {
		return []string{fmt.Sprintf("is %s: %s", m.Health, m.Error)}
	}
	note := func(wrong bool, format string, args ...any) {
		if wrong {
			all = append(all, fmt.Sprintf(format, args...))
		}
	}
	f := fields(m.Info)
	note(m.Health != Up, "is %s: other members get no answer from it", m.Health)
	note(m.Role != "" && m.Role != "active", "is %s", m.Role)
	if m.Ready == nil {
		note(true, "does not report whether it is ready: its version is %s", m.Version)
	} else {
		note(!m.Ready.Yes, "is not ready: %s", m.Ready.Why)
	}
	if m.Lag != nil {
		note(m.Lag.CatchingUp && m.Ready == nil, "is catching up: %s", m.Lag.Why)
		note(m.Lag.Hints > 0, "keeps %d records for other members", m.Lag.Hints)
	}
	note(f["rldb_unwritable"] == "1" || f["aof_last_write_status"] == "err", "cannot write to its disk")
	note(f.count("rldb_engine_bitcask_corrupt_entries") > 0, "has found damaged entries on its disk")
	full := f.count("maxmemory") > 0 && f.count("used_memory") >= f.count("maxmemory")
	note(full && f["maxmemory_policy"] == "noeviction", "is at maxmemory, and refuses writes")
	if !c.Standalone && c.ID != "" {
		note(f["rldb_cluster_id"] != c.ID, "is not in this cluster")
		note(c.SlotsFailing == 0 && f["rldb_cluster_state"] != "ok", "cannot carry out commands on all slots")
	}
	return all
}
