package datatype

import (
	"cmp"
	"slices"

	"github.com/rldb/rldb/collection"
)

// geoSearch holds the arguments of GEOSEARCH, GEORADIUS and their relatives.
type geoSearch struct {
	z    *collection.SortedSet
	area area
	unit float64 // in meters

	center string // the option that gave the area its center; "" if none has
	shaped bool   // the area is a circle or a box

	withDist, withHash bool
	withCoord, any     bool
	order              int   // 1: nearest first, -1: farthest first, 0: any
	count              int64 // 0: all

	storeAt   int // the index of the key for the result; -1: none
	storeDist bool

	found []geoMatch
}

// geoMatch is a member in the area.
type geoMatch struct {
	collection.Member
	at   point
	dist float64 // from the center, in meters
}

func cmdGeoSearch(c *Call) {
	s := &geoSearch{z: c.sortedSet(0), storeAt: -1}
	s.run(c, 2, s.searchOption)
}

func cmdGeoSearchStore(c *Call) {
	s := &geoSearch{z: c.sortedSet(1), storeAt: 0}
	s.run(c, 3, s.searchOption)
}

func cmdGeoRadius(c *Call) {
	s := &geoSearch{z: c.sortedSet(0), storeAt: -1, center: "arguments"}
	s.area.center = c.pointArg(2)
	s.circle(c, 4)
	s.run(c, 6, s.radiusOption)
}

func cmdGeoRadiusByMember(c *Call) {
	s := &geoSearch{z: c.sortedSet(0), storeAt: -1, center: "arguments", shaped: true}
	if s.z.Len() > 0 { // without a key, Redis does not look at the circle
		s.around(c, 2)
		s.circle(c, 3)
	}
	s.run(c, 5, s.radiusOption)
}

// run parses the options from argument i on, searches, and replies or stores the result.
func (s *geoSearch) run(c *Call, i int, option func(c *Call, i int) int) {
	for i < len(c.Args) && !c.Failed {
		words := option(c, i)
		if words == 0 {
			c.Fail(ErrSyntax)
		}
		i += words
	}
	s.check(c)
	if c.Failed {
		return
	}
	if s.count > 0 && s.order == 0 && !s.any {
		s.order = 1
	}
	if s.z.Len() > 0 {
		s.search()
		s.trim()
	}
	if s.storeAt < 0 {
		s.reply(c)
		return
	}
	event := "georadiusstore"
	if c.Row.Name == "geosearchstore" {
		event = "geosearchstore"
	}
	c.storeScored(s.storeAt, s.stored(), event)
}

// check replies an error if options are missing, or do not go together.
func (s *geoSearch) check(c *Call) {
	if s.storeAt >= 0 && (s.withDist || s.withHash || s.withCoord) {
		what := "STORE option in GEORADIUS"
		if c.Row.Name == "geosearchstore" {
			what = "GEOSEARCHSTORE"
		}
		c.Fail("ERR " + what + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
	}
	if s.center == "" {
		c.Fail("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + Clean(c.Args[0]))
	}
	if !s.shaped {
		c.Fail("ERR exactly one of BYRADIUS and BYBOX can be specified for " + Clean(c.Args[0]))
	}
	if s.any && s.count == 0 {
		c.Fail("ERR the ANY argument requires COUNT argument")
	}
}

// option parses an option of all commands at argument i. It returns the number of its words, or 0 if
// it is invalid.
func (s *geoSearch) option(c *Call, i int) int {
	switch {
	case c.Is(i, "ASC"):
		s.order = 1
		return 1
	case c.Is(i, "DESC"):
		s.order = -1
		return 1
	}
	return c.Option(i, []any{"WITHDIST", &s.withDist, "WITHHASH", &s.withHash, "WITHCOORD", &s.withCoord, "ANY", &s.any,
		"COUNT", func(i int) {
			s.count = c.IntArg(i)
			if s.count <= 0 {
				c.Fail("ERR COUNT must be > 0")
			}
		}})
}

// radiusOption is option for GEORADIUS and GEORADIUSBYMEMBER.
func (s *geoSearch) radiusOption(c *Call, i int) int {
	if dist := c.Is(i, "STOREDIST"); (dist || c.Is(i, "STORE")) && c.Row.has(Write) && i+1 < len(c.Args) {
		s.storeAt, s.storeDist = 1, dist
		return 2
	}
	return s.option(c, i)
}

// geoRadiusKeys is the KeysFunc of GEORADIUS and GEORADIUSBYMEMBER: the first argument, and that of
// the last STORE or STOREDIST.
func geoRadiusKeys(args [][]byte, pos []int) ([]int, bool) {
	pos, store := append(pos, 1), 0
	for i := 5; i+1 < len(args); i++ {
		if IndexFold(args[i], []string{"STORE", "STOREDIST"}) >= 0 {
			i++
			store = i
		}
	}
	if store > 0 {
		pos = append(pos, store)
	}
	return pos, true
}

// searchOption is option for GEOSEARCH and GEOSEARCHSTORE.
func (s *geoSearch) searchOption(c *Call, i int) int {
	more := len(c.Args) - i - 1
	switch {
	case c.Is(i, "FROMMEMBER") && more >= 1 && s.center != "FROMLONLAT":
		s.center = "FROMMEMBER"
		if s.z.Len() > 0 {
			s.around(c, i+1)
		}
		return 2
	case c.Is(i, "FROMLONLAT") && more >= 2 && s.center != "FROMMEMBER":
		s.center, s.area.center = "FROMLONLAT", c.pointArg(i+1)
		return 3
	case c.Is(i, "BYRADIUS") && more >= 2 && !s.area.isBox:
		s.circle(c, i+1)
		return 3
	case c.Is(i, "BYBOX") && more >= 3 && (s.area.isBox || !s.shaped):
		s.box(c, i+1)
		return 4
	case c.Is(i, "STOREDIST") && s.storeAt >= 0:
		s.storeDist = true
		return 1
	}
	return s.option(c, i)
}

// around sets the center to the place of the member in argument i.
func (s *geoSearch) around(c *Call, i int) {
	p, ok := pointOf(s.z, c.Args[i])
	if !ok {
		c.Fail("ERR could not decode requested zset member")
	}
	s.area.center = p
}

// circle reads a radius and its unit from argument i on.
func (s *geoSearch) circle(c *Call, i int) {
	radius := c.floatOr(i, "ERR need numeric radius")
	if radius < 0 {
		c.Fail("ERR radius cannot be negative")
	}
	s.unit, s.shaped = c.unitArg(i+1), true
	s.area.radius = radius * s.unit
}

// box reads width, height and their unit from argument i on.
func (s *geoSearch) box(c *Call, i int) {
	width, height := c.floatOr(i, "ERR need numeric width"), c.floatOr(i+1, "ERR need numeric height")
	if width < 0 || height < 0 {
		c.Fail("ERR height or width cannot be negative")
	}
	s.unit, s.shaped = c.unitArg(i+2), true
	s.area.isBox, s.area.width, s.area.height = true, width*s.unit, height*s.unit
}

// search finds the members in the area.
func (s *geoSearch) search() {
	for _, x := range s.area.cells() {
		least, most := x.scores()
		for member, score := range s.z.From(scoreCut{score: least}.position(s.z)) {
			if s.any && int64(len(s.found)) >= s.count {
				return
			}
			if score >= most {
				break
			}
			p := pointAt(score)
			if dist, inside := s.area.distance(p); inside {
				if n := len(s.found); n == cap(s.found) {
					s.found = slices.Grow(s.found, n+1) // append would copy many members more often
				}
				s.found = append(s.found, geoMatch{collection.Member{Name: member, Score: score}, p, dist})
				if s.count > 0 && int64(len(s.found)/2) > s.count {
					s.trim() // so that a small count needs little time and memory
				}
			}
		}
	}
}

// trim sorts the members that were found so far, and keeps the first ones.
func (s *geoSearch) trim() {
	if s.order != 0 {
		slices.SortStableFunc(s.found, func(a, b geoMatch) int { return s.order * cmp.Compare(a.dist, b.dist) })
	}
	if s.count > 0 && int64(len(s.found)) > s.count {
		s.found = s.found[:s.count]
	}
}

// stored returns the members with the scores that they get in the result.
func (s *geoSearch) stored() []collection.Member {
	all := make([]collection.Member, len(s.found))
	for i, m := range s.found {
		all[i] = m.Member
		if s.storeDist {
			all[i].Score = m.dist / s.unit
		}
	}
	return all
}

func (s *geoSearch) reply(c *Call) {
	parts := 1 + bit(s.withDist) + bit(s.withHash) + bit(s.withCoord)
	c.W.Array(len(s.found))
	for _, m := range s.found {
		if parts > 1 {
			c.W.Array(parts)
		}
		c.W.Bulk(m.Name)
		if s.withDist {
			c.replyDistance(m.dist / s.unit)
		}
		if s.withHash {
			c.W.Int(int64(m.Score))
		}
		if s.withCoord {
			c.replyPoint(m.at)
		}
	}
}
