package datatype

import (
	"iter"
	"math"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

func (c *Call) input(i int) input {
	if c.Exists(i) && c.Txn.Type(c.Keys[i]) == record.Set {
		return input{members: c.members(i), weight: 1}
	}
	return input{members: c.sortedSet(i), weight: 1}
}

// An operation combines the members of its inputs.
type operation func(x *combination) []collection.Member

func cmdZUnion(c *Call)      { combine(c, (*combination).union) }
func cmdZInter(c *Call)      { combine(c, (*combination).inter) }
func cmdZDiff(c *Call)       { combine(c, (*combination).diff) }
func cmdZUnionStore(c *Call) { combineInto(c, (*combination).union, "zunionstore") }
func cmdZInterStore(c *Call) { combineInto(c, (*combination).inter, "zinterstore") }
func cmdZDiffStore(c *Call)  { combineInto(c, (*combination).diff, "zdiffstore") }

func combine(c *Call, run operation) {
	if x := c.combination(1); !c.Failed {
		members := run(x)
		collection.SortMembers(members)
		c.replyScored(int64(len(members)), scores(members), x.withScores)
	}
}

func combineInto(c *Call, run operation, event string) {
	if x := c.combination(2); !c.Failed {
		c.storeScored(0, run(x), event)
	}
}

func cmdZInterCard(c *Call) {
	if x := c.combination(1); !c.Failed {
		c.W.Int(x.commonMembers())
	}
}

func scores(members []collection.Member) iter.Seq2[[]byte, float64] {
	return func(yield func([]byte, float64) bool) {
		for _, m := range members {
			if !yield(m.Name, m.Score) {
				return
			}
		}
	}
}

// combination opens the inputs and parses the options. Argument i is the number of inputs.
func (c *Call) combination(i int) *combination {
	x := &combination{aggregate: sumScores}
	n := c.IntArg(i)
	if n < 1 {
		c.Fail("ERR at least 1 input key is needed for '" + c.Row.Full + "' command")
	} else if n > int64(len(c.Args)-i-1) {
		c.Fail(ErrSyntax)
	}
	if c.Failed {
		return x
	}
	for k := range int(n) {
		x.inputs = append(x.inputs, c.input(i-1+k)) // i-1 keys precede them
	}
	for i += 1 + int(n); i < len(c.Args) && !c.Failed; {
		words := x.option(c, i)
		if words == 0 {
			c.Fail(ErrSyntax)
		}
		i += words
	}
	return x
}

// option parses the option at argument i and returns the number of its words, or 0 if it is invalid.
func (x *combination) option(c *Call, i int) int {
	left := len(c.Args) - i
	stores, counts := c.Row.has(Write), c.Row.Name == "zintercard"
	weighs := !counts && c.Row.Name != "zdiff" && c.Row.Name != "zdiffstore"
	switch {
	case weighs && c.Is(i, "WEIGHTS") && left > len(x.inputs):
		for k := range x.inputs {
			x.inputs[k].weight = c.floatOr(i+1+k, "ERR weight value is not a float")
		}
		return 1 + len(x.inputs)
	case weighs && c.Is(i, "AGGREGATE") && left > 1:
		if k := c.Choice(i+1, ErrSyntax, "SUM", "MIN", "MAX"); k >= 0 {
			x.aggregate = aggregates[k]
		}
		return 2
	case !stores && !counts && c.Is(i, "WITHSCORES"):
		x.withScores = true
		return 1
	case counts && c.Is(i, "LIMIT") && left > 1:
		x.limit = c.IntIn(i+1, 0, math.MaxInt64, "ERR LIMIT can't be negative")
		return 2
	}
	return 0
}

var aggregates = [...]func(a, b float64) float64{sumScores, lowerScore, higherScore}

// sumScores returns a+b. The sum of opposite infinities is 0.
func sumScores(a, b float64) float64 { return orZero(a + b) }

// lowerScore returns the lower score, and a if b is not a number.
func lowerScore(a, b float64) float64 {
	if b < a {
		return b
	}
	return a
}

// higherScore returns the higher score, and a if b is not a number.
func higherScore(a, b float64) float64 {
	if b > a {
		return b
	}
	return a
}

// orZero returns f, or 0 if f is not a number.
func orZero(f float64) float64 {
	if math.IsNaN(f) {
		return 0
	}
	return f
}
