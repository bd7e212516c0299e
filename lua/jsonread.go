package lua

import (
	"strings"
	"unicode/utf8"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
)

func jsonDecode(l *vm.Machine) int {
	if l.Top() != 1 {
		l.ArgError(1, "expected 1 argument")
	}
	r := jsonReader{l: l, options: &stateOf(l).json, text: l.Str(1)}
	if len(r.text) >= 2 && (r.text[0] == 0 || r.text[1] == 0) {
		l.Errorf("JSON parser does not support UTF-16 or UTF-32")
	}
	l.Spend(len(r.text) >> 2)
	l.Hold()
	r.next()
	v := r.value()
	l.Release()
	r.next()
	if r.token != jsonEnd {
		r.fail("the end")
	}
	return l.Push(v)
}

// jsonToken is a kind of token.
type jsonToken uint8

const (
	jsonNone jsonToken = iota
	jsonObject
	jsonObjectEnd
	jsonArray
	jsonArrayEnd
	jsonString
	jsonNumber
	jsonTrueFalse
	jsonNull
	jsonColon
	jsonComma
	jsonEnd
	jsonBadToken
	jsonBadNumber
	jsonOpenString
	jsonBadUnicode
	jsonBadEscape
)

// jsonTokenNames has the names that errors show.
var jsonTokenNames = [...]string{
	jsonObject:     "T_OBJ_BEGIN",
	jsonObjectEnd:  "T_OBJ_END",
	jsonArray:      "T_ARR_BEGIN",
	jsonArrayEnd:   "T_ARR_END",
	jsonString:     "T_STRING",
	jsonNumber:     "T_NUMBER",
	jsonTrueFalse:  "T_BOOLEAN",
	jsonNull:       "T_NULL",
	jsonColon:      "T_COLON",
	jsonComma:      "T_COMMA",
	jsonEnd:        "T_END",
	jsonBadToken:   "invalid token",
	jsonBadNumber:  "invalid number",
	jsonOpenString: "unexpected end of string",
	jsonBadUnicode: "invalid unicode escape code",
	jsonBadEscape:  "invalid escape code",
}

var jsonSigns = [256]jsonToken{'{': jsonObject, '}': jsonObjectEnd, '[': jsonArray, ']': jsonArrayEnd,
	':': jsonColon, ',': jsonComma, 0: jsonEnd}

// jsonReader reads a text token by token.
type jsonReader struct {
	options *jsonOptions
	l       *vm.Machine
	text    string
	at      int // the position after the token
	token   jsonToken
	from    int      // the position of the token
	v       vm.Value // its value
	depth   int
}

func (r *jsonReader) fail(want string) {
	r.l.Errorf("Expected %s but found %s at character %d", want, jsonTokenNames[r.token], r.from+1)
}

// peek returns the next byte, or 0 at the end.
func (r *jsonReader) peek() byte {
	if r.at < len(r.text) {
		return r.text[r.at]
	}
	return 0
}

func (r *jsonReader) next() {
	r.l.Spend(1)
	for c := r.peek(); c == ' ' || c == '\t' || c == '\n' || c == '\r'; c = r.peek() {
		r.at++
	}
	r.from = r.at
	c := r.peek()
	if sign := jsonSigns[c]; sign != jsonNone {
		r.token = sign
		r.at++
		return
	}
	if c == '"' {
		r.readString()
		return
	}
	switch rest := r.text[r.at:]; {
	case strings.HasPrefix(rest, "true"):
		r.token, r.v, r.at = jsonTrueFalse, vm.True, r.at+len("true")
	case strings.HasPrefix(rest, "false"):
		r.token, r.v, r.at = jsonTrueFalse, vm.False, r.at+len("false")
	case strings.HasPrefix(rest, "null"):
		r.token, r.v, r.at = jsonNull, vm.Null, r.at+len("null")
	default:
		r.readNumber(c)
	}
}

func (r *jsonReader) readNumber(c byte) {
	if r.readInteger() {
		return
	}
	plain := c == '-' || isDigit(c)
	if !plain && !(strings.IndexByte("+iInN", c) >= 0 && r.options.decodeInvalid) {
		r.token = jsonBadToken
		return
	}
	n := numberLen(r.text[r.at:])
	f, ok := number.Parse(r.text[r.at : r.at+n])
	switch {
	case ok && (r.options.decodeInvalid || strings.Trim(r.text[r.at:r.at+n], "-.0123456789eE+") == ""):
		r.token, r.v = jsonNumber, vm.Number(f)
		r.at += n
	case plain:
		r.token = jsonBadNumber
	default:
		r.token = jsonBadToken
	}
}

// readInteger reads the most common numbers quickly: a few digits.
func (r *jsonReader) readInteger() bool {
	text, n := r.text[r.at:], 0
	for i := range min(len(text), 16) {
		switch c := text[i]; {
		case isDigit(c):
			n = n*10 + int(c-'0')
		case i > 0 && (c == ',' || c == '}' || c == ']'):
			r.token, r.v = jsonNumber, vm.Int(n)
			r.at += i
			return true
		default:
			return false
		}
	}
	return false
}

// numberLen returns the length of the number at the start of a text, as C's strtod reads it.
func numberLen(text string) int {
	n := 0
	skip := func(set string) bool {
		from := n
		for n < len(text) && strings.IndexByte(set, text[n]) >= 0 {
			n++
		}
		return n > from
	}
	if n < len(text) && (text[n] == '-' || text[n] == '+') {
		n++
	}
	for _, word := range [...]string{"infinity", "inf", "nan"} {
		if len(text)-n >= len(word) && strings.EqualFold(text[n:n+len(word)], word) {
			return n + len(word)
		}
	}
	digits, exponent := "0123456789", "eE"
	if len(text)-n > 2 && strings.EqualFold(text[n:n+2], "0x") {
		n += 2
		digits, exponent = "0123456789abcdefABCDEF", "pP"
	}
	some := skip(digits)
	if n < len(text) && text[n] == '.' {
		n++
		some = skip(digits) || some
	}
	if !some {
		return 0
	}
	if end := n; n < len(text) && strings.IndexByte(exponent, text[n]) >= 0 {
		n++
		if n < len(text) && (text[n] == '-' || text[n] == '+') {
			n++
		}
		if !skip("0123456789") {
			n = end
		}
	}
	return n
}

func (r *jsonReader) readString() {
	r.at++
	text, end := r.text, r.at
	for end < len(text) && text[end] != '"' && text[end] != '\\' && text[end] != 0 {
		end++
	}
	if end < len(text) && text[end] == '"' {
		r.token, r.v = jsonString, r.l.NewString(text[r.at:end])
		r.at = end + 1
		return
	}
	out := r.l.Buffer() // after a bad token the reader raises an error, which discards it
	for r.peek() != '"' {
		c := r.peek()
		switch c {
		case 0:
			r.token, r.from = jsonOpenString, r.at
			return
		case '\\':
			if bad := r.readEscape(out); bad != jsonNone {
				r.token, r.from = bad, r.at
				return
			}
		default:
			out.Byte(c)
			r.at++
		}
	}
	r.at++
	r.token, r.v = jsonString, out.Finish()
}

// readEscape appends the character of an escape sequence. It returns the error, if there is one.
func (r *jsonReader) readEscape(out vm.Buffer) jsonToken {
	if r.at+1 >= len(r.text) {
		return jsonBadEscape
	}
	c := r.text[r.at+1]
	if c == 'u' {
		char, n := r.readUnicode()
		if n == 0 {
			return jsonBadUnicode
		}
		r.at += n
		utf8.EncodeRune(out.Extend(utf8.RuneLen(char)), char)
		return jsonNone
	}
	i := strings.IndexByte(`"\/bfnrt`, c)
	if i < 0 {
		return jsonBadEscape
	}
	r.at += 2
	out.Byte("\"\\/\b\f\n\r\t"[i])
	return jsonNone
}

// readUnicode returns the character of \u and four digits, or of two of them for a surrogate pair, and the length
// of the sequence.
func (r *jsonReader) readUnicode() (char rune, n int) {
	char = hex4(r.text, r.at+2)
	switch {
	case char < 0, char&0xFC00 == 0xDC00:
		return 0, 0
	case char&0xFC00 != 0xD800:
		return char, 6
	}
	if !strings.HasPrefix(r.text[r.at+6:], `\u`) {
		return 0, 0
	}
	low := hex4(r.text, r.at+8)
	if low < 0 || low&0xFC00 != 0xDC00 {
		return 0, 0
	}
	return (char&0x3FF)<<10 + low&0x3FF + 0x10000, 12
}

// hex4 returns the number of four hexadecimal digits, or -1.
func hex4(text string, at int) (n rune) {
	if at+4 > len(text) {
		return -1
	}
	for _, c := range []byte(text[at : at+4]) {
		switch {
		case isDigit(c):
			n = n<<4 + rune(c-'0')
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			n = n<<4 + rune(c|0x20-'a'+10)
		default:
			return -1
		}
	}
	return n
}

// value returns the value that begins with the current token.
func (r *jsonReader) value() vm.Value {
	switch r.token {
	case jsonString, jsonNumber, jsonTrueFalse, jsonNull:
		return r.v
	case jsonObject, jsonArray:
		r.depth++
		if r.depth > min(r.options.decodeDepth, mostNested) {
			r.l.Errorf("Found too many nested data structures (%d) at character %d", r.depth, r.from+1)
		}
		var t *vm.Table
		if r.token == jsonObject {
			t = r.l.NewTable(0, 4)
			r.object(t)
		} else {
			t = r.l.NewTable(2, 0)
			r.array(t)
		}
		r.depth--
		return t.Value()
	}
	r.fail("value")
	return vm.Nil
}

func (r *jsonReader) object(t *vm.Table) {
	r.next()
	for first := true; r.token != jsonObjectEnd || !first; first = false {
		if r.token != jsonString {
			r.fail("object key string")
		}
		key := r.v
		r.next()
		if r.token != jsonColon {
			r.fail("colon")
		}
		r.next()
		r.l.Set(t, key, r.value())
		r.next()
		if r.token == jsonObjectEnd {
			return
		}
		if r.token != jsonComma {
			r.fail("comma or object end")
		}
		r.next()
	}
}

func (r *jsonReader) array(t *vm.Table) {
	r.next()
	for i := 1; r.token != jsonArrayEnd || i > 1; i++ {
		r.l.SetElement(t, i, r.value())
		r.next()
		if r.token == jsonArrayEnd {
			return
		}
		if r.token != jsonComma {
			r.fail("comma or array end")
		}
		r.next()
	}
}
