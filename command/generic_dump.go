package command

import (
	"encoding/binary"
	"hash/crc64"

	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// dumpRows returns the rows of DUMP and RESTORE. The format of their payload, version 1:
//
//	0   format version
//	1   type of the value
//	2   the value: a string, or the body of a collection
//	..  CRC-64/XZ of all bytes before it, 8 bytes, little-endian
//
// The format is rldb's own. Redis rejects it, and rldb rejects the payloads of Redis.
func dumpRows() []row {
	return []row{
		{name: "dump", arity: 2, flags: readonly, access: "RO access", run: cmdDump,
			since: "2.6.0", complexity: "O(N) with a value of N bytes.", syntax: "key",
			summary: "Returns the value of a key, without its expiry, as a payload for RESTORE."},
		{name: "restore", arity: -4, flags: write | denyoom | metaOnly, access: "OW update", run: cmdRestore,
			since: "2.6.0", complexity: "O(N) with a value of N bytes.", cats: "keyspace dangerous",
			syntax: "key ttl:integer serialized-value [REPLACE] [ABSTTL] [IDLETIME=seconds:integer] " +
				"[FREQ=frequency:integer]",
			summary: "Creates a key from a payload of DUMP. It expires after ttl milliseconds, or never if ttl is 0."},
	}
}

const (
	dumpVersion = 1
	dumpHead    = 2
	dumpFoot    = 8
)

var crcTable = crc64.MakeTable(crc64.ECMA)

func cmdDump(c *call) {
	if !c.exists(0) {
		c.w.Null()
		return
	}
	if c.leaveToCopy(0) {
		return
	}
	v := c.whole(0)
	b := c.scratch(dumpHead + len(v) + dumpFoot)
	b[0], b[1] = dumpVersion, byte(c.txn.Type(c.keys[0]))
	n := dumpHead + move(b[dumpHead:], v)
	binary.LittleEndian.PutUint64(b[n:], crc64.Checksum(b[:n], crcTable))
	c.w.Bulk(b)
}

// parseDump returns the value in a payload of DUMP and its type, or an error text.
func parseDump(b []byte) (kind record.Type, v []byte, wrong string) {
	const damaged = "ERR DUMP payload version or checksum are wrong"
	n := len(b) - dumpFoot
	if n < dumpHead || b[0] != dumpVersion ||
		binary.LittleEndian.Uint64(b[n:]) != crc64.Checksum(b[:n], crcTable) {
		return 0, nil, damaged
	}
	kind, v = record.Type(b[1]), b[dumpHead:n]
	if kind != record.String {
		x, err := replica.OpenCollection(kind, v)
		if err != nil || isMissing(kind, x) || replica.HasPages(kind, v) || x.Check(nil) != nil {
			return 0, nil, "ERR Bad data format"
		}
	}
	return kind, v, ""
}

func cmdRestore(c *call) {
	replace, absolute, use := c.restoreOptions()
	if !replace && c.exists(0) {
		c.fail("BUSYKEY Target key name already exists.")
	}
	at := c.intArg(2)
	if at < 0 {
		c.fail("ERR Invalid TTL value, must be >= 0")
	}
	kind, v, wrong := parseDump(c.args[3])
	if wrong != "" {
		c.fail(wrong)
	}
	if c.failed {
		return
	}
	if kind != record.String && c.txn.Replicated() {
		c.txn.NeedLog()
		return
	}
	switch {
	case at != 0 && absolute:
		at = max(c.fromUnix(at), 1) // 0 would mean never
	case at != 0:
		at += c.now // an overflow gives a time in the past, as in Redis
	}
	existed := c.exists(0)
	c.txn.SetAs(kind, c.keys[0], c.spread(kind, v), at) // or deletes the key if the time has passed
	if c.txn.SetUse(c.keys[0], use); c.exists(0) {
		c.notify('n', "new", 0)
		c.notify('g', "restore", 0)
		c.added(0)
	} else if existed {
		c.notify('g', "del", 0)
	}
	c.w.OK()
}

// restoreOptions parses the options of RESTORE. As in Redis, FREQ counts only with an LFU policy, and IDLETIME only
// without one.
func (c *call) restoreOptions() (replace, absolute bool, use eviction.Use) {
	p := &c.srv.Settings().Eviction
	idle, freq, counts := false, false, p.Order == eviction.LeastFrequent
	use = p.Fresh(c.now)
	c.options(4, "REPLACE", &replace, "ABSTTL", &absolute, "IDLETIME", func(i int) {
		if idle = true; freq {
			c.fail(errSyntax)
		}
		if n := c.intArg(i); n < 0 {
			c.fail("ERR Invalid IDLETIME value, must be >= 0")
		} else if !counts {
			use = eviction.UsedAt(c.now - 1000*min(n, eviction.LongestIdle))
		}
	}, "FREQ", func(i int) {
		if freq = true; idle {
			c.fail(errSyntax)
		}
		if n := c.intArg(i); n < 0 || n > 255 {
			c.fail("ERR Invalid FREQ value, must be >= 0 and <= 255")
		} else if counts {
			use = eviction.Counted(uint8(n), c.now)
		}
	})
	return replace, absolute, use
}
