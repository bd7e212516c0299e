package conf

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

const blanks = " \t\r\n\v\f"

var (
	errOpenQuote  = errors.New("a quote is not closed")
	errAfterQuote = errors.New("a space must follow a closing quote")
	errZeroByte   = errors.New("the line contains a zero byte")
)

// splitWords splits a line of a redis.conf by Redis's rules. Spaces separate words, except in quotes. A
// quote may open anywhere in a word, and the word ends with the closing quote.
func splitWords(line string) ([]string, error) {
	if strings.Contains(line, "\x00") {
		return nil, errZeroByte
	}
	var words []string
	for line = strings.TrimLeft(line, blanks); line != ""; line = strings.TrimLeft(line, blanks) {
		end := strings.IndexAny(line, " \t\r\n\"'")
		if end < 0 {
			end = len(line)
		}
		word := line[:end]
		line = line[end:]
		if line != "" && (line[0] == '"' || line[0] == '\'') {
			quoted, rest, err := cutQuoted(line)
			if err != nil {
				return nil, err
			}
			word, line = word+quoted, rest
		}
		words = append(words, word)
	}
	return words, nil
}

// cutQuoted returns the content of the quotes with which s begins, and the text after them.
func cutQuoted(s string) (content, rest string, err error) {
	var b strings.Builder
	mark := s[0]
	for rest = s[1:]; rest != "" && rest[0] != mark; {
		c, size := firstByte(rest, mark)
		b.WriteByte(c)
		rest = rest[size:]
	}
	switch {
	case rest == "":
		return "", "", errOpenQuote
	case len(rest) > 1 && !strings.Contains(blanks, rest[1:2]):
		return "", "", errAfterQuote
	}
	return b.String(), rest[1:], nil
}

// firstByte decodes the byte or the escape with which s begins. In single quotes the only escape is \'.
func firstByte(s string, mark byte) (c byte, size int) {
	if s[0] != '\\' || len(s) == 1 || mark == '\'' && s[1] != '\'' {
		return s[0], 1
	}
	if s[1] == 'x' && len(s) >= 4 {
		if n, err := strconv.ParseUint(s[2:4], 16, 8); err == nil {
			return byte(n), 4
		}
	}
	if i := strings.IndexByte("nrtba", s[1]); i >= 0 {
		return "\n\r\t\b\a"[i], 2
	}
	return s[1], 2
}

// quoteWord returns a text that splitWords reads as the one word. It uses quotes only if they are needed.
func quoteWord(word string) string {
	var b strings.Builder
	for _, c := range []byte(word) {
		switch {
		case c == '"' || c == '\\':
			b.Write([]byte{'\\', c})
		case c < ' ' || c > '~':
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	if word != "" && b.String() == word && !strings.ContainsAny(word, " '#") {
		return word
	}
	return `"` + b.String() + `"`
}
