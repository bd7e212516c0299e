package overview

import "time"

// Cluster is the state of a cluster at one moment. A standalone node is a cluster with one member and no ranges.
type Cluster struct {
	Time       time.Time `json:"time"`
	Standalone bool      `json:"standalone"`
	Name       string    `json:"name"`
	ID         string    `json:"id"` // "" if the node is in no cluster
	N          int       `json:"n"`  // copies of each key; 0 on a standalone node
	R          int       `json:"r"`
	W          int       `json:"w"`

	Verdict  Verdict  `json:"verdict"`
	Problems []string `json:"problems"` // the reasons for the verdict; empty if it is Healthy

	SlotsFailing int      `json:"slots_failing"` // slots on which commands fail
	Keys         *int64   `json:"keys"`          // nil if the primary of some slot does not answer
	Members      []Member `json:"members"`       // in the order of their addresses
	Ranges       []Range  `json:"ranges"`        // ascending; slots without a primary are left out
	Change       *Change  `json:"change"`        // nil while the members do not change

	Slow []SlowCommand `json:"slow,omitempty"` // the newest first; see Options.Slow
}

// Verdict sums up the state of a cluster.
type Verdict string

// The verdicts.
const (
	Healthy  Verdict = "healthy"  // nothing needs attention
	Degraded Verdict = "degraded" // all slots are served, but there are problems, or the members are changing
	Failing  Verdict = "failing"  // commands fail on some slots
)

// Health says whether a member runs.
type Health string

// The states of a member's health.
const (
	Up          Health = "up"
	Suspect     Health = "suspect"     // one other member gets no answer from it
	Unreachable Health = "unreachable" // this client gets no state from it, but the members do not report it down
	Down        Health = "down"
)

// Member is one node. Error is set, and the fields after it are empty, if the member has not given its state.
type Member struct {
	ID      string `json:"id"`
	Address string `json:"address"` // the one that it advertises to clients
	Zone    string `json:"zone"`    // "" if it has none, or if only members of 0.2.0 answer
	Role    string `json:"role"`    // "active", "joining", "leaving" or "draining"; "" if unknown
	Health  Health `json:"health"`
	Slots   int    `json:"slots"` // slots whose primary it is

	Error string `json:"error,omitempty"`

	Version    string  `json:"version"`
	Engine     string  `json:"engine"`
	Uptime     *int64  `json:"uptime_seconds"`
	Ready      *Signal `json:"ready"`
	SafeToStop *Signal `json:"safe_to_stop"`
	Keys       *int64  `json:"keys"` // in the slots whose primary it is, so the members' figures add up
	Memory     *int64  `json:"memory_bytes"`
	MaxMemory  *int64  `json:"max_memory_bytes"` // 0 is no limit
	Resident   *int64  `json:"resident_bytes"`
	Disk       *int64  `json:"disk_bytes"` // nil with the memory engine
	Clients    *int64  `json:"clients"`

	Counters *Counters `json:"counters"`
	Rates    *Rates    `json:"rates"`  // nil unless the previous Gather of the Client has seen the same process
	Lag      *Lag      `json:"lag"`    // nil on a standalone node
	Repair   *Repair   `json:"repair"` // nil on a standalone node

	SlowError string `json:"slow_error,omitempty"` // why Cluster.Slow lacks its commands, such as missing rights

	Info  map[string]string `json:"-"` // the fields of its INFO
	Extra any               `json:"-"` // its reply to Options.Extra, or the error
}

// Signal is the answer to a question of docs/monitoring.md.
type Signal struct {
	Yes bool   `json:"yes"`
	Why string `json:"why,omitempty"` // the reason for a no
}

// Counters count since the start of a process, or since CONFIG RESETSTAT. Commands and Micros leave out the kinds of
// commands that Gather itself sends.
type Counters struct {
	Run      string `json:"run"`       // differs after a restart
	AtMicros int64  `json:"at_micros"` // the member's Unix time
	Commands int64  `json:"commands"`
	Micros   int64  `json:"micros"` // the time that these commands took
	Errors   int64  `json:"errors"` // error replies to them
	BytesIn  int64  `json:"bytes_in"`
	BytesOut int64  `json:"bytes_out"`
}

// Rates are the changes of Counters per second.
type Rates struct {
	Commands float64  `json:"commands"`
	Errors   float64  `json:"errors"`
	BytesIn  float64  `json:"bytes_in"`
	BytesOut float64  `json:"bytes_out"`
	Latency  *float64 `json:"latency_micros"` // the mean time of a command; nil if there was none
}

// Lag says how far a member's copies, and those of the others, are behind.
type Lag struct {
	CatchingUp bool   `json:"catching_up"` // it may lack data of its slots
	Why        string `json:"why,omitempty"`
	Hints      int64  `json:"hints"`             // records that it keeps for other members
	RoundTrip  *int64 `json:"round_trip_micros"` // to the slowest member that answers it
}

// Repair counts a member's anti-entropy since its start.
type Repair struct {
	Rounds       int64 `json:"rounds"`
	LastMillis   int64 `json:"last_round_millis"` // how long the last round took
	SlotsUnequal int64 `json:"slots_unequal"`
	Pulled       int64 `json:"records_pulled"`
	Pushed       int64 `json:"records_pushed"`
}

// Range is a range of slots with the same owners.
type Range struct {
	From    int      `json:"from"`
	To      int      `json:"to"` // included
	Primary string   `json:"primary"`
	Owners  []string `json:"owners"` // IDs of the owners that are up; nil if only members of 0.2.0 answer
}

// Change is a change of the members that is under way.
type Change struct {
	State       string   `json:"state"`   // "moving" while data moves, and then "settling"
	Gaining     []string `json:"gaining"` // IDs of the members that gain slots
	Percent     int      `json:"percent"`
	Slots       int      `json:"slots"` // gained slots whose data has arrived
	SlotsOf     int      `json:"slots_of"`
	Records     int64    `json:"records"`
	Bytes       int64    `json:"bytes"`
	Seconds     int64    `json:"seconds"`
	SecondsLeft int64    `json:"seconds_left"` // -1 if unknown
}

// SlowCommand is an entry of a member's slow log.
type SlowCommand struct {
	Member     string    `json:"member"` // its address
	ID         int64     `json:"id"`     // counts on that member
	Time       time.Time `json:"time"`
	Micros     int64     `json:"micros"`
	Args       []string  `json:"args"`
	Client     string    `json:"client"`
	ClientName string    `json:"client_name"`
}
