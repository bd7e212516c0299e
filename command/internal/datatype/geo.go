package datatype

import (
	"fmt"
	"math/big"
	"strconv"

	"github.com/rldb/rldb/collection"
)

// geoRows returns the rows of the commands on places. They are members of sorted sets, whose scores
// are their cells.
func geoRows() []Row {
	const (
		step    = "O(log(N)) for each member in a sorted set of N."
		search  = "O(N+log(M)) with N members near the area in a sorted set of M."
		options = " [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT=count:integer] [ANY] [order(ASC|DESC)]"
		units   = " unit(M|KM|FT|MI)"
		circle  = " radius:double" + units
		area    = " from(FROMMEMBER=member|FROMLONLAT=point{longitude:double latitude:double})" +
			" by(BYRADIUS=circle{radius:double" + units + "}|BYBOX=box{width:double height:double" + units + "})"
		stores = " [STORE=key] [STOREDIST=key]"
		place  = "key longitude:double latitude:double"
	)
	return []Row{
		{Name: "geoadd", Arity: -5, Flags: Write | DenyOOM, Access: "RW update", Run: cmdGeoAdd,
			Since: "3.2.0", Complexity: step,
			Syntax:  "key [condition(NX|XX)] [CH] data{longitude:double latitude:double member}...",
			Summary: "Adds places to a sorted set, or moves them."},
		{Name: "geopos", Arity: -2, Flags: ReadOnly, Access: "RO access", Run: cmdGeoPos,
			Since: "3.2.0", Complexity: "O(N) with N members.", Syntax: "key [member...]",
			Summary: "Returns the longitude and latitude of members."},
		{Name: "geodist", Arity: -4, Flags: ReadOnly, Access: "RO access", Run: cmdGeoDist,
			Since: "3.2.0", Complexity: "O(1)", Syntax: "key member1 member2 [unit(M|KM|FT|MI)]",
			Summary: "Returns the distance between two members."},
		{Name: "geohash", Arity: -2, Flags: ReadOnly, Access: "RO access", Run: cmdGeoHash,
			Since: "3.2.0", Complexity: "O(N) with N members.", Syntax: "key [member...]",
			Summary: "Returns the geohash strings of members."},
		{Name: "geosearch", Arity: -7, Flags: ReadOnly, Access: "RO access", Run: cmdGeoSearch,
			Since: "6.2.0", Complexity: search, Syntax: "key" + area + options,
			Summary: "Returns the members in a circle or a box."},
		{Name: "geosearchstore", Arity: -8, Flags: Write | DenyOOM, Last: 2, Access: "OW update;RO access",
			Run: cmdGeoSearchStore, Since: "6.2.0", Complexity: search,
			Syntax:  "destination:key source:key" + area + " [COUNT=count:integer] [ANY] [order(ASC|DESC)] [STOREDIST]",
			Summary: "Stores the members in a circle or a box as a sorted set."},
		{Name: "georadius", Arity: -6, Flags: Write | DenyOOM | Movable, First: 1, Last: 1, Step: 1,
			Keys: geoRadiusKeys, Access: "RO access;OW update;OW update", Run: cmdGeoRadius,
			Since: "3.2.0", Complexity: search, Syntax: place + circle + options + stores,
			Summary: "Returns the members in a circle around a place, or stores them."},
		{Name: "georadius_ro", Arity: -6, Flags: ReadOnly, Access: "RO access", Run: cmdGeoRadius,
			Since: "3.2.10", Complexity: search, Syntax: place + circle + options,
			Summary: "Returns the members in a circle around a place."},
		{Name: "georadiusbymember", Arity: -5, Flags: Write | DenyOOM | Movable, First: 1, Last: 1, Step: 1,
			Keys: geoRadiusKeys, Access: "RO access;OW update;OW update", Run: cmdGeoRadiusByMember,
			Since: "3.2.0", Complexity: search, Syntax: "key member" + circle + options + stores,
			Summary: "Returns the members in a circle around one of them, or stores them."},
		{Name: "georadiusbymember_ro", Arity: -5, Flags: ReadOnly, Access: "RO access", Run: cmdGeoRadiusByMember,
			Since: "3.2.10", Complexity: search, Syntax: "key member" + circle + options,
			Summary: "Returns the members in a circle around one of them."},
	}
}

func cmdGeoAdd(c *Call) {
	var o zadd
	i := c.leadingOptions(2, "NX", &o.nx, "XX", &o.xx, "CH", &o.ch)
	if n := len(c.Args) - i; n == 0 || n%3 != 0 || o.nx && o.xx {
		c.Fail(ErrSyntax)
	}
	var members []collection.Member
	for ; i < len(c.Args) && !c.Failed; i += 3 {
		members = append(members, collection.Member{Name: c.Args[i+2], Score: c.pointArg(i).score()})
	}
	if !c.Failed {
		o.apply(c, members)
	}
}

// pointArg returns arguments i and i+1, longitude and latitude, as a place.
func (c *Call) pointArg(i int) point {
	p := point{c.floatArg(i), c.floatArg(i + 1)}
	if !p.valid() {
		c.Fail(fmt.Sprintf("ERR invalid longitude,latitude pair %s,%s", sixDecimals(p.lon), sixDecimals(p.lat)))
	}
	return p
}

// sixDecimals formats a number as C's printf does with %f.
func sixDecimals(f float64) string {
	if f-f != 0 { // infinite
		return string(AppendFloat(nil, f))
	}
	return strconv.FormatFloat(f, 'f', 6, 64)
}

// unitArg returns how many meters the unit in argument i has.
func (c *Call) unitArg(i int) float64 {
	const wrong = "ERR unsupported unit provided. please use M, KM, FT, MI"
	if k := c.Choice(i, wrong, "M", "KM", "FT", "MI"); k >= 0 {
		return [...]float64{1, 1000, 0.3048, 1609.34}[k]
	}
	return 1
}

// pointOf returns the place of a member.
func pointOf(z *collection.SortedSet, member []byte) (p point, ok bool) {
	score, ok := z.Score(member)
	return pointAt(score), ok
}

func cmdGeoPos(c *Call) {
	z := c.sortedSet(0)
	c.W.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		if p, ok := pointOf(z, member); ok {
			c.replyPoint(p)
		} else {
			c.W.NullArray()
		}
	}
}

// replyPoint replies longitude and latitude with up to 17 decimals.
func (c *Call) replyPoint(p point) {
	c.W.Array(2)
	c.replyNumber(appendLongDouble(nil, big.NewFloat(p.lon)))
	c.replyNumber(appendLongDouble(nil, big.NewFloat(p.lat)))
}

func cmdGeoDist(c *Call) {
	unit := 1.0
	if len(c.Args) == 5 {
		unit = c.unitArg(4)
	} else if len(c.Args) > 5 {
		c.Fail(ErrSyntax)
	}
	if c.Failed {
		return
	}
	z := c.sortedSet(0)
	a, okA := pointOf(z, c.Args[2])
	b, okB := pointOf(z, c.Args[3])
	if okA && okB {
		c.replyDistance(a.distance(b) / unit)
	} else {
		c.W.Null()
	}
}

func (c *Call) replyDistance(d float64) { c.W.Bulk(strconv.AppendFloat(nil, d, 'f', 4, 64)) }

func cmdGeoHash(c *Call) {
	z := c.sortedSet(0)
	c.W.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		if p, ok := pointOf(z, member); ok {
			c.W.BulkString(p.geohash())
		} else {
			c.W.Null()
		}
	}
}
