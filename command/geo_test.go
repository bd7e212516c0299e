package command

import (
	"testing"

	"github.com/rldb/rldb/command/internal/datatype"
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
		{"GEORADIUS s x 1 1 m", "-" + datatype.ErrWrongType},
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
