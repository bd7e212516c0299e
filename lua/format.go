package lua

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
)

// stringFormat is string.format, whose formats are those of C.
func stringFormat(l *vm.Machine) int {
	format := l.Str(1)
	out := l.Buffer()
	for arg := 2; ; arg++ {
		var found bool
		l.Spend(16)
		format, found = copyText(out, format)
		if !found {
			break
		}
		form := verbForm(l, format)
		if len(form) == len(format) || arg > l.Top() {
			l.ArgError(arg, "no value")
		}
		verb := format[len(form)]
		format = format[len(form)+1:]
		formatOne(l, out, form, verb, arg)
	}
	return l.Push(out.Finish())
}

// copyText copies the text up to the next directive, and returns what follows its %.
func copyText(out vm.Buffer, format string) (rest string, found bool) {
	for {
		before, after, found := strings.Cut(format, "%")
		out.WriteString(before)
		if !found || !strings.HasPrefix(after, "%") {
			return after, found
		}
		out.Byte('%')
		format = after[1:]
	}
}

// verbForm returns the flags, width and precision at the start of a directive.
func verbForm(l *vm.Machine, format string) string {
	n := len(format) - len(strings.TrimLeft(format, "-+ #0"))
	if n > 5 {
		l.Errorf("invalid format (repeated flags)")
	}
	digits := func() {
		for i := 0; i < 2 && n < len(format) && isDigit(format[n]); i++ {
			n++
		}
	}
	digits()
	if n < len(format) && format[n] == '.' {
		n++
		digits()
	}
	if n < len(format) && isDigit(format[n]) {
		l.Errorf("invalid format (width or precision too long)")
	}
	return format[:n]
}

// formatOne writes one argument. form has the flags, the width and the precision.
func formatOne(l *vm.Machine, out vm.Buffer, form string, verb byte, arg int) {
	switch verb {
	case 'c':
		size, _, _ := strings.Cut(form, ".")
		writeString(out, size, strings.TrimPrefix(string([]byte{byte(l.Int(arg))}), "\x00"))
	case 'd', 'i':
		if form == "" {
			var digits [20]byte
			out.Write(strconv.AppendInt(digits[:0], int64(l.Int(arg)), 10))
			return
		}
		fmt.Fprintf(out, "%"+form+"d", number.ToInt(l.Num(arg)))
	case 'u':
		fmt.Fprintf(out, "%"+form+"d", toUint(l.Num(arg)))
	case 'o', 'x', 'X':
		fmt.Fprintf(out, "%"+form+string(verb), toUint(l.Num(arg)))
	case 'e', 'E', 'f', 'g', 'G':
		formatFloat(out, form, verb, l.Num(arg))
	case 'q':
		text := l.Str(arg)
		l.Spend(len(text))
		quote(out, text)
	case 's':
		text := l.Str(arg)
		if len(text) >= 100 && !strings.Contains(form, ".") {
			out.WriteString(text)
			return
		}
		text, _, _ = strings.Cut(text[:min(len(text), 100)], "\x00")
		if form == "" {
			out.WriteString(text)
			return
		}
		writeString(out, form, text)
	default:
		l.Errorf("invalid option '%%%c' to 'format'", verb)
	}
}

// writeString writes a string with a width and a precision in bytes. Those of package fmt are in
// characters.
func writeString(out vm.Buffer, form, text string) {
	left := strings.Contains(form, "-")
	sizes, after, cut := strings.Cut(strings.TrimLeft(form, "-+ #0"), ".")
	width, _ := strconv.Atoi(sizes) // no digits mean 0
	if cut {
		precision, _ := strconv.Atoi(after)
		text = text[:min(len(text), precision)]
	}
	pad := strings.Repeat(" ", max(width-len(text), 0))
	if left {
		out.WriteString(text + pad)
		return
	}
	out.WriteString(pad + text)
}

// toUint converts a number as C does: negative numbers count from the largest one down.
func toUint(f float64) uint64 {
	if f >= 1<<63 && f < 1<<64 {
		return uint64(f)
	}
	return uint64(number.ToInt(f))
}

func formatFloat(out vm.Buffer, form string, verb byte, f float64) {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		text := number.Unusual(f)
		if verb < 'a' {
			text = strings.ToUpper(text)
		}
		if f > 0 && strings.Contains(form, "+") {
			text = "+" + text
		}
		size, _, _ := strings.Cut(form, ".")
		writeString(out, size, text)
		return
	}
	if !strings.Contains(form, ".") {
		form += ".6"
	}
	fmt.Fprintf(out, "%"+form+string(verb), f)
}

// quote writes a string such that Lua can read it.
func quote(out vm.Buffer, text string) {
	out.Byte('"')
	for i := range len(text) {
		switch c := text[i]; c {
		case '"', '\\', '\n':
			out.Byte('\\')
			out.Byte(c)
		case '\r':
			out.WriteString(`\r`)
		case 0:
			out.WriteString(`\000`)
		default:
			out.Byte(c)
		}
	}
	out.Byte('"')
}
