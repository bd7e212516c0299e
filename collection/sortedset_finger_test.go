package collection

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestRescheduling gives members new scores in their order, as one transaction, with other changes in between.
func TestRescheduling(t *testing.T) {
	setSizes(t, 200, 50, 150, 4)
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		z, _ := OpenSortedSet(nil)
		want := map[string]float64{}
		set := func(name string, score float64) {
			z.Set([]byte(name), score)
			want[name] = score
		}
		ordered := func() []string {
			return slices.SortedFunc(maps.Keys(want), func(a, b string) int {
				return cmp.Or(cmp.Compare(want[a], want[b]), cmp.Compare(a, b))
			})
		}
		for i := range 10 + 10*int(seed) {
			set(fmt.Sprint("job:", i+int(seed%2)*1000), 0)
		}
		for round := range 6 {
			for i, name := range ordered() {
				set(name, float64(100*round+i/50+random.IntN(1+round%3*150)))
				if random.IntN(30) == 0 {
					z.Pop(random.Int64N(z.Len()), func(member []byte, _ float64) { delete(want, string(member)) })
				}
			}
			var got []string
			for member := range z.From(0) {
				got = append(got, string(member))
			}
			if err := z.Check(nil); err != nil || !slices.Equal(got, ordered()) {
				t.Fatalf("seed %d, round %d: %v; the members are %q", seed, round, err, got)
			}
		}
	}
}
