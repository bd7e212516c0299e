package lua

import (
	"math"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
)

func mathFunctions() functions {
	return functions{
		"abs": of(math.Abs), "acos": of(math.Acos), "asin": of(math.Asin), "atan": of(math.Atan),
		"ceil": of(math.Ceil), "cos": of(math.Cos), "cosh": of(math.Cosh), "exp": of(math.Exp),
		"floor": of(math.Floor), "log": of(logarithm), "log10": of(log10), "sin": of(math.Sin),
		"sinh": of(math.Sinh), "sqrt": of(math.Sqrt), "tan": of(math.Tan), "tanh": of(math.Tanh),
		"deg": of(func(f float64) float64 { return f / (math.Pi / 180) }),
		"rad": of(func(f float64) float64 { return f * (math.Pi / 180) }),

		"atan2": ofTwo(math.Atan2), "fmod": ofTwo(fmod), "mod": ofTwo(fmod), "pow": ofTwo(number.Power),
		"ldexp": ofTwo(func(f, e float64) float64 { return math.Ldexp(f, int(int32(number.ToInt(e)))) }),

		"max": extreme(func(a, b float64) bool { return a > b }),
		"min": extreme(func(a, b float64) bool { return a < b }),

		"frexp": mathFrexp, "modf": mathModf, "random": mathRandom, "randomseed": mathRandomSeed,
	}
}

func fmod(a, b float64) float64 { return number.Invalid(math.Mod(a, b), a, b) }

func logarithm(f float64) float64 { return number.Invalid(math.Log(f), f, f) }

// log10 is exact for powers of ten, which math.Log10 is not.
func log10(f float64) float64 {
	x := math.Log10(f)
	if n := math.Round(x); math.Abs(n) < 309 && math.Pow10(int(n)) == f {
		return n
	}
	return x
}

func of(f func(float64) float64) vm.Native {
	return func(l *vm.Machine) int { return l.PushNumber(f(l.Num(1))) }
}

func ofTwo(f func(a, b float64) float64) vm.Native {
	return func(l *vm.Machine) int { return l.PushNumber(f(l.Num(1), l.Num(2))) }
}

func extreme(better func(a, b float64) bool) vm.Native {
	return func(l *vm.Machine) int {
		best := l.Num(1)
		for i := 2; i <= l.Top(); i++ {
			if f := l.Num(i); better(f, best) {
				best = f
			}
		}
		return l.PushNumber(best)
	}
}

func mathFrexp(l *vm.Machine) int {
	fraction, exponent := math.Frexp(l.Num(1))
	l.PushNumber(fraction)
	return 1 + l.PushNumber(float64(exponent))
}

func mathModf(l *vm.Machine) int {
	f := l.Num(1)
	whole, fraction := math.Trunc(f), 0.0
	if !math.IsInf(f, 0) {
		fraction = math.Copysign(f-whole, f)
	}
	l.PushNumber(whole)
	return 1 + l.PushNumber(fraction)
}

// random is the generator of Redis, which is that of C's lrand48.
type random uint64

func (r *random) seed(n int32) { *r = random(uint32(n))<<16 | 0x330E }

// next returns a number of 31 bits.
func (r *random) next() uint32 {
	*r = (*r*0x5DEECE66D + 0xB) & (1<<48 - 1)
	return uint32(*r >> 17)
}

func mathRandom(l *vm.Machine) int {
	const most = math.MaxInt32
	f := float64(stateOf(l).random.next()%most) / most
	low, high := 1, 0
	switch l.Top() {
	case 0:
		return l.PushNumber(f)
	case 1:
		high = l.Int(1)
	case 2:
		low, high = l.Int(1), l.Int(2)
	default:
		l.Errorf("wrong number of arguments")
	}
	if low > high {
		l.ArgError(l.Top(), "interval is empty")
	}
	return l.PushNumber(math.Floor(f*(float64(high)-float64(low)+1)) + float64(low))
}

func mathRandomSeed(l *vm.Machine) int {
	stateOf(l).random.seed(int32(l.Int(1)))
	return 0
}
