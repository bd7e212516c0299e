package datatype

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/collection"
)

// TestCombine compares unions, intersections and differences with those of maps.
func TestCombine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x, all := &combination{aggregate: sumScores}, map[string]float64{}
		var maps []map[string]float64
		for i := range rapid.IntRange(1, 6).Draw(t, "inputs") {
			names := rapid.SliceOfNDistinct(rapid.IntRange(0, 2000), 0, 1000/(i*i+1), rapid.ID).Draw(t, "members")
			z, _ := collection.OpenSortedSet(nil)
			s, _ := collection.OpenSet(nil)
			set, m := rapid.Bool().Draw(t, "set"), map[string]float64{}
			for _, n := range names {
				score, name := float64(n%10), fmt.Sprint("member:", n)
				if set {
					score = 1
				}
				s.Add([]byte(name))
				z.Set([]byte(name), score)
				m[name], all[name] = score, all[name]+score
			}
			in := input{members: z, weight: 1}
			if set {
				in.members = s
			}
			x.inputs, maps = append(x.inputs, in), append(maps, m)
		}
		inter, diff := map[string]float64{}, map[string]float64{}
		for name, score := range maps[0] {
			has := func(m map[string]float64) bool {
				_, ok := m[name]
				return ok
			}
			if !slices.ContainsFunc(maps[1:], has) {
				diff[name] = score
			}
			if !slices.ContainsFunc(maps, func(m map[string]float64) bool { return !has(m) }) {
				inter[name] = all[name]
			}
		}
		same := func(what string, got []collection.Member, want map[string]float64) {
			found := map[string]float64{}
			for _, m := range got {
				found[string(m.Name)] = m.Score
			}
			if len(got) != len(want) || fmt.Sprint(found) != fmt.Sprint(want) {
				t.Fatalf("%s: got %v, want %v", what, found, want)
			}
		}
		same("difference", x.diff(), diff)
		same("union", x.union(), all)
		same("intersection", x.inter(), inter)
		x.limit = int64(rapid.IntRange(1, 100).Draw(t, "limit"))
		if n := min(len(inter), int(x.limit)); len(x.inter()) != n {
			t.Fatalf("the intersection up to %d has %d members, want %d", x.limit, len(x.inter()), n)
		}
	})
}
