package membership

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/membership/wire"
	"github.com/rldb/rldb/ring"
	"github.com/rldb/rldb/system"
)

// snapshot is what a node saves: its identity, its cluster, the member map, and its vote on the next
// decision.
type snapshot struct {
	self    ring.ID
	cluster ring.ID // zero if it is in none
	name    string
	parted  bool    // see View.Parted
	met     ring.ID // a cluster that this node has met while it was in none; see forming
	voter   change.Voter
	state   state
}

// fileName is the file in the data directory that holds the snapshot.
const fileName = "cluster.state"

// magic begins the file. One character follows that says the version: 3, or 2 for entries of format
// 2. In version 1 members had tokens, and there were no decisions. Version 4 is 3 with met at the
// end. It is written only if met is set, so that earlier versions can read the file of a member.
const magic = "rldbmem"

var errOld = errors.New("it was written by an earlier version of rldb and cannot be used: " +
	"start this node with an empty directory, and copy its keys with a client")

// code describes the format of a snapshot, which follows the magic.
func (s *snapshot) code(c *wire.Coder) {
	c.Flag(&s.parted)
	c.Bytes(s.self[:])
	c.Bytes(s.cluster[:])
	c.Text(&s.name)
	c.Part(s.voter.Code)
	s.state.code(c)
	if c.Version == 4 {
		c.Bytes(s.met[:])
	}
	c.Require(!s.self.IsZero(), "no ID")
}

func (s snapshot) encode() []byte {
	version := byte(3)
	if !s.met.IsZero() {
		version = 4
	}
	return appendChecksum(wire.Append(append([]byte(magic), '0'+version), func(c *wire.Coder) {
		c.Version = version
		s.code(c)
	}))
}

func decodeSnapshot(b []byte) (s snapshot, err error) {
	version, found := strings.CutPrefix(string(b[:min(len(b), len(magic)+1)]), magic)
	switch {
	case found && version == "1":
		return s, errOld
	case !found || version != "2" && version != "3" && version != "4":
		return s, fmt.Errorf("%w: not a member map of this version", wire.ErrMalformed)
	}
	b, err = cutChecksum(b)
	if err != nil {
		return s, err
	}
	err = wire.Decode(b[len(magic)+1:], func(c *wire.Coder) {
		c.Version = version[0] - '0'
		s.code(c)
	})
	return s, err
}

// durable returns the snapshot without reports and progress, which a node starts again.
func (s snapshot) durable() snapshot {
	s.state = s.state.clone()
	for id, e := range s.state.entries {
		e.reports, e.progress = reports{}, progress{}
		s.state.entries[id] = e
	}
	return s
}

// load reads the snapshot in a file. It is zero if there is no file.
func load(file system.File) (s snapshot, err error) {
	b, err := file.Load()
	if err == nil && b != nil {
		s, err = decodeSnapshot(b)
	}
	if err != nil {
		return s, fmt.Errorf("the member map %s: %w; if this file is removed, the node keeps its keys, "+
			"and CLUSTER JOIN with FORCE merges them into a cluster", file, err)
	}
	return s, nil
}
