package transfer

import (
	"math"
	"strconv"
	"strings"
)

// expiry describes the word of a command that says when its keys expire.
type expiry struct {
	at       int   // the position of the word; 0: the command has none
	unit     int64 // in ms
	absolute bool  // it is a Unix time, and not a time to live
}

// expiryCommands are the commands whose third word is an expiry.
var expiryCommands = map[string]expiry{
	"EXPIRE": {2, 1000, false}, "PEXPIRE": {2, 1, false}, "EXPIREAT": {2, 1000, true}, "PEXPIREAT": {2, 1, true},
	"SETEX": {2, 1000, false}, "PSETEX": {2, 1, false},
}

// expiryOptions are the options that an expiry follows.
var expiryOptions = map[string]expiry{
	"EX": {unit: 1000}, "PX": {unit: 1}, "EXAT": {unit: 1000, absolute: true}, "PXAT": {unit: 1, absolute: true},
}

// expiry finds the expiry of a command. It must know each command of rldb that can set one.
func (c *command) expiry() expiry {
	if len(c.words) < 3 {
		return expiry{}
	}
	switch c.name {
	case "RESTORE":
		if c.number(2) == 0 {
			return expiry{}
		}
		return expiry{at: 2, unit: 1, absolute: c.find(4, "ABSTTL") > 0}
	case "GETEX", "INCREX":
		return c.expiryOption(2)
	case "SET":
		return c.expiryOption(3)
	case "MSETEX":
		pairs := min(max(c.number(1), 0), int64(len(c.words)))
		return c.expiryOption(2 + 2*int(pairs))
	}
	return expiryCommands[c.name]
}

// expiryOption finds an expiry among the options, which begin at the position from.
func (c *command) expiryOption(from int) expiry {
	for i := from; i+1 < len(c.words); i++ {
		option := strings.ToUpper(string(c.words[i]))
		if e, found := expiryOptions[option]; found {
			e.at = i + 1
			return e
		}
		if strings.HasPrefix(option, "IF") { // the value after IFEQ and the like may look like an option
			i++
		}
	}
	return expiry{}
}

// postponed is the time in ms by which expiries are moved while a log is played, because a key must not expire before a
// later command renews it. It is 1,100 years, in whole seconds.
const postponed = 35_000_000_000_000

// postpone moves a time whose unit has so many ms.
func postpone(n, unit int64) int64 { return min(n, math.MaxInt64/2/unit) + postponed/unit }

// postponeExpiry moves the expiry of a command. It leaves a word that is no positive number for the server to judge.
func (c *command) postponeExpiry() {
	e := c.expiry()
	n, err := strconv.ParseInt(string(c.word(e.at)), 10, 64)
	if e.at > 0 && err == nil && n > 0 {
		c.words[e.at] = strconv.AppendInt(nil, postpone(n, e.unit), 10)
	}
}
