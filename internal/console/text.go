package console

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// visible returns text with Go's escapes in place of invalid bytes and of characters that cannot be seen, such as those
// that reverse the direction of writing. It cuts the result after limit bytes.
func visible(text string, limit int) string {
	var b strings.Builder
	for len(text) > 0 {
		if b.Len() >= limit {
			return b.String() + "…"
		}
		r, size := utf8.DecodeRuneInString(text)
		char := text[:size]
		text = text[size:]
		if r == utf8.RuneError || !strconv.IsPrint(r) {
			quoted := strconv.QuoteToASCII(char)
			char = quoted[1 : len(quoted)-1]
		}
		b.WriteString(char)
	}
	return b.String()
}

// commandLine joins the words of a command. It quotes a word whose bounds or bytes would otherwise be unclear.
func commandLine(words []string, limit int) string {
	var shown []string
	for _, word := range words {
		quoted := strconv.Quote(word)
		if word == "" || strings.Contains(word, " ") || quoted[1:len(quoted)-1] != word {
			word = quoted
		}
		shown = append(shown, word)
	}
	return visible(strings.Join(shown, " "), limit)
}
