package conf

import (
	"errors"
	"math"
	"slices"
	"strings"
)

// This file decides what Redis's directives mean together, after all sources have been applied.

// redisBind is where Redis listens by default.
const redisBind = "* -::*"

// settleNetwork gives bind and port the meaning that they have in Redis.
func (l *loader) settleNetwork() {
	if l.redis && l.from["bind"] == "" {
		_ = addresses{&l.cfg.Bind}.set(redisBind) // it is valid
	}
	if l.last["port"].redis && l.cfg.Port == 0 && l.cfg.TLSPort == 0 {
		l.cfg.Bind, l.from["bind"] = nil, l.from["port"] // no TCP
	}
}

// settlePaths makes the paths of Redis's directives relative to dir, which is Redis's working directory.
func (l *loader) settlePaths() {
	if !l.last["dir"].redis {
		return
	}
	for r := range rows(tableOf(&l.cfg)) {
		if path, ok := r.kind.(filePath); ok && l.last[r.name].redis {
			*path.at = absolute(l.cfg.Dir, *path.at)
		}
	}
}

// settleDurability chooses engine and fsync so that the data is at least as durable as save and
// appendonly ask for. Only a user who turns off both gets the memory engine without naming it.
func (l *loader) settleDurability() {
	save, saveGiven := l.last["save"]
	snapshots := save.directive && save.text != ""
	if saveGiven && save.text == "" && strings.EqualFold(l.last["appendonly"].text, "no") && l.from["engine"] == "" {
		l.cfg.Engine = "memory"
		l.note(`save "" and appendonly no choose the memory engine: the data is lost when the node stops`)
	}
	if snapshots && l.cfg.Durable() && l.cfg.Fsync == "no" {
		l.cfg.Fsync = "everysec"
		l.note(`appendfsync is everysec and not no, because save asks for data that is forced to the disk; save "" allows no`)
	}
}

func (l *loader) note(text string) { l.cfg.Notes = append(l.cfg.Notes, text) }

// ignore records a directive that has no effect.
func (l *loader) ignore(name string) {
	if !slices.Contains(l.cfg.Ignored, name) {
		l.cfg.Ignored = append(l.cfg.Ignored, name)
	}
}

// settleFact checks a directive for a fixed key. It accepts each value that asks for no more than the
// node does anyway.
func (l *loader) settleFact(s setting) {
	last := l.last[s.row.name] == s
	switch err := meets(&l.cfg, s.row.name, s.text, last); {
	case err != nil:
		l.fault(Fault{Source: s.source, Key: s.row.name, Value: quote(s.text), Reason: err.Error()})
	case last && !strings.EqualFold(s.text, s.row.of(&l.cfg).text()):
		l.ignore(s.row.name)
	}
}

var (
	errVolatile   = errors.New("the memory engine keeps nothing on disk: choose the engine bitcask or lsm")
	errSavePoints = errors.New(`argument must be pairs of seconds and changes, or ""`)
	errDatabases  = errors.New("not supported: rldb has 16 databases")
)

// meets returns an error if the text of a fixed key is invalid, or if it counts and c does less.
func meets(c *Config, key, text string, counts bool) error {
	var durable bool // the text asks for it
	switch key {
	case "hz":
		_, err := parseInteger(text, 0, math.MaxInt32)
		return err
	case "databases":
		n, err := parseInteger(text, 1, math.MaxInt32)
		if n > 16 && counts {
			return errDatabases
		}
		return err
	case "appendonly":
		if err := (yesNo{&durable}).set(text); err != nil {
			return err
		}
	case "save":
		durable = text != ""
		if !isSavePoints(strings.Fields(text)) {
			return errSavePoints
		}
	}
	if durable && counts && !c.Durable() {
		return errVolatile
	}
	return nil
}

func isSavePoints(words []string) bool {
	for i, word := range words {
		if _, err := parseInteger(word, int64(1-i%2), math.MaxInt64); err != nil { // seconds from 1, changes from 0
			return false
		}
	}
	return len(words)%2 == 0
}

// settleOthers handles the directives that are not keys.
func (l *loader) settleOthers() {
	last := map[*rule]int{}
	for i, d := range l.others {
		last[findRule(d.name)] = i
	}
	for i, d := range l.others {
		switch r := findRule(d.name); {
		case d.name == "user":
			l.addUser(d)
		case d.name == "rename-command":
			l.removeCommand(d)
		case r == nil:
			l.ignore(d.name)
		case last[r] != i && d.name != "loadmodule": // a later one replaces it
		case r.refusal(&l.cfg, d) != "":
			l.fault(d.fault(r.refusal(&l.cfg, d)))
		case d.name == "enable-debug-command" && d.value() == "no":
			l.cfg.Removed = append(l.cfg.Removed, RemovedCommand{d.source, "debug"})
		default:
			l.ignore(d.name)
		}
	}
}

func (l *loader) addUser(d directive) {
	before := slices.IndexFunc(l.cfg.Users, func(u User) bool { return u.Name == d.args[0] })
	switch {
	case l.cfg.ACLFile != "":
		l.fault(d.fault("users cannot be both here and in aclfile: move the line to that file"))
	case before >= 0:
		l.fault(d.fault("is given twice, first as " + l.cfg.Users[before].Source))
	default:
		u := User{Source: d.source, Name: d.args[0]}
		for _, rule := range d.args[1:] {
			u.Rules = append(u.Rules, Secret(rule))
		}
		l.cfg.Users = append(l.cfg.Users, u)
	}
}

func (l *loader) removeCommand(d directive) {
	switch {
	case len(d.args) != 2:
		l.fault(d.fault(`takes a command and ""`))
	case d.args[1] != "":
		l.fault(d.fault(`not supported: rldb can remove a command with "", but not rename it; ` +
			"use a user line to say who may run it"))
	default:
		l.cfg.Removed = append(l.cfg.Removed, RemovedCommand{d.source, d.args[0]})
	}
}

// settleSupervision finds the socket at which systemd waits for the node.
func (l *loader) settleSupervision(environ []string) {
	for _, entry := range environ {
		if socket, ok := strings.CutPrefix(entry, "NOTIFY_SOCKET="); ok && l.cfg.Supervised != "no" {
			l.cfg.NotifySocket = socket
		}
	}
}
