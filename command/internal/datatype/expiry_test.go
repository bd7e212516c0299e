package datatype

import (
	"testing"

	"pgregory.net/rapid"
)

// TestExpireConditionsAgainstModel tries every condition on every pair of times.
func TestExpireConditionsAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from, to := rapid.Int64Range(0, 4).Draw(t, "from"), rapid.Int64Range(-1, 4).Draw(t, "to")
		e := expireCondition{nx: rapid.Bool().Draw(t, "nx"), xx: rapid.Bool().Draw(t, "xx"),
			gt: rapid.Bool().Draw(t, "gt"), lt: rapid.Bool().Draw(t, "lt")}
		rank := func(at int64) int64 { // no expiry is the latest time
			if at == 0 {
				return 100
			}
			return at
		}
		want := (!e.nx || from == 0) && (!e.xx || from != 0) &&
			(!e.gt || to > rank(from)) && (!e.lt || to < rank(from))
		if got := e.allows(from, to); got != want {
			t.Fatalf("%+v from %d to %d: %v", e, from, to, got)
		}
	})
}
