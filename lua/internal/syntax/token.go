package syntax

// Token is the kind of a word or sign.
type Token uint8

// The operators.
const (
	Plus Token = iota
	Minus
	Times
	Divide
	Modulo
	Power
	Equal
	NotEqual
	Less
	LessEqual
	Greater
	GreaterEqual
	Concat
	Length
	And
	Or
	Not

	tBreak
	tDo
	tElse
	tElseif
	tEnd
	tFalse
	tFor
	tFunction
	tIf
	tIn
	tLocal
	tNil
	tRepeat
	tReturn
	tThen
	tTrue
	tUntil
	tWhile

	tAssign
	tOpenParen
	tCloseParen
	tOpenBrace
	tCloseBrace
	tOpenBracket
	tCloseBracket
	tSemicolon
	tColon
	tComma
	tDot
	tDots

	tName
	tNumber
	tString
	tEOF
	tUnknown
)

var spellings = [...]string{
	"+", "-", "*", "/", "%", "^", "==", "~=", "<", "<=", ">", ">=", "..", "#", "and", "or", "not",
	"break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "repeat", "return",
	"then", "true", "until", "while",
	"=", "(", ")", "{", "}", "[", "]", ";", ":", ",", ".", "...",
	"<name>", "<number>", "<string>", "<eof>", "?",
}

// fixed has the keywords and signs.
var fixed = func() map[string]Token {
	all := map[string]Token{}
	for t := range tName {
		all[spellings[t]] = t
	}
	return all
}()

// IsComparison reports whether an operator is one of == ~= < <= > >=.
func (t Token) IsComparison() bool { return t >= Equal && t <= GreaterEqual }
