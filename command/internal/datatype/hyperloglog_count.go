package datatype

import "math"

// hllRegisters are the registers of one or more HyperLogLogs.
type hllRegisters [hllSize]byte

// merge raises registers to those of a HyperLogLog. It returns false if that is damaged.
func (all *hllRegisters) merge(h *hyperLogLog) bool {
	return h.each(func(i, n int, rank byte) {
		for ; n > 0 && rank > 0; n-- {
			all[i] = max(all[i], rank)
			i++
		}
	})
}

// count estimates the number of elements.
func (all *hllRegisters) count() int64 {
	var ranks hllRanks
	for _, rank := range all {
		ranks[rank]++
	}
	return ranks.count()
}

// count estimates the number of elements. ok is false if the value is damaged.
func (h *hyperLogLog) count() (n int64, ok bool) {
	var ranks hllRanks
	ok = h.each(func(_, n int, rank byte) { ranks[rank] += n })
	return ranks.count(), ok
}

// hllRanks has the number of registers with each rank.
type hllRanks [64]int

// count is the improved raw estimator of Otmar Ertl, "New cardinality estimation algorithms for
// HyperLogLog sketches", 2017.
func (ranks *hllRanks) count() int64 {
	const highest = 64 - hllIndexBits // one more is a hash without ones
	z := hllSize * tau(float64(hllSize-ranks[highest+1])/hllSize)
	for rank := highest; rank > 0; rank-- {
		z = (z + float64(ranks[rank])) / 2
	}
	z += hllSize * sigma(float64(ranks[0])/hllSize)
	return int64(math.Round(hllSize * hllSize / (2 * math.Ln2) / z))
}

// sigma corrects the estimate for registers that are 0. x is their share.
func sigma(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	sum, y := x, 1.0
	for last := -1.0; sum != last; y += y {
		x *= x
		last, sum = sum, sum+x*y
	}
	return sum
}

// tau corrects the estimate for registers with the highest possible rank. x is the share of others.
func tau(x float64) float64 {
	if x == 0 || x == 1 {
		return 0
	}
	sum, y := 1-x, 1.0
	for last := -1.0; sum != last; {
		x, y = math.Sqrt(x), y/2
		last, sum = sum, sum-(1-x)*(1-x)*y
	}
	return sum / 3
}
