package lua

import (
	"fmt"
	"strings"

	"github.com/yuin/gopher-lua/parse"
)

// The bounds of a script's text. The parser has none, and needs hundreds of bytes for each token.
const (
	maxSource    = 64 << 20 // bytes
	maxHeader    = 64 << 10 // bytes of the first line, if that begins with #!
	maxTokens    = 500_000
	maxFunctions = 10_000
	maxNesting   = 10_000 // open brackets, blocks and operators. The exact limit is maxSyntax
)

// checkSource returns an error if a text exceeds one of these bounds. It leaves other mistakes to the parser.
func checkSource(text, name string) error {
	if len(text) <= maxNesting {
		return nil
	}
	if len(text) > maxSource {
		return fmt.Errorf("%s:1: chunk is longer than %d MB", name, maxSource>>20)
	}
	scanner, lexer := parse.NewScanner(strings.NewReader(text), name), new(parse.Lexer)
	depth, functions := 0, 0
	starts := []int{0} // the depth inside each open bracket or block
	for range maxTokens + 1 {
		token, err := scanner.Scan(lexer)
		if err != nil || token.Type == parse.EOF {
			return nil
		}
		start := starts[len(starts)-1]
		switch token.Type {
		case parse.TDo, parse.TIf, parse.TRepeat:
			depth = start + 1
			starts = append(starts, depth)
		case '(', '[', '{', parse.TFunction:
			depth++
			starts = append(starts, depth)
		case ')', ']', '}', parse.TEnd, parse.TUntil:
			depth = max(start-1, 0)
			starts = starts[:max(len(starts)-1, 1)]
		case '-', '#', '^', parse.TNot, parse.T2Comma: // these stay open until their expression ends
			depth++
		case ',', ';', '=', parse.TThen, parse.TElseIf, parse.TWhile, parse.TIn, parse.TReturn:
			depth = start
		}
		if depth > maxNesting {
			return fmt.Errorf("%s:%d: chunk has too many syntax levels", name, token.Pos.Line)
		}
		if token.Type == parse.TFunction {
			functions++
		}
		if functions > maxFunctions {
			return fmt.Errorf("%s:%d: chunk has too many functions (the limit is %d)", name, token.Pos.Line, maxFunctions)
		}
	}
	return fmt.Errorf("%s:1: chunk has too many tokens (the limit is %d)", name, maxTokens)
}
