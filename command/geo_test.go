package command

import (
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/collection"
)

const sicily = "GEOADD sicily 13.361389 38.115556 Palermo 15.087269 37.502669 Catania"

func TestGeo(t *testing.T) {
	playScores(t, []genericStep{
		{sicily, ":2"},
		{"GEOADD sicily XX CH 13 38 Palermo 12.758489 38.788135 edge", ":1"},
		{"GEOADD sicily NX 1 1 Palermo 12.758489 38.788135 edge", ":1"},
		{sicily, ":0"},
		{"ZSCORE sicily Palermo", `"3479099956230698"`},
		{"GEOHASH sicily Palermo Catania x", `["sqc8b49rny0" "sqdtr74hyu0" nil]`},
		{"GEOPOS sicily Palermo x", `[["13.36138933897018433" "38.11555639549629859"] *-1]`},
		{"GEODIST sicily Palermo Catania", `"166274.1516"`},
		{"GEODIST sicily Palermo Catania km", `"166.2742"`},
		{"GEODIST sicily Palermo x", "nil"},
		{"GEODIST none a b", "nil"},
		{"GEORADIUS sicily 15 37 200 km WITHDIST", `[["Palermo" "190.4424"] ["Catania" "56.4413"]]`},
		{"GEORADIUS sicily 15 37 200 km ASC COUNT 1 WITHHASH", `[["Catania" :3479447370796909]]`},
		{"GEORADIUSBYMEMBER_RO sicily Palermo 100 km", `["Palermo" "edge"]`},
		{"GEOSEARCH sicily FROMLONLAT 15 37 BYBOX 400 400 km ASC", `["Catania" "Palermo" "edge"]`},
		{"GEOSEARCH sicily FROMMEMBER Palermo BYRADIUS 1 m WITHCOORD", `[["Palermo" ["13.36138933897018433" "38.11555639549629859"]]]`},
		{"GEORADIUS sicily 15 37 200 km STORE near", ":2"},
		{"ZSCORE near Catania", `"3479447370796909"`},
		{"GEOSEARCHSTORE near sicily FROMLONLAT 15 37 BYRADIUS 200 km DESC COUNT 1 STOREDIST", ":1"},
		{"ZRANGE near 0 -1", `["Palermo"]`},
		{"GEORADIUSBYMEMBER none x 1 km STORE near", ":0"},
		{"EXISTS near", ":0"},
	})
}

func TestGeoErrors(t *testing.T) {
	playScores(t, []genericStep{
		{sicily, ":2"},
		{"SET s x", "+OK"},
		{"GEOADD s 1 2", "-ERR wrong number of arguments for 'geoadd' command"},
		{"GEOADD s NX XX 1 2 a", "-ERR syntax error"},
		{"GEOADD s 1 2 a 3", "-ERR syntax error"},
		{"GEOADD s 1 x a", "-ERR value is not a valid float"},
		{"GEOADD s 1 90 a", "-ERR invalid longitude,latitude pair 1.000000,90.000000"},
		{"GEOADD s -inf 0 a", "-ERR invalid longitude,latitude pair -inf,0.000000"},
		{"GEODIST s a b miles", "-ERR unsupported unit provided. please use M, KM, FT, MI"},
		{"GEODIST s a b m x", "-ERR syntax error"},
		{"GEORADIUS s x 1 1 m", "-" + errWrongType},
		{"GEORADIUS sicily 1 1 x m", "-ERR need numeric radius"},
		{"GEORADIUS sicily 1 1 -1 m", "-ERR radius cannot be negative"},
		{"GEORADIUS sicily 1 1 1 m COUNT 0", "-ERR COUNT must be > 0"},
		{"GEORADIUS sicily 1 1 1 m ANY", "-ERR the ANY argument requires COUNT argument"},
		{"GEORADIUS sicily 1 1 1 m STORE d WITHDIST",
			"-ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options"},
		{"GEORADIUS_RO sicily 1 1 1 m STORE d", "-ERR syntax error"},
		{"GEORADIUSBYMEMBER sicily x 1 m", "-ERR could not decode requested zset member"},
		{"GEOSEARCH sicily BYRADIUS 1 m ASC WITHDIST WITHHASH",
			"-ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for GEOSEARCH"},
		{"GEOSEARCH sicily FROMLONLAT 1 1 ASC WITHDIST WITHHASH",
			"-ERR exactly one of BYRADIUS and BYBOX can be specified for GEOSEARCH"},
		{"GEOSEARCH sicily FROMLONLAT 1 1 FROMMEMBER Palermo BYRADIUS 1 m", "-ERR syntax error"},
		{"GEOSEARCH sicily FROMLONLAT 1 1 BYBOX 1 -1 m", "-ERR height or width cannot be negative"},
	})
}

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
