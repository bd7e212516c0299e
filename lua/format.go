package lua

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	vm "github.com/yuin/gopher-lua"
)

// stringFormat is string.format, whose formats are those of C.
func stringFormat(s *State, l *vm.LState) int {
	format := s.str(l, 1)
	var out bytes.Buffer
	for arg := 2; ; arg++ {
		var found bool
		format, found = copyText(&out, format)
		if !found {
			break
		}
		form := verbForm(l, format)
		if len(form) == len(format) || arg > l.GetTop() {
			s.argError(l, arg, "no value")
		}
		verb := format[len(form)]
		format = format[len(form)+1:]
		s.formatOne(l, &out, form, verb, arg)
	}
	s.meter.grow(l, out.Len())
	return pushString(l, out.String())
}

// copyText copies the text up to the next directive, and returns what follows its %.
func copyText(out *bytes.Buffer, format string) (rest string, found bool) {
	for {
		before, after, found := strings.Cut(format, "%")
		out.WriteString(before)
		if !found || !strings.HasPrefix(after, "%") {
			return after, found
		}
		out.WriteByte('%')
		format = after[1:]
	}
}

// verbForm returns the flags, width and precision at the start of a directive.
func verbForm(l *vm.LState, format string) string {
	n := len(format) - len(strings.TrimLeft(format, "-+ #0"))
	if n > 5 {
		l.RaiseError("invalid format (repeated flags)")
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
		l.RaiseError("invalid format (width or precision too long)")
	}
	return format[:n]
}

// formatOne writes one argument. form has the flags, the width and the precision.
func (s *State) formatOne(l *vm.LState, out *bytes.Buffer, form string, verb byte, arg int) {
	switch verb {
	case 'c':
		fmt.Fprintf(out, "%"+strings.Trim(form, "+ #0")+"s", string([]byte{byte(s.int(l, arg))}))
	case 'd', 'i':
		if form == "" {
			out.Write(strconv.AppendInt(out.AvailableBuffer(), int64(toInt(s.num(l, arg))), 10))
			return
		}
		fmt.Fprintf(out, "%"+form+"d", toInt(s.num(l, arg)))
	case 'u':
		fmt.Fprintf(out, "%"+form+"d", toUint(s.num(l, arg)))
	case 'o', 'x', 'X':
		fmt.Fprintf(out, "%"+form+string(verb), toUint(s.num(l, arg)))
	case 'e', 'E', 'f', 'g', 'G':
		formatFloat(out, form, verb, s.num(l, arg))
	case 'q':
		text := s.str(l, arg)
		s.room(l, out, 4*len(text))
		quote(out, text)
	case 's':
		text := s.str(l, arg)
		if form == "" && len(text) >= 100 {
			s.room(l, out, len(text))
			out.WriteString(text)
			return
		}
		text, _, _ = strings.Cut(text, "\x00")
		if form == "" {
			out.WriteString(text)
			return
		}
		writeString(out, form, text)
	default:
		l.RaiseError("invalid option '%%%c' to 'format'", verb)
	}
}

// writeString writes a string with a width and a precision in bytes. Those of package fmt are in
// characters.
func writeString(out *bytes.Buffer, form, text string) {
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
	return uint64(toInt(f))
}

func formatFloat(out *bytes.Buffer, form string, verb byte, f float64) {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		text := unusualNumber(f)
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
func quote(out *bytes.Buffer, text string) {
	out.WriteByte('"')
	for i := range len(text) {
		switch c := text[i]; c {
		case '"', '\\', '\n':
			out.WriteByte('\\')
			out.WriteByte(c)
		case '\r':
			out.WriteString(`\r`)
		case 0:
			out.WriteString(`\000`)
		default:
			out.WriteByte(c)
		}
	}
	out.WriteByte('"')
}
