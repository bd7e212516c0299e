package datatype

import (
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/collection"
)

// TestGeoSearchModel compares searches with the distances of all members.
func TestGeoSearchModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		degrees := func(most float64, name string) float64 { return rapid.Float64Range(-most, most).Draw(t, name) }
		center := point{degrees(170, "lon"), degrees(60, "lat")}
		z, _ := collection.OpenSortedSet(nil)
		spread := rapid.SampledFrom([]float64{0.001, 0.1, 5}).Draw(t, "spread")
		for i := range rapid.IntRange(0, 40).Draw(t, "members") {
			p := point{center.lon + degrees(spread, "east"), center.lat + degrees(spread, "north")}
			z.Set(strconv.AppendInt(nil, int64(i), 10), p.score())
		}
		reach := spread * rapid.Float64Range(0, 100_000).Draw(t, "reach")
		s := geoSearch{z: z, area: area{center: center, radius: reach}, order: 1}
		s.area.isBox = rapid.Bool().Draw(t, "box")
		if s.area.isBox {
			s.area.width, s.area.height = reach, rapid.Float64Range(0, 2*reach).Draw(t, "height")
		}
		var want, got []string
		for member, score := range z.From(0) {
			if _, inside := s.area.distance(pointAt(score)); inside {
				want = append(want, string(member))
			}
		}
		s.search()
		for _, m := range s.found {
			got = append(got, string(m.Name))
		}
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}

// TestGeoCountKeepsTheNearest checks that the members that a search drops early are not among the
// result.
func TestGeoCountKeepsTheNearest(t *testing.T) {
	z, _ := collection.OpenSortedSet(nil)
	for i := range 500 {
		p := point{float64(i*7919%500) / 1000, float64(i*104729%500) / 1000}
		z.Set(strconv.AppendInt(nil, int64(i), 10), p.score())
	}
	find := func(count int64, order int) []geoMatch {
		s := geoSearch{z: z, area: area{radius: 1e6}, order: order, count: count}
		s.search()
		s.trim()
		return s.found
	}
	for _, order := range []int{1, -1} {
		all := find(0, order)
		for _, count := range []int64{1, 7, 249, 500, 501} {
			got, want := find(count, order), all[:min(count, 500)]
			if !slices.EqualFunc(got, want, func(a, b geoMatch) bool { return a.dist == b.dist }) {
				t.Errorf("order %d, COUNT %d: other members than the first of all", order, count)
			}
		}
	}
}
