package resp

import (
	"bytes"
	"math"
	"strconv"
	"strings"
)

// protocolError is an error in a client's request. Its text is that of Redis, without the prefix
// "ERR Protocol error: ".
type protocolError string

func (e protocolError) Error() string { return "Protocol error: " + string(e) }

// The protocol errors of Redis 7 (networking.c).
const (
	errMultibulkLen   = protocolError("invalid multibulk length")
	errBulkLen        = protocolError("invalid bulk length")
	errUnbalanced     = protocolError("unbalanced quotes in request")
	errBigInline      = protocolError("too big inline request")
	errBigMultibulk   = protocolError("too big mbulk count string")
	errBigBulk        = protocolError("too big bulk count string")
	errUntrustedCount = protocolError("unauthenticated multibulk length")
	errUntrustedBulk  = protocolError("unauthenticated bulk length")
)

// errNotBulk returns the error for an argument that does not begin with $. Like Redis, it contains
// the byte unchanged, whatever it is.
func errNotBulk(c byte) protocolError {
	return protocolError("expected '$', got '" + string([]byte{c}) + "'")
}

// scanner finds the first command of a buffer and checks it against the limits. It resumes where it
// stopped, so it looks at each byte once, however slowly the bytes arrive. (It may look twice at a
// length line, which has at most 20 characters if it is valid.) redcon can safely parse what the
// scanner has accepted.
//
// Invariant: the bytes before pos were accepted as part of the command that begins at 0. args and
// bulk say which parts of it are still missing.
type scanner struct {
	pos     int // start of the next line or payload
	seen    int // there is no line end in [pos, seen)
	args    int // number of missing arguments; 0 before a header
	bulk    int // length of the payload at pos, or -1 if a line comes next
	header  bool
	resumed bool // an earlier call of next has passed arguments of the command
}

func (p *scanner) reset() { *p = scanner{bulk: -1} }

// next returns the length of the first command of b, or 0 if it is not complete yet. b must begin
// at the same byte as in the last call, and may have more bytes. next appends the arguments that it
// passes to args. These are all arguments unless the command is resumed, or a line of text.
func (p *scanner) next(b []byte, lim *Limits, trusted bool, args [][]byte) (int, [][]byte, error) {
	if len(b) == 0 {
		return 0, args, nil
	}
	if b[0] != '*' {
		n, err := p.inline(b, lim)
		return n, args, err
	}
	if p.pos == 0 && p.seen == 0 && trusted {
		if n, all := usual(b, lim, args); n > 0 {
			return n, all, nil
		}
	}
	p.resumed = p.header
	if !p.header {
		n, ok, err := p.line(b, lim.MaxInline, errBigMultibulk, errMultibulkLen)
		if err != nil || !ok {
			return 0, args, err
		}
		switch {
		case n > math.MaxInt32:
			return 0, args, errMultibulkLen
		case n > untrustedArgs && !trusted:
			return 0, args, errUntrustedCount
		case n > lim.MaxArgs:
			return 0, args, errMultibulkLen
		case n <= 0: // an empty command, which is ignored
			return p.pos, args, nil
		}
		p.header, p.args = true, n
	}
	for p.args > 0 {
		if p.bulk < 0 {
			if p.pos >= len(b) {
				return 0, args, nil
			}
			if c := b[p.pos]; c != '$' {
				return 0, args, errNotBulk(c)
			}
			n, ok, err := p.line(b, lim.MaxInline, errBigBulk, errBulkLen)
			if err != nil || !ok {
				return 0, args, err
			}
			switch {
			case n < 0 || n > lim.MaxBulk || n > lim.MaxQuery:
				return 0, args, errBulkLen
			case n > untrustedBulk && !trusted:
				return 0, args, errUntrustedBulk
			}
			p.bulk = n
		}
		end := p.pos + p.bulk + 2
		if end > len(b) {
			return 0, args, nil
		}
		if b[end-2] != '\r' || b[end-1] != '\n' {
			return 0, args, errBulkLen
		}
		args = append(args, b[p.pos:end-2])
		p.pos, p.seen, p.bulk = end, end, -1
		p.args--
	}
	return p.pos, args, nil
}

// usual is a shortcut of next for a trusted client's command that is complete and valid, and has short
// length lines. For any other it returns 0.
func usual(b []byte, lim *Limits, args [][]byte) (int, [][]byte) {
	count, pos := shortLine(b, '*')
	if count <= 0 || count > lim.MaxArgs || lim.MaxInline < len("$9999") {
		return 0, nil
	}
	longest, before := min(lim.MaxBulk, lim.MaxQuery), len(args)
	for range count {
		rest := b[pos:]
		n, from := shortLine(rest, '$')
		to := from + n
		if n < 0 || n > longest || to+2 > len(rest) || string(rest[to:to+2]) != "\r\n" {
			clear(args[before:])
			return 0, nil
		}
		args, pos = append(args, rest[from:to]), pos+to+2
	}
	return pos, args
}

// shortLine reads a length line of up to four digits at the start of b, and returns its number and its
// length. The number is -1 if there is no such line, or if b has fewer than seven bytes.
func shortLine(b []byte, kind byte) (n, length int) {
	if len(b) < 7 || b[0] != kind || b[1]-'1' > 8 {
		return -1, 0
	}
	n, length = int(b[1]-'0'), 2
	for ; length < 5 && b[length]-'0' <= 9; length++ {
		n = n*10 + int(b[length]-'0')
	}
	if b[length] != '\r' || b[length+1] != '\n' {
		return -1, 0
	}
	return n, length + 2
}

// need returns the number of bytes that the command has at least. The session's buffer may grow to
// this size at once.
func (p *scanner) need() int {
	if p.bulk >= 0 {
		return p.pos + p.bulk + 2
	}
	return 0
}

// line reads the integer of a length line that begins with a type byte at pos.
func (p *scanner) line(b []byte, max int, tooBig, invalid error) (n int, ok bool, err error) {
	i := p.seen
	if i <= p.pos {
		i = p.pos + 1
	}
	for i < len(b) && b[i] != '\r' {
		i++
	}
	p.seen = i
	if i-p.pos > max {
		return 0, false, tooBig
	}
	if i+1 >= len(b) {
		return 0, false, nil
	}
	if b[i+1] != '\n' {
		return 0, false, invalid
	}
	n, ok = atoi(b[p.pos+1 : i])
	if !ok {
		return 0, false, invalid
	}
	p.pos = i + 2
	p.seen = p.pos
	return n, true, nil
}

// inline finds the end of a command that was sent as a line of text.
func (p *scanner) inline(b []byte, lim *Limits) (int, error) {
	i := p.seen
	for i < len(b) && b[i] != '\n' {
		i++
	}
	p.seen = i
	if i > lim.MaxInline {
		return 0, errBigInline
	}
	if i == len(b) {
		return 0, nil
	}
	return i + 1, nil
}

// atoi parses a decimal integer as strictly as Redis's string2ll: without a plus sign, leading
// zeros or spaces. It rejects more than 18 digits, because no valid length has them.
func atoi(b []byte) (int, bool) {
	if len(b) == 0 || len(b) > 18 {
		return 0, false
	}
	if len(b) == 1 && b[0] == '0' {
		return 0, true
	}
	i, neg := 0, b[0] == '-'
	if neg {
		i++
	}
	if i == len(b) || b[i] == '0' {
		return 0, false
	}
	n := 0
	for ; i < len(b); i++ {
		c := b[i] - '0'
		if c > 9 {
			return 0, false
		}
		n = n*10 + int(c)
	}
	if neg {
		n = -n
	}
	return n, true
}

// splitInline splits a command that was sent as a line of text into its arguments. The rules are
// those of redis-cli and of Redis's sdssplitargs: white space separates arguments; "…" understands
// \n \r \t \b \a \\ \" and \xHH; '…' understands \'; white space must follow a closing quote. ok is
// false if quotes are unbalanced.
func splitInline(line []byte, args [][]byte) (_ [][]byte, ok bool) {
	args = args[:0]
	line = bytes.TrimSuffix(line, []byte("\n"))
	line = bytes.TrimSuffix(line, []byte("\r"))
	// Redis treats the line as a C string, which ends at a NUL.
	if i := bytes.IndexByte(line, 0); i >= 0 {
		line = line[:i]
	}
	for i := 0; ; {
		for i < len(line) && isSpace(line[i]) {
			i++
		}
		if i == len(line) {
			return args, true
		}
		arg := []byte{}
		for i < len(line) && !isSpace(line[i]) {
			switch c := line[i]; c {
			case '"', '\'':
				arg, i = unquote(arg, line, i+1, c)
				if i < 0 || i < len(line) && !isSpace(line[i]) {
					return args, false
				}
			default:
				arg = append(arg, c)
				i++
			}
		}
		args = append(args, arg)
	}
}

// unquote appends the quoted text that begins at i. It returns the index after the closing quote,
// or -1 if there is none.
func unquote(dst, line []byte, i int, quote byte) ([]byte, int) {
	for i < len(line) {
		c := line[i]
		if c == quote {
			return dst, i + 1
		}
		i++
		if c == '\\' && i < len(line) {
			switch n, isHex := hexByte(line[i-1:]); {
			case quote == '\'' && line[i] == '\'':
				c, i = '\'', i+1
			case quote == '"' && isHex:
				c, i = n, i+3
			case quote == '"':
				c, i = escaped(line[i]), i+1
			}
		}
		dst = append(dst, c)
	}
	return dst, -1
}

func escaped(c byte) byte {
	if i := strings.IndexByte("nrtba", c); i >= 0 {
		return "\n\r\t\b\a"[i]
	}
	return c
}

// hexByte parses \xHH.
func hexByte(b []byte) (byte, bool) {
	if len(b) < 4 || b[1] != 'x' {
		return 0, false
	}
	n, err := strconv.ParseUint(string(b[2:4]), 16, 8)
	return byte(n), err == nil
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
