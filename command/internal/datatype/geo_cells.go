package datatype

import "math"

// point is a place on the earth, in degrees.
type point struct{ lon, lat float64 }

// Places must be within these limits.
const (
	maxLon = 180
	maxLat = 85.05112878 // of the Mercator projection, which makes the map a square
)

func (p point) valid() bool {
	return math.Abs(p.lon) <= maxLon && math.Abs(p.lat) <= maxLat
}

// cell is a part of the map, which is divided into 2^step rows and as many columns.
type cell struct {
	row, column uint32 // from the south and from the west
	step        int
}

// finest is the step of the cells in scores. A score has 52 bits, which a float64 holds exactly.
const finest = 26

// cellAt returns the cell with a place. The map reaches from the southern latitude -north to north.
func cellAt(p point, step int, north float64) cell {
	size := float64(uint64(1) << step)
	return cell{
		row:    uint32((p.lat + north) / (2 * north) * size),
		column: uint32((p.lon + maxLon) / (2 * maxLon) * size),
		step:   step,
	}
}

// bits returns the bits of the column and the row in turn, the highest one of the column first.
func (x cell) bits() uint64 { return spread(x.row) | spread(x.column)<<1 }

// spread puts a zero before each bit.
func spread(n uint32) uint64 {
	x := uint64(n)
	x = (x | x<<16) & 0x0000ffff0000ffff
	x = (x | x<<8) & 0x00ff00ff00ff00ff
	x = (x | x<<4) & 0x0f0f0f0f0f0f0f0f
	x = (x | x<<2) & 0x3333333333333333
	return (x | x<<1) & 0x5555555555555555
}

// gather is the inverse of spread. It ignores every other bit.
func gather(x uint64) uint32 {
	x &= 0x5555555555555555
	x = (x | x>>1) & 0x3333333333333333
	x = (x | x>>2) & 0x0f0f0f0f0f0f0f0f
	x = (x | x>>4) & 0x00ff00ff00ff00ff
	x = (x | x>>8) & 0x0000ffff0000ffff
	return uint32(x | x>>16)
}

// score returns the score of a member at a place.
func (p point) score() float64 { return float64(cellAt(p, finest, maxLat).bits()) }

// pointAt returns the place of a member with a score: the center of its cell.
func pointAt(score float64) point {
	bits := uint64(score)
	low, high := cell{gather(bits), gather(bits >> 1), finest}.corners()
	return point{
		lon: max(-maxLon, min(maxLon, (low.lon+high.lon)/2)),
		lat: max(-maxLat, min(maxLat, (low.lat+high.lat)/2)),
	}
}

// corners returns the south-western and the north-eastern corner.
func (x cell) corners() (low, high point) {
	size := float64(uint64(1) << x.step)
	at := func(row, column float64) point {
		return point{-maxLon + column/size*(2*maxLon), -maxLat + row/size*(2*maxLat)}
	}
	return at(float64(x.row), float64(x.column)), at(float64(x.row)+1, float64(x.column)+1)
}

// scores returns the scores of the places in the cell: from least up to, but not including, most.
func (x cell) scores() (least, most float64) {
	shift := 2 * (finest - x.step)
	return float64(x.bits() << shift), float64((x.bits() + 1) << shift)
}

// neighbor returns the cell that lies some rows to the north and some columns to the east. Beyond
// the border the map starts again. Places exactly on the northern or eastern border have a row or
// column of their own there, which their neighbors in the other direction share.
func (x cell) neighbor(rows, columns int) cell {
	last := uint32(1)<<x.step - 1
	if rows != 0 {
		x.row = (x.row + uint32(rows)) & last
	}
	if columns != 0 {
		x.column = (x.column + uint32(columns)) & last
	}
	return x
}

// geohash returns the standard geohash, whose map reaches to the poles. It has 11 characters of 5
// bits. The last one is always 0, because three of its bits are unknown.
func (p point) geohash() string {
	const alphabet = "0123456789bcdefghjkmnpqrstuvwxyz"
	bits := cellAt(p, finest, 90).bits()
	var text [11]byte
	for i := range 10 {
		text[i] = alphabet[bits>>(47-5*i)&31]
	}
	text[10] = alphabet[0]
	return string(text[:])
}

const (
	earthRadius = 6372797.560856         // in meters
	degree      = float64(math.Pi) / 180 // in radians
)

// distance returns the distance between two places in meters, by the haversine formula.
func (p point) distance(q point) float64 {
	v := math.Sin((q.lon*degree - p.lon*degree) / 2)
	if v == 0 {
		return p.northward(q)
	}
	u := math.Sin((q.lat*degree - p.lat*degree) / 2)
	a := u*u + math.Cos(p.lat*degree)*math.Cos(q.lat*degree)*v*v
	return 2 * earthRadius * math.Asin(math.Sqrt(a))
}

// northward returns the distance between the latitudes of two places in meters.
func (p point) northward(q point) float64 {
	return earthRadius * math.Abs(q.lat*degree-p.lat*degree)
}
