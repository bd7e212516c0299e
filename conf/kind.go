package conf

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// kind is how the text of a key becomes a value and back. It points to the key's field in a Config.
// The texts of its errors are those that Redis returns for CONFIG SET.
type kind interface {
	// set parses text into the field. If it fails, it leaves the field unchanged.
	set(text string) error
	// text returns the field as CONFIG GET shows it. set accepts this text.
	text() string
	// allowed describes, for a person, which texts set accepts.
	allowed() string
	// shapes returns the JSON types, apart from strings, that a config file may use.
	shapes() shape
}

// shape is a set of JSON types.
type shape uint8

const (
	asNumber shape = 1 << iota
	asBool
	asArray // of strings, which are joined by spaces
)

var (
	errNotInteger = errors.New("argument couldn't be parsed into an integer")
	errNotMemory  = errors.New("argument must be a memory value")
	errNotYesNo   = errors.New("argument must be 'yes' or 'no'")
	errNotOctal   = errors.New("argument couldn't be parsed as an octal number")
	errImmutable  = errors.New("can't set immutable config")
)

func errOutside(lo, hi int64) error {
	return fmt.Errorf("argument must be between %d and %d inclusive", lo, hi)
}

// parseInteger accepts what Redis accepts: no plus sign, no leading zeros, no "-0".
func parseInteger(text string, lo, hi int64) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || strconv.FormatInt(n, 10) != text {
		return 0, errNotInteger
	}
	if n < lo || n > hi {
		return 0, errOutside(lo, hi)
	}
	return n, nil
}

// number is a whole number of units: 1, or a unit of time.
type number[T int | time.Duration] struct {
	at     *T
	unit   T
	lo, hi int64
}

func seconds(at *time.Duration, lo, hi int64) number[time.Duration] {
	return number[time.Duration]{at, time.Second, lo, hi}
}

func (k number[T]) set(text string) error {
	n, err := parseInteger(text, k.lo, k.hi)
	if err != nil {
		return err
	}
	value := T(n) * k.unit
	if int64(value/k.unit) != n {
		return errOutside(k.lo, math.MaxInt32) // an int has 32 bits on this machine
	}
	*k.at = value
	return nil
}

func (k number[T]) text() string { return strconv.FormatInt(int64(*k.at/k.unit), 10) }

func (k number[T]) allowed() string {
	text := fmt.Sprintf("a whole number from %d", k.lo)
	if k.hi < math.MaxInt32 {
		text += fmt.Sprintf(" to %d", k.hi)
	}
	switch time.Duration(k.unit) {
	case time.Second:
		text += ", in seconds"
	case time.Millisecond:
		text += ", in milliseconds"
	}
	return text
}
func (k number[T]) shapes() shape { return asNumber }

// octal is the permission bits of a file.
type octal struct{ at *fs.FileMode }

func (k octal) set(text string) error {
	n, err := strconv.ParseUint(text, 8, 32)
	if err != nil || n > 0o777 {
		return errNotOctal
	}
	*k.at = fs.FileMode(n)
	return nil
}
func (k octal) text() string    { return strconv.FormatUint(uint64(*k.at), 8) }
func (k octal) allowed() string { return "an octal number from 0 to 777" }
func (k octal) shapes() shape   { return asNumber }

// yesNo is a switch.
type yesNo struct{ at *bool }

func (k yesNo) set(text string) error {
	on := strings.EqualFold(text, "yes")
	if !on && !strings.EqualFold(text, "no") {
		return errNotYesNo
	}
	*k.at = on
	return nil
}
func (k yesNo) text() string {
	if *k.at {
		return "yes"
	}
	return "no"
}
func (k yesNo) allowed() string { return "yes or no" }
func (k yesNo) shapes() shape   { return asBool }

// yesNoAll is yesNo with a third value, all, which includes yes.
type yesNoAll struct {
	yesNo
	all *bool
}

func (k yesNoAll) set(text string) error {
	all := strings.EqualFold(text, "all")
	if all {
		text = "yes"
	}
	err := k.yesNo.set(text)
	if err != nil {
		return errors.New("argument must be 'yes', 'no' or 'all'")
	}
	*k.all = all
	return nil
}

func (k yesNoAll) text() string {
	if *k.at && *k.all {
		return "all"
	}
	return k.yesNo.text()
}
func (k yesNoAll) allowed() string { return "yes, no or all" }

// choice is one of a few words.
type choice struct {
	at *string
	of []string
}

func (k choice) set(text string) error {
	i := slices.IndexFunc(k.of, func(word string) bool { return strings.EqualFold(word, text) })
	if i < 0 {
		return errors.New("argument(s) must be one of the following: " + strings.Join(k.of, ", "))
	}
	*k.at = k.of[i]
	return nil
}
func (k choice) text() string    { return *k.at }
func (k choice) allowed() string { return strings.Join(k.of, " | ") }
func (k choice) shapes() shape   { return 0 }

// word is any text that check accepts.
type word[T ~string] struct {
	at    *T
	what  string // what check accepts
	check func(string) error
}

func (k word[T]) set(text string) error {
	err := k.check(text)
	if err == nil {
		*k.at = T(text)
	}
	return err
}
func (k word[T]) text() string    { return string(*k.at) }
func (k word[T]) allowed() string { return k.what }
func (k word[T]) shapes() shape   { return 0 }

// filePath is the path of a file.
type filePath struct{ word[string] }

func file(at *string) filePath { return filePath{word[string]{at, "a path", isPath}} }

// directory is the path of a directory, which set makes absolute.
type directory struct {
	at      *string
	workDir string
}

func (k directory) set(text string) error {
	if err := isPath(text); err != nil {
		return err
	}
	if text == "" {
		return errors.New("argument must be a path")
	}
	if !filepath.IsAbs(text) && k.workDir != "" {
		text = filepath.Join(k.workDir, text)
	}
	*k.at = text
	return nil
}
func (k directory) text() string    { return *k.at }
func (k directory) allowed() string { return "a path" }
func (k directory) shapes() shape   { return 0 }

// fixed is a fact that tools ask for and that cannot be changed. set accepts only its own value.
type fixed struct {
	is  string
	why string // why it cannot be changed; "" if Redis calls it immutable
}

func (k fixed) set(text string) error {
	switch {
	case text == k.is:
		return nil
	case k.why == "":
		return errImmutable
	default:
		return fmt.Errorf("argument must be '%s': %s", k.is, k.why)
	}
}
func (k fixed) text() string    { return k.is }
func (k fixed) allowed() string { return "nothing else" }
func (k fixed) shapes() shape   { return asNumber | asBool }
