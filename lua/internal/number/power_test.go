package number

import (
	"math"
	"math/big"
	"testing"

	"pgregory.net/rapid"
)

// TestPowerIsRounded compares powers with whole exponents to those of math/big.
func TestPowerIsRounded(t *testing.T) {
	check := func(t rapid.TB, a float64, n int) {
		exact := big.NewFloat(1).SetPrec(400)
		for range max(n, -n) {
			exact.Mul(exact, big.NewFloat(a))
		}
		if n < 0 {
			exact.Quo(big.NewFloat(1), exact)
		}
		want, _ := exact.Float64()
		if got := Power(a, float64(n)); got != want {
			t.Errorf("%v^%d = %v, want %v", a, n, got, want)
		}
	}
	for n := -300; n <= 308; n++ {
		check(t, 10, n)
	}
	check(t, 1.0001, 10000)
	rapid.Check(t, func(t *rapid.T) {
		a := float64(rapid.IntRange(1, 9999).Draw(t, "thousandths")) / 1000
		check(t, math.Copysign(a, rapid.Float64Range(-1, 1).Draw(t, "sign")), rapid.IntRange(-90, 90).Draw(t, "n"))
	})
}
