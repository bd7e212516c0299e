package conf

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/rldb/rldb/textfile"
)

// maxFile is the most bytes of a config file.
const maxFile = 1 << 20

var errLargeFile = fmt.Errorf("the file is larger than %s", sizeText(maxFile))

// document is the text of a JSON object, and where each value is in it. So a value can be replaced, and
// everything else stays as the user wrote it.
type document struct {
	data    []byte // UTF-8
	marked  bool   // the file begins with a byte-order mark, which data does not contain
	entries []entry
	end     int // offset of the closing brace
}

// entry is a key and its value in a document.
type entry struct {
	key        string
	line       int // of the key, from 1
	start, end int // the value is data[start:end]
}

func (e entry) value(d *document) []byte { return d.data[e.start:e.end] }

// lineError is an error on a line of a document.
type lineError struct {
	line int
	err  error
}

func (e lineError) Error() string { return fmt.Sprintf("line %d: %v", e.line, e.err) }

func lineOf(data []byte, offset int) int {
	return 1 + bytes.Count(data[:min(max(offset, 0), len(data))], []byte("\n"))
}

// parseDocument finds the keys of the JSON object in a file. It allows duplicate keys.
func parseDocument(file []byte) (*document, error) {
	if len(file) > maxFile {
		return nil, lineError{1, errLargeFile}
	}
	data, marked := textfile.Decode(file)
	if line := redisLine(data); line > 0 {
		return nil, lineError{line, errRedisConf}
	}
	// The decoder would silently replace such bytes, even in a password.
	if at := invalidAt(data); at >= 0 {
		return nil, lineError{lineOf(data, at), errors.New("the file is not UTF-8: save it with that encoding")}
	}
	var whole json.RawMessage
	if err := json.Unmarshal(data, &whole); err != nil {
		line := lineOf(data, len(data))
		var syntax *json.SyntaxError
		if errors.As(err, &syntax) {
			line = lineOf(data, int(syntax.Offset)-1)
		}
		return nil, lineError{line, fmt.Errorf("not JSON: %w", err)}
	}

	d := &document{data: data, marked: marked}
	dec := json.NewDecoder(bytes.NewReader(data))
	if brace, err := dec.Token(); err != nil || brace != json.Delim('{') {
		return nil, lineError{lineOf(data, int(dec.InputOffset())), errors.New(`not a JSON object, {"port": 6379}`)}
	}
	line, counted := 1, 0 // line is the line of the offset counted
	for dec.More() {
		key, err := dec.Token()
		if err != nil {
			return nil, lineError{line, err}
		}
		at := int(dec.InputOffset())
		line += bytes.Count(data[counted:at], []byte("\n"))
		counted = at
		e := entry{line: line}
		e.key, _ = key.(string)
		var value json.RawMessage
		if err := dec.Decode(&value); err != nil {
			return nil, lineError{e.line, err}
		}
		e.end = int(dec.InputOffset())
		e.start = e.end - len(value)
		d.entries = append(d.entries, e)
	}
	if _, err := dec.Token(); err != nil {
		return nil, lineError{lineOf(data, len(data)), err}
	}
	d.end = int(dec.InputOffset()) - 1
	return d, nil
}

// invalidAt returns the offset of the first byte that is not UTF-8, or -1.
func invalidAt(data []byte) int {
	for at := 0; at < len(data); {
		r, size := utf8.DecodeRune(data[at:])
		if r == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
	return -1
}

var errRedisConf = errors.New("this looks like a redis.conf, but the name of the file says JSON: rename it")

// redisLine returns the number of the first line with a setting if data looks like a redis.conf, which
// has a name and a value on each line. Otherwise it returns 0.
func redisLine(data []byte) int {
	number := 0
	for line := range bytes.Lines(data) {
		number++
		words := bytes.Fields(line)
		if len(words) == 0 || words[0][0] == '#' {
			continue
		}
		if len(words) == 1 || bytes.ContainsAny(words[1][:1], ":=") || !redisDirective.Match(words[0]) {
			return 0
		}
		return number
	}
	return 0
}

var redisDirective = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]*$`)

// parseFile parses the config file with a name.
func parseFile(name string, data []byte) found {
	var f found
	d, err := parseDocument(data)
	if err != nil {
		var at lineError
		if errors.As(err, &at) {
			f.fault(fmt.Sprintf("%s:%d", name, at.line), at.err.Error())
		}
		return f
	}
	for _, e := range d.entries {
		r := find(e.key)
		if r == nil {
			f.fault(fmt.Sprintf("%s:%d: %s", name, e.line, quote(e.key)), "there is no such key; --help lists them")
			continue
		}
		source := fmt.Sprintf("%s:%d: %s", name, e.line, e.key)
		text, err := textOf(e.value(d), r.kind.shapes())
		if err != nil {
			f.faults = append(f.faults, Fault{
				Source: source, Key: r.name, Value: r.shown(string(e.value(d))),
				Reason: err.Error(), Allowed: r.kind.allowed(),
			})
			continue
		}
		f.add(setting{row: r, source: source, text: text})
	}
	return f
}

// textOf returns the text of a JSON value. It accepts strings and the types in take. So a number or
// true cannot become a password by mistake.
func textOf(value []byte, take shape) (string, error) {
	var s string
	switch value[0] {
	case '"':
		err := json.Unmarshal(value, &s)
		return s, err
	case 't', 'f':
		if take&asBool == 0 {
			return "", errors.New("true and false are for switches")
		}
		if value[0] == 't' {
			return "yes", nil
		}
		return "no", nil
	case '[':
		if take&asArray == 0 {
			return "", errors.New("a list is not allowed")
		}
		var list []any
		if err := json.Unmarshal(value, &list); err != nil {
			return "", err
		}
		words := make([]string, len(list))
		for i, v := range list {
			word, ok := v.(string)
			if !ok {
				return "", errors.New("the list must contain only strings")
			}
			words[i] = word
		}
		return strings.Join(words, " "), nil
	case '{', 'n':
		return "", errors.New("objects and null are not allowed")
	default:
		if take&asNumber == 0 {
			return "", errors.New("the value must be in quotes")
		}
		return string(value), nil
	}
}

// jsonOf returns text as a JSON value of the best type in suits. textOf is its inverse.
func jsonOf(text string, suits shape) []byte {
	switch {
	case suits&asBool != 0 && text == "yes":
		return []byte("true")
	case suits&asBool != 0 && text == "no":
		return []byte("false")
	case suits&asNumber != 0:
		var n json.Number
		if json.Unmarshal([]byte(text), &n) == nil && n.String() == text {
			return []byte(text)
		}
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false) // people read the file
	_ = enc.Encode(text)     // never fails for a string
	return bytes.TrimSpace(b.Bytes())
}
