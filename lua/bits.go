package lua

import (
	"fmt"
	"math"
	"math/bits"

	vm "github.com/yuin/gopher-lua"
)

// bitFunctions returns the library bit, which works on integers of 32 bits.
func bitFunctions() map[string]function {
	return map[string]function{
		"tobit": ofBits(func(a uint32) uint32 { return a }),
		"bnot":  ofBits(func(a uint32) uint32 { return ^a }),
		"bswap": ofBits(bits.ReverseBytes32),
		"band":  ofAllBits(func(a, b uint32) uint32 { return a & b }),
		"bor":   ofAllBits(func(a, b uint32) uint32 { return a | b }),
		"bxor":  ofAllBits(func(a, b uint32) uint32 { return a ^ b }),

		"lshift":  shift(func(a uint32, n int) uint32 { return a << n }),
		"rshift":  shift(func(a uint32, n int) uint32 { return a >> n }),
		"arshift": shift(func(a uint32, n int) uint32 { return uint32(int32(a) >> n) }),
		"rol":     shift(bits.RotateLeft32),
		"ror":     shift(func(a uint32, n int) uint32 { return bits.RotateLeft32(a, -n) }),

		"tohex": bitToHex,
	}
}

// bitArg returns argument n, rounded and reduced to 32 bits. The sum has the integer in its last bits.
func (s *State) bitArg(l *vm.LState, n int) uint32 {
	return uint32(math.Float64bits(s.num(l, n) + (1<<52 + 1<<51)))
}

func pushBits(l *vm.LState, a uint32) int { return push(l, float64(int32(a))) }

func ofBits(f func(uint32) uint32) function {
	return func(s *State, l *vm.LState) int { return pushBits(l, f(s.bitArg(l, 1))) }
}

func ofAllBits(f func(a, b uint32) uint32) function {
	return func(s *State, l *vm.LState) int {
		a := s.bitArg(l, 1)
		for i := 2; i <= l.GetTop(); i++ {
			a = f(a, s.bitArg(l, i))
		}
		return pushBits(l, a)
	}
}

func shift(f func(a uint32, n int) uint32) function {
	return func(s *State, l *vm.LState) int { return pushBits(l, f(s.bitArg(l, 1), int(s.bitArg(l, 2)&31))) }
}

// bitToHex returns the last digits of a number. A negative number of digits stands for capital
// letters.
func bitToHex(s *State, l *vm.LState) int {
	a, n, verb := s.bitArg(l, 1), 8, "%0*x"
	if l.Get(2) != vm.LNil {
		n = int(int32(s.bitArg(l, 2)))
	}
	if n < 0 {
		n, verb = -n, "%0*X"
	}
	n = min(n, 8)
	if n <= 0 {
		return pushString(l, "")
	}
	return pushString(l, fmt.Sprintf(verb, n, uint64(a)&(1<<(4*n)-1)))
}
