package conf

import (
	"errors"
	"strings"
)

// The kinds in this file show a field of another key in the form that Redis has for it.

// redisLevel is log-level in Redis's words.
type redisLevel struct {
	at      *string
	verbose *bool // Redis has two words for info
}

var (
	redisLevels = []string{"debug", "verbose", "notice", "warning", "nothing"}
	ownLevels   = map[string]string{"debug": "debug", "verbose": "info", "notice": "info", "warning": "warn", "nothing": "error"}
)

func (k redisLevel) set(text string) error {
	var level string
	err := choice{&level, redisLevels}.set(text)
	if err == nil {
		*k.at, *k.verbose = ownLevels[level], level == "verbose"
	}
	return err
}

func (k redisLevel) text() string {
	if *k.at == "info" && *k.verbose {
		return "verbose"
	}
	return map[string]string{"debug": "debug", "info": "notice", "warn": "warning", "error": "nothing"}[*k.at]
}
func (k redisLevel) allowed() string { return strings.Join(redisLevels, " | ") }
func (k redisLevel) shapes() shape   { return 0 }

// host is the host of an address that the node advertises.
func host(at *string) word[string] { return word[string]{at, "an IP address or a host name", isHost} }

func isHost(text string) error {
	var address HostPort
	if err := (hostPort{&address}).set(text); err != nil {
		return err
	}
	if address.Port != 0 {
		return errors.New("argument must not have a port")
	}
	return nil
}
