package datatype

import (
	"bytes"
	"math"
	"strconv"

	"github.com/rldb/rldb/collection"
)

const errStreamID = "ERR Invalid stream ID specified as stream command argument"

// parseStreamID parses an ID: ms-seq, or only ms, for which seq is the given one.
func parseStreamID(b []byte, seq uint64) (id collection.StreamID, ok bool) {
	ms, rest, hasSeq := bytes.Cut(b, []byte("-"))
	id.Ms, ok = parseStreamNumber(ms)
	id.Seq = seq
	if ok && hasSeq {
		id.Seq, ok = parseStreamNumber(rest)
	}
	return id, ok && len(b) < 128
}

// parseStreamNumber parses an unsigned number. Like Redis, it allows spaces and a plus sign before it.
func parseStreamNumber(b []byte) (uint64, bool) {
	if n, ok := ParseInt(b); ok && n >= 0 {
		return uint64(n), true
	}
	b = bytes.TrimPrefix(bytes.TrimLeft(b, " \t\n\v\f\r"), []byte("+"))
	n, err := strconv.ParseUint(string(b), 10, 64)
	return n, err == nil
}

// streamIDArg returns argument i as an ID.
func (c *Call) streamIDArg(i int) collection.StreamID {
	id, ok := parseStreamID(c.Args[i], 0)
	if !ok {
		c.Fail(errStreamID)
	}
	return id
}

// fewIDs is the number of IDs for which a handler has room on its stack.
const fewIDs = 16

// appendStreamIDs appends the arguments from i on as IDs.
func (c *Call) appendStreamIDs(ids []collection.StreamID, i int) []collection.StreamID {
	for ; i < len(c.Args) && !c.Failed; i++ {
		ids = append(ids, c.streamIDArg(i))
	}
	return ids
}

// boundArg returns argument i as a bound of a range of IDs: an ID, an ID to exclude after "(", or "-"
// or "+" for the lowest or greatest one. upper says that it is the upper bound.
func (c *Call) boundArg(i int, upper bool) collection.StreamID {
	text, seq := c.Args[i], uint64(0)
	if upper {
		seq = math.MaxUint64
	}
	switch string(text) {
	case "-":
		return collection.StreamID{}
	case "+":
		return collection.MaxStreamID
	}
	text, excluded := bytes.CutPrefix(text, []byte("("))
	id, ok := parseStreamID(text, seq)
	switch {
	case !ok:
		c.Fail(errStreamID)
	case excluded && upper:
		if id == (collection.StreamID{}) {
			c.Fail("ERR invalid end ID for the interval")
		}
		return id.Prev()
	case excluded:
		if id == collection.MaxStreamID {
			c.Fail("ERR invalid start ID for the interval")
		}
		return id.Next()
	}
	return id
}

// newID is the ID that XADD asks for.
type newID struct {
	id     collection.StreamID
	anyMs  bool // *
	anySeq bool // ms-*
}

// newIDArg returns argument i as the ID of a new entry.
func (c *Call) newIDArg(i int) (n newID) {
	text := c.Args[i]
	n.anyMs = string(text) == "*"
	if n.anyMs {
		return n
	}
	if ms, found := bytes.CutSuffix(text, []byte("-*")); found && !bytes.Contains(ms, []byte("-")) {
		text, n.anySeq = ms, true
	}
	var ok bool
	n.id, ok = parseStreamID(text, 0)
	if !ok {
		c.Fail(errStreamID)
	}
	return n
}

// after returns the ID of an entry that is added after last, at a time in Unix ms. ok is false if there
// is none, or if it does not exceed last.
func (n newID) after(last collection.StreamID, now uint64) (id collection.StreamID, ok bool) {
	id = n.id
	switch {
	case n.anyMs && now > last.Ms:
		id = collection.StreamID{Ms: now}
	case n.anyMs:
		id = last.Next()
	case n.anySeq && id.Ms == last.Ms:
		id.Seq = last.Seq + 1
	}
	return id, id.Compare(last) > 0
}
