package datatype

import (
	"encoding/binary"
	"errors"
	"hash/crc64"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// dumpRows returns the rows of DUMP and RESTORE. Their payloads are those of Redis.
func dumpRows() []Row {
	return []Row{
		{Name: "dump", Arity: 2, Flags: ReadOnly, Access: "RO access", Run: cmdDump,
			Since: "2.6.0", Complexity: "O(N) with a value of N bytes.", Syntax: "key",
			Summary: "Returns the value of a key, without its expiry, as a payload for RESTORE."},
		{Name: "restore", Arity: -4, Flags: Write | DenyOOM | MetaOnly, Access: "OW update", Run: cmdRestore,
			Since: "2.6.0", Complexity: "O(N) with a value of N bytes.", Categories: "keyspace dangerous",
			Syntax: "key ttl:integer serialized-value [REPLACE] [ABSTTL] [IDLETIME=seconds:integer] " +
				"[FREQ=frequency:integer]",
			Summary: "Creates a key from a payload of DUMP. It expires after ttl milliseconds, or never if ttl is 0."},
	}
}

func cmdDump(c *Call) {
	switch {
	case !c.Exists(0):
		c.W.Null()
	case !c.LeaveToCopy(0):
		c.W.Bulk(rdb.Dump(c.Export(0)))
	}
}

// restored returns the value in a payload of DUMP and its type.
func (c *Call) restored(payload []byte) (kind record.Type, data []byte) {
	const malformed = "ERR Bad data format"
	if kind, data, is := parseOldDump(payload); is {
		if kind != record.String && !isWhole(kind, data) {
			c.stop(malformed)
		}
		if c.needsLog(kind != record.String) {
			return kind, nil
		}
		return kind, c.Spread(kind, data)
	}
	v, err := rdb.Restore(payload, c.ToUnix(c.Now))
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
func (c *Call) needsLog(collection bool) bool {
	if collection && c.Txn.Replicated() {
		c.Txn.NeedLog()
	}
	return c.Txn.NeedsLog()
}

// isWhole reports whether a body is an intact collection that needs no other pages, in a layout that all versions read.
func isWhole(kind record.Type, body []byte) bool {
	x, err := replica.OpenCollection(kind, body)
	if s, ok := x.(*collection.Stream); ok && s.Indexed() {
		return false
	}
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

func cmdRestore(c *Call) {
	replace, absolute, use := c.restoreOptions()
	if !replace && c.Exists(0) {
		c.Fail("BUSYKEY Target key name already exists.")
	}
	at := c.IntArg(2)
	if at < 0 {
		c.Fail("ERR Invalid TTL value, must be >= 0")
	}
	if c.Failed {
		return
	}
	kind, v := c.restored(c.Args[3])
	if c.Txn.NeedsLog() {
		return
	}
	switch {
	case at != 0 && absolute:
		at = max(c.fromUnix(at), 1) // 0 would mean never
	case at != 0:
		at += c.Now // an overflow gives a time in the past, as in Redis
	}
	existed := c.Exists(0)
	c.Txn.SetAs(kind, c.Keys[0], v, at) // or deletes the key if the time has passed
	c.Txn.SetUse(c.Keys[0], use)
	if c.Exists(0) {
		c.Notify('n', "new", 0)
		c.Notify('g', "restore", 0)
		c.added(0)
	} else if existed {
		c.Notify('g', "del", 0)
	}
	c.W.OK()
}

// restoreOptions parses the options of RESTORE. As in Redis, FREQ counts only with an LFU policy, and IDLETIME only
// without one.
func (c *Call) restoreOptions() (replace, absolute bool, use eviction.Use) {
	p := &c.settings().Eviction
	idle, freq, counts := false, false, p.Order == eviction.LeastFrequent
	use = p.Fresh(c.Now)
	c.Options(4, "REPLACE", &replace, "ABSTTL", &absolute, "IDLETIME", func(i int) {
		idle = true
		if freq {
			c.Fail(ErrSyntax)
		}
		if n := c.IntArg(i); n < 0 {
			c.Fail("ERR Invalid IDLETIME value, must be >= 0")
		} else if !counts {
			use = eviction.UsedAt(c.Now - 1000*min(n, eviction.LongestIdle))
		}
	}, "FREQ", func(i int) {
		freq = true
		if idle {
			c.Fail(ErrSyntax)
		}
		if n := c.IntArg(i); n < 0 || n > 255 {
			c.Fail("ERR Invalid FREQ value, must be >= 0 and <= 255")
		} else if counts {
			use = eviction.Counted(uint8(n), c.Now)
		}
	})
	return replace, absolute, use
}
