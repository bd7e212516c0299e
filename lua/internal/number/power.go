package number

import "math"

// Power is a^b. The error of math.Pow grows with the exponent, so that 10^33 would not be 1e33. The whole part of the
// exponent is therefore applied with twice the precision.
func Power(a, b float64) float64 {
	rough := math.Pow(a, b)
	whole, fraction := math.Modf(b)
	if rough == 0 || math.IsInf(rough, 0) || math.IsNaN(rough) || b > -1 && b < 3 || !(math.Abs(whole) < 1<<40) {
		return Invalid(rough, a, b)
	}
	result, square := wide{high: 1}, wide{high: a}.normal()
	for n := uint64(math.Abs(whole)); n > 0; n >>= 1 {
		if n&1 == 1 {
			result = result.times(square)
		}
		square = square.times(square)
	}
	if whole < 0 {
		result = result.inverse()
	}
	result = result.times(wide{high: math.Pow(a, fraction)}.normal())
	return math.Ldexp(result.high, int(result.exponent))
}

// wide is the number (high + low) * 2^exponent. low is what high has lost by rounding.
type wide struct {
	high, low float64
	exponent  int64
}

// normal returns the same number with a high part between 0.5 and 1, which is the rounded sum of both parts.
func (x wide) normal() wide {
	sum := x.high + x.low
	rest := x.low - (sum - x.high)
	high, shift := math.Frexp(sum)
	return wide{high, math.Ldexp(rest, -shift), x.exponent + int64(shift)}
}

func (x wide) times(y wide) wide {
	high := float64(x.high * y.high) // the conversion keeps the compiler from fusing it
	low := math.FMA(x.high, y.high, -high) + x.high*y.low + x.low*y.high
	return wide{high, low, x.exponent + y.exponent}.normal()
}

func (x wide) inverse() wide {
	high := 1 / x.high
	rest := math.FMA(-high, x.high, 1) - high*x.low
	return wide{high, high * rest, -x.exponent}.normal()
}
