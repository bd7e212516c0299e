package datatype

import "math"

// area is the circle or the box of a search. Lengths are in meters.
type area struct {
	center        point
	radius        float64 // of a circle
	width, height float64 // of a box
	isBox         bool
}

// distance returns the distance of a place from the center, and whether the area contains the place.
func (a *area) distance(p point) (d float64, inside bool) {
	if !a.isBox {
		d = a.center.distance(p)
		return d, d <= a.radius
	}
	sameLat := point{a.center.lon, p.lat}
	if p.northward(a.center) > a.height/2 || p.distance(sameLat) > a.width/2 {
		return 0, false
	}
	return a.center.distance(p), true
}

// reach returns the greatest distance from the center.
func (a *area) reach() float64 {
	if a.isBox {
		return math.Sqrt(a.width/2*(a.width/2) + a.height/2*(a.height/2))
	}
	return a.radius
}

// bounds returns the corners of a box that contains the area.
func (a *area) bounds() (low, high point) {
	north, east := a.radius, a.radius
	if a.isBox {
		north, east = a.height/2, a.width/2
	}
	lat := north / earthRadius / degree
	widest := a.center.lat + lat // the degrees of longitude are shortest near the pole
	if a.center.lat < 0 {
		widest = a.center.lat - lat
	}
	lon := east / earthRadius / math.Cos(widest*degree) / degree
	return point{a.center.lon - lon, a.center.lat - lat}, point{a.center.lon + lon, a.center.lat + lat}
}

// step returns the step of cells that are about as large as the area.
func (a *area) step() int {
	const equator = 20037726.37 // half of its length in the Mercator projection
	reach := a.reach()
	if reach == 0 {
		return finest
	}
	step := -1
	for ; reach < equator; reach *= 2 {
		step++
	}
	if lat := math.Abs(a.center.lat); lat > 80 {
		step -= 2
	} else if lat > 66 {
		step--
	}
	return max(1, min(finest, step))
}

// cells returns cells that together contain the area: the one with its center, and its neighbors as
// far as the area reaches. They are in the order in which Redis searches them, because replies that
// are not sorted show it.
func (a *area) cells() []cell {
	low, high := a.bounds()
	step := a.step()
	middle := cellAt(a.center, step, maxLat)
	if step > 1 && !middle.surrounds(low, high) {
		step--
		middle = cellAt(a.center, step, maxLat)
	}
	from, to := middle.corners()
	cells := []cell{middle}
	for _, d := range [...]struct{ rows, columns int }{
		{1, 0}, {-1, 0}, {0, 1}, {0, -1}, {1, 1}, {1, -1}, {-1, 1}, {-1, -1},
	} {
		beyond := d.rows < 0 && from.lat < low.lat || d.rows > 0 && to.lat > high.lat ||
			d.columns < 0 && from.lon < low.lon || d.columns > 0 && to.lon > high.lon
		next := middle.neighbor(d.rows, d.columns)
		if step >= 2 && beyond || next == cells[len(cells)-1] && len(cells) > 1 {
			continue
		}
		cells = append(cells, next)
	}
	return cells
}

// surrounds reports whether the cell and its neighbors contain a box.
func (x cell) surrounds(low, high point) bool {
	_, north := x.neighbor(1, 0).corners()
	south, _ := x.neighbor(-1, 0).corners()
	_, east := x.neighbor(0, 1).corners()
	west, _ := x.neighbor(0, -1).corners()
	return north.lat >= high.lat && south.lat <= low.lat && east.lon >= high.lon && west.lon <= low.lon
}
