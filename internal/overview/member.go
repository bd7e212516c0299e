package overview

import "strings"

// fail marks a member that has not given its state. at is the answer from its address, or nil.
func (m *Member) fail(at *answer) {
	switch {
	case at == nil:
		m.Error = "it was not asked"
	case at.err != nil:
		m.Error = at.err.Error()
	default:
		m.Error = "another node answers at its address"
	}
	if m.Health != Down {
		m.Health = Unreachable
	}
}

// fill sets the figures of a member. previous are its counters at the last call, or nil.
func (m *Member) fill(a *answer, previous *Counters) {
	f := a.info
	m.Info, m.Extra = f, a.extra
	m.Version, m.Engine = f["rldb_version"], f["rldb_engine"]
	m.Uptime, m.Clients = f.number("uptime_in_seconds"), f.number("connected_clients")
	m.Keys, m.Disk = f.number("rldb_my_keys"), f.number("rldb_disk_bytes")
	m.Memory, m.MaxMemory, m.Resident = f.number("used_memory"), f.number("maxmemory"), f.number("used_memory_rss")
	m.Counters = countersOf(f)
	m.Rates = m.Counters.since(previous)
	if a.slowErr != nil {
		m.SlowError = a.slowErr.Error()
	}
	if a.standalone() {
		m.Ready = &Signal{Yes: true}
		m.SafeToStop = &Signal{Why: "it is in no cluster, so it has the only copy"}
		return
	}
	m.Ready, m.SafeToStop = f.signal("rldb_ready"), f.signal("rldb_safe_to_stop")
	m.Lag = lagOf(f)
	if rounds := f.number("rldb_repair_rounds"); rounds != nil {
		m.Repair = &Repair{
			Rounds: *rounds, LastMillis: f.count("rldb_repair_last_round_ms"), SlotsUnequal: f.count("rldb_repair_slots_unequal"),
			Pulled: f.count("rldb_repair_records_pulled"), Pushed: f.count("rldb_repair_records_pushed"),
		}
	}
}

func lagOf(f fields) *Lag {
	behind, hints := f.signal("rldb_catching_up"), f.number("rldb_hints_waiting")
	if behind == nil || hints == nil {
		return nil
	}
	lag := &Lag{CatchingUp: behind.Yes, Why: behind.Why, Hints: *hints}
	for name := range f {
		isTime := strings.HasPrefix(name, "rldb_peer_") && strings.HasSuffix(name, "_rtt_usec")
		if isTime && (lag.RoundTrip == nil || f.count(name) > *lag.RoundTrip) {
			lag.RoundTrip = f.number(name)
		}
	}
	return lag
}

// watching are the commands with which tools watch a node. Without them an idle node shows a rate of 0.
var watching = map[string]bool{"info": true, "cluster": true, "slowlog": true, "latency": true, "hello": true, "auth": true}

func countersOf(f fields) *Counters {
	c := &Counters{
		Run: f["run_id"], AtMicros: f.count("server_time_usec"),
		BytesIn: f.count("total_net_input_bytes"), BytesOut: f.count("total_net_output_bytes"),
	}
	for name, value := range f {
		command, is := strings.CutPrefix(name, "cmdstat_")
		command, _, _ = strings.Cut(command, "|")
		if is && !watching[command] {
			stats := parsePairs(value)
			c.Commands += stats.count("calls")
			c.Micros += stats.count("usec")
			c.Errors += stats.count("failed_calls") + stats.count("rejected_calls")
		}
	}
	return c
}

// since returns the rates between two readings, or nil if the counters have been reset. old may be nil.
func (c *Counters) since(old *Counters) *Rates {
	if old == nil || old.Run != c.Run || c.AtMicros <= old.AtMicros {
		return nil
	}
	if c.Commands < old.Commands || c.Micros < old.Micros || c.Errors < old.Errors || c.BytesIn < old.BytesIn || c.BytesOut < old.BytesOut {
		return nil
	}
	seconds := float64(c.AtMicros-old.AtMicros) / 1e6
	r := &Rates{
		Commands: float64(c.Commands-old.Commands) / seconds, Errors: float64(c.Errors-old.Errors) / seconds,
		BytesIn: float64(c.BytesIn-old.BytesIn) / seconds, BytesOut: float64(c.BytesOut-old.BytesOut) / seconds,
	}
	if c.Commands > old.Commands {
		r.Latency = new(float64(c.Micros-old.Micros) / float64(c.Commands-old.Commands))
	}
	return r
}
