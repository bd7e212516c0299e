package datatype

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"

	"github.com/zeebo/xxh3"
)

// comparison is one of IFEQ, IFNE, IFDEQ and IFDNE with the position of its argument. It compares
// the old value or its digest with the argument.
type comparison struct {
	word comparisonWord
	arg  int
}

type comparisonWord uint8

const (
	noComparison comparisonWord = iota
	ifEqual
	ifNotEqual
	ifDigestEqual
	ifDigestNotEqual
)

var comparisonWords = []string{"IFEQ", "IFNE", "IFDEQ", "IFDNE"}

func comparisonWordOf(b []byte) comparisonWord {
	return comparisonWord(1 + IndexFold(b, comparisonWords))
}

func (d *comparison) given() bool { return d.word != noComparison }

// negated reports whether the condition requires a difference.
func (d *comparison) negated() bool { return d.word == ifNotEqual || d.word == ifDigestNotEqual }

// take parses the condition at argument i and returns the number of its words, as lifetime.take
// does.
func (d *comparison) take(c *Call, i int) int {
	word := comparisonWordOf(c.Args[i])
	if word == noComparison || d.word != noComparison && d.word != word || i+1 >= len(c.Args) {
		return 0
	}
	d.word, d.arg = word, i+1
	return 2
}

// met reports whether the value of the first key, which must exist, meets the condition.
func (d *comparison) met(c *Call) bool {
	old, _ := c.Get(0)
	if d.word == ifEqual || d.word == ifNotEqual {
		return bytes.Equal(old, c.Args[d.arg]) != d.negated()
	}
	want, ok := parseDigest(c.Args[d.arg])
	if !ok {
		c.Fail("ERR must be exactly 16 hexadecimal characters")
	}
	return (xxh3.Hash(old) == want) != d.negated()
}

// parseDigest parses 16 hexadecimal digits, in any case.
func parseDigest(b []byte) (h uint64, ok bool) {
	var sum [8]byte
	if len(b) != hex.EncodedLen(len(sum)) {
		return 0, false
	}
	_, err := hex.Decode(sum[:], b)
	return binary.BigEndian.Uint64(sum[:]), err == nil
}

func cmdDigest(c *Call) {
	if v, ok := c.Get(0); ok {
		c.W.BulkString(fmt.Sprintf("%016x", xxh3.Hash(v)))
		return
	}
	c.W.Null()
}

// delEXReads is Row.Reads of DELEX.
func delEXReads(args [][]byte) bool { return len(args) > 2 }

// cmdDelEX, like Redis, does not check the condition if the key does not exist.
func cmdDelEX(c *Call) {
	if len(c.Args) != 2 && len(c.Args) != 4 {
		c.arityError()
		return
	}
	if !c.Exists(0) {
		c.W.Int(0)
		return
	}
	if len(c.Args) == 4 {
		var d comparison
		if d.take(c, 2) == 0 {
			c.Fail("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
			return
		}
		if met := d.met(c); c.Failed {
			return
		} else if !met {
			c.W.Int(0)
			return
		}
	}
	c.Del(0)
	c.Notify('g', "del", 0)
	c.W.Int(1)
}
