package lua

import (
	"fmt"
	"math"
	"math/bits"

	"github.com/rldb/rldb/lua/internal/vm"
)

// bitFunctions returns the library bit, which works on integers of 32 bits.
func bitFunctions() functions {
	return functions{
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
func bitArg(l *vm.Machine, n int) uint32 {
	return uint32(math.Float64bits(l.Num(n) + (1<<52 + 1<<51)))
}

func pushBits(l *vm.Machine, a uint32) int { return l.PushNumber(float64(int32(a))) }

func ofBits(f func(uint32) uint32) vm.Native {
	return func(l *vm.Machine) int { return pushBits(l, f(bitArg(l, 1))) }
}

func ofAllBits(f func(a, b uint32) uint32) vm.Native {
	return func(l *vm.Machine) int {
		a := bitArg(l, 1)
		for i := 2; i <= l.Top(); i++ {
			a = f(a, bitArg(l, i))
		}
		return pushBits(l, a)
	}
}

func shift(f func(a uint32, n int) uint32) vm.Native {
	return func(l *vm.Machine) int { return pushBits(l, f(bitArg(l, 1), int(bitArg(l, 2)&31))) }
}

// bitToHex returns the last digits of a number. A negative number of digits stands for capital
// letters.
func bitToHex(l *vm.Machine) int {
	a, n, verb := bitArg(l, 1), 8, "%0*x"
	if l.Arg(2) != vm.Nil {
		n = int(int32(bitArg(l, 2)))
	}
	if n < 0 {
		n, verb = -n, "%0*X"
	}
	n = min(n, 8)
	if n <= 0 {
		return l.PushString("")
	}
	return l.PushString(fmt.Sprintf(verb, n, uint64(a)&(1<<(4*n)-1)))
}
