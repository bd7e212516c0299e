package datatype

import "math"

// Lifetime is the expiry option of a command: none, or one of EX, PX, EXAT, PXAT, KEEPTTL and
// PERSIST.
type Lifetime struct {
	word lifetimeWord
	arg  int // index of the argument after the word
}

type lifetimeWord uint8

const (
	lifeNone lifetimeWord = iota
	lifeEX
	lifePX
	lifeEXAT
	lifePXAT
	lifeKeep
	lifePersist
)

// ExpiryOptions is the part of a row's syntax that describes the options with a time.
const ExpiryOptions = "EX=seconds:integer|PX=milliseconds:integer|" +
	"EXAT=unix-time-seconds:unix-time|PXAT=unix-time-milliseconds:unix-time"

var lifetimeWords = []string{"EX", "PX", "EXAT", "PXAT", "KEEPTTL", "PERSIST"}

func lifetimeWordOf(b []byte) lifetimeWord { return lifetimeWord(1 + IndexFold(b, lifetimeWords)) }

// isExpiryWord reports whether a word is an expiry option that a time follows.
func isExpiryWord(b []byte) bool { return lifetimeWordOf(b).timed() }

// alwaysOverwrites is the overwrites function of commands that never read the old value.
func alwaysOverwrites([][]byte) bool { return true }

// timed reports whether the option has a time.
func (w lifetimeWord) timed() bool { return w >= lifeEX && w <= lifePXAT }

// take parses the expiry option at argument i and returns the number of its words. It returns 0 if
// there is no such option, if its time is missing, or if it contradicts an earlier option. The same
// option may be repeated, and the last one counts.
func (l *Lifetime) take(c *Call, i int) int {
	word := lifetimeWordOf(c.Args[i])
	if word == lifeNone || l.word != lifeNone && l.word != word {
		return 0
	}
	if !word.timed() {
		l.word = word
		return 1
	}
	if i+1 >= len(c.Args) {
		return 0
	}
	l.word, l.arg = word, i+1
	return 2
}

// IsNoneOrTimed reports whether there is no option, or one with a time.
func (l *Lifetime) IsNoneOrTimed() bool { return l.word == lifeNone || l.word.timed() }

// End returns the expiry that the option sets, or 0 if it has no time. command is the name for the error.
func (l *Lifetime) End(c *Call, command string) int64 {
	if !l.word.timed() {
		return 0
	}
	n := c.IntArg(l.arg)
	inSeconds, fromNow := l.word == lifeEX || l.word == lifeEXAT, l.word == lifeEX || l.word == lifePX
	ok := n > 0
	if ok && inSeconds {
		ok = n <= math.MaxInt64/1000
		n *= 1000
	}
	if ok && fromNow {
		ok = n <= math.MaxInt64-c.Now
		n += c.Now
	}
	if !ok {
		c.Fail("ERR invalid expire time in '" + command + "' command")
	}
	if !fromNow {
		n = max(c.fromUnix(n), 1) // 0 would mean never
	}
	return n
}
