package command

import (
	"encoding/binary"
	"errors"
	"hash/crc64"

	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// dumpRows returns the rows of DUMP and RESTORE. Their payloads are those of Redis.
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

func cmdDump(c *call) {
	switch {
	case !c.exists(0):
		c.w.Null()
	case !c.leaveToCopy(0):
		c.w.Bulk(rdb.Dump(c.exported(0)))
	}
}

// restored returns the value in a payload of DUMP and its type.
func (c *call) restored(payload []byte) (kind record.Type, data []byte) {
	const malformed = "ERR Bad data format"
	if kind, data, is := parseOldDump(payload); is {
		if kind != record.String && !isWhole(kind, data) {
			c.stop(malformed)
		}
		if c.needsLog(kind != record.String) {
			return kind, nil
		}
		return kind, c.spread(kind, data)
	}
	v, err := rdb.Restore(payload, c.toUnix(c.now))
	switch {
	case errors.Is(err, rdb.ErrPayload):
		c.stop("ERR " + err.Error())
	case err != nil || v.Empty():
		c.stop(malformed)
	case v.Lost != "":
		c.stop("ERR the value cannot be restored: " + v.Lost)
	case c.needsLog(v.Type != rdb.String):
		return kind, nil
	}
	kind, data, ok := c.imported(&v)
	if !ok {
		c.stop(malformed)
	}
	return kind, data
}

// needsLog reports whether the command must run again in the log of its slot, because it makes a collection.
func (c *call) needsLog(collection bool) bool {
	if collection && c.txn.Replicated() {
		c.txn.NeedLog()
	}
	return c.txn.NeedsLog()
}

// isWhole reports whether a body is an intact collection that needs no other pages.
func isWhole(kind record.Type, body []byte) bool {
	x, err := replica.OpenCollection(kind, body)
	return err == nil && !isMissing(kind, x) && !replica.HasPages(kind, body) && x.Check(nil) == nil
}

var oldDumpCRC = crc64.MakeTable(crc64.ECMA)

// parseOldDump returns the value in a payload that version 0.1.0 has made. Such a payload is a 1, the type of the value,
// a string or the body of a collection, and the CRC-64/XZ of all that, little-endian.
func parseOldDump(b []byte) (kind record.Type, data []byte, is bool) {
	const head, foot = 2, 8
	n := len(b) - foot
	if n < head || b[0] != 1 || binary.LittleEndian.Uint64(b[n:]) != crc64.Checksum(b[:n], oldDumpCRC) {
		return 0, nil, false
	}
	return record.Type(b[1]), b[head:n], true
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
	if c.failed {
		return
	}
	kind, v := c.restored(c.args[3])
	if c.txn.NeedsLog() {
		return
	}
	switch {
	case at != 0 && absolute:
		at = max(c.fromUnix(at), 1) // 0 would mean never
	case at != 0:
		at += c.now // an overflow gives a time in the past, as in Redis
	}
	existed := c.exists(0)
	c.txn.SetAs(kind, c.keys[0], v, at) // or deletes the key if the time has passed
	c.txn.SetUse(c.keys[0], use)
	if c.exists(0) {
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
		idle = true
		if freq {
			c.fail(errSyntax)
		}
		if n := c.intArg(i); n < 0 {
			c.fail("ERR Invalid IDLETIME value, must be >= 0")
		} else if !counts {
			use = eviction.UsedAt(c.now - 1000*min(n, eviction.LongestIdle))
		}
	}, "FREQ", func(i int) {
		freq = true
		if idle {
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
