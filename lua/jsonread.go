package lua

import (
	"strings"
	"unicode/utf8"

	vm "github.com/yuin/gopher-lua"
)

func jsonDecode(s *State, l *vm.LState) int {
	if l.GetTop() != 1 {
		s.argError(l, 1, "expected 1 argument")
	}
	r := jsonReader{s: s, l: l, text: s.str(l, 1)}
	if len(r.text) >= 2 && (r.text[0] == 0 || r.text[1] == 0) {
		l.RaiseError("JSON parser does not support UTF-16 or UTF-32")
	}
	r.next()
	v := r.value()
	r.next()
	if r.token != jsonEnd {
		r.fail("the end")
	}
	l.Push(v)
	return 1
}

// jsonToken is the name of a kind of token, as errors show it.
type jsonToken string

const (
	jsonObject     jsonToken = "T_OBJ_BEGIN"
	jsonObjectEnd  jsonToken = "T_OBJ_END"
	jsonArray      jsonToken = "T_ARR_BEGIN"
	jsonArrayEnd   jsonToken = "T_ARR_END"
	jsonString     jsonToken = "T_STRING"
	jsonNumber     jsonToken = "T_NUMBER"
	jsonTrueFalse  jsonToken = "T_BOOLEAN"
	jsonNull       jsonToken = "T_NULL"
	jsonColon      jsonToken = "T_COLON"
	jsonComma      jsonToken = "T_COMMA"
	jsonEnd        jsonToken = "T_END"
	jsonBadToken   jsonToken = "invalid token"
	jsonBadNumber  jsonToken = "invalid number"
	jsonOpenString jsonToken = "unexpected end of string"
	jsonBadUnicode jsonToken = "invalid unicode escape code"
	jsonBadEscape  jsonToken = "invalid escape code"
)

var jsonSigns = [256]jsonToken{'{': jsonObject, '}': jsonObjectEnd, '[': jsonArray, ']': jsonArrayEnd,
	':': jsonColon, ',': jsonComma, 0: jsonEnd}

// jsonReader reads a text token by token.
type jsonReader struct {
	s     *State
	l     *vm.LState
	text  string
	at    int // the position after the token
	token jsonToken
	from  int       // the position of the token
	v     vm.LValue // its value
	depth int
}

func (r *jsonReader) fail(want string) {
	r.l.RaiseError("Expected %s but found %s at character %d", want, string(r.token), r.from+1)
}

// peek returns the next byte, or 0 at the end.
func (r *jsonReader) peek() byte {
	if r.at < len(r.text) {
		return r.text[r.at]
	}
	return 0
}

func (r *jsonReader) next() {
	r.s.meter.spend(r.l, 1)
	for c := r.peek(); c == ' ' || c == '\t' || c == '\n' || c == '\r'; c = r.peek() {
		r.at++
	}
	r.from = r.at
	c := r.peek()
	if sign := jsonSigns[c]; sign != "" {
		r.token = sign
		r.at++
		return
	}
	if c == '"' {
		r.readString()
		return
	}
	for _, word := range [...]struct {
		text  string
		token jsonToken
		v     vm.LValue
	}{{"true", jsonTrueFalse, vm.LTrue}, {"false", jsonTrueFalse, vm.LFalse}, {"null", jsonNull, r.s.null}} {
		if strings.HasPrefix(r.text[r.at:], word.text) {
			r.token, r.v = word.token, word.v
			r.at += len(word.text)
			return
		}
	}
	r.readNumber(c)
}

func (r *jsonReader) readNumber(c byte) {
	plain := c == '-' || isDigit(c)
	if !plain && !(strings.IndexByte("+iInN", c) >= 0 && r.s.json.decodeInvalid) {
		r.token = jsonBadToken
		return
	}
	n := numberLen(r.text[r.at:])
	f, ok := parseNumber(r.text[r.at : r.at+n])
	switch {
	case ok && (r.s.json.decodeInvalid || strings.Trim(r.text[r.at:r.at+n], "-.0123456789eE+") == ""):
		r.token, r.v = jsonNumber, vm.LNumber(f)
		r.at += n
	case plain:
		r.token = jsonBadNumber
	default:
		r.token = jsonBadToken
	}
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
	if i := strings.IndexAny(r.text[r.at:], "\"\\\x00"); i >= 0 && r.text[r.at+i] == '"' {
		r.token, r.v = jsonString, vm.LString(r.text[r.at:r.at+i])
		r.at += i + 1
		return
	}
	var out []byte
	for r.peek() != '"' {
		c := r.peek()
		switch c {
		case 0:
			r.token, r.from = jsonOpenString, r.at
			return
		case '\\':
			var bad jsonToken
			out, bad = r.readEscape(out)
			if bad != "" {
				r.token, r.from = bad, r.at
				return
			}
		default:
			out = append(out, c)
			r.at++
		}
	}
	r.at++
	r.s.meter.grow(r.l, len(out))
	r.token, r.v = jsonString, vm.LString(out)
}

// readEscape appends the character of an escape sequence. It returns the error, if there is one.
func (r *jsonReader) readEscape(out []byte) ([]byte, jsonToken) {
	if r.at+1 >= len(r.text) {
		return out, jsonBadEscape
	}
	c := r.text[r.at+1]
	if c == 'u' {
		char, n := r.readUnicode()
		if n == 0 {
			return out, jsonBadUnicode
		}
		r.at += n
		return utf8.AppendRune(out, char), ""
	}
	i := strings.IndexByte(`"\/bfnrt`, c)
	if i < 0 {
		return out, jsonBadEscape
	}
	r.at += 2
	return append(out, "\"\\/\b\f\n\r\t"[i]), ""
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
func (r *jsonReader) value() vm.LValue {
	switch r.token {
	case jsonString, jsonNumber, jsonTrueFalse, jsonNull:
		return r.v
	case jsonObject, jsonArray:
		r.depth++
		if r.depth > min(r.s.json.decodeDepth, mostNested) {
			r.l.RaiseError("Found too many nested data structures (%d) at character %d", r.depth, r.from+1)
		}
		t := r.s.l.NewTable()
		if r.token == jsonObject {
			r.object(t)
		} else {
			r.array(t)
		}
		r.depth--
		return t
	}
	r.fail("value")
	return nil
}

func (r *jsonReader) object(t *vm.LTable) {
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
		t.RawSet(key, r.value())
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

func (r *jsonReader) array(t *vm.LTable) {
	r.next()
	for i := 1; r.token != jsonArrayEnd || i > 1; i++ {
		t.RawSetInt(i, r.value())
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
