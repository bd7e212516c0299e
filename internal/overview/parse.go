package overview

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file decodes replies. It accepts any reply, and leaves out what it does not understand.

// slots is the number of slots of a cluster.
const slots = 16384

// fields are named values, such as those of INFO.
type fields map[string]string

func parseInfo(text string) fields {
	f := fields{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			f[name] = value
		}
	}
	return f
}

// parsePairs decodes a value such as "keys=1,expires=0".
func parsePairs(text string) fields {
	f := fields{}
	for pair := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(pair, "=")
		f[name] = value
	}
	return f
}

// number returns the value of a field, or nil if it is missing.
func (f fields) number(name string) *int64 {
	n, err := strconv.ParseInt(f[name], 10, 64)
	if err != nil {
		return nil
	}
	return &n
}

// count is number with 0 for a missing field.
func (f fields) count(name string) int64 {
	if n := f.number(name); n != nil {
		return *n
	}
	return 0
}

// signal returns a field with its reason, or nil if it is missing.
func (f fields) signal(name string) *Signal {
	if f[name] == "" {
		return nil
	}
	return &Signal{Yes: f[name] == "1", Why: f[name+"_why"]}
}

// parseNodes decodes CLUSTER NODES. self is the ID of the node that has replied.
func parseNodes(text string) (self string, members []Member, ranges []Range) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) < 8 {
			continue
		}
		m := Member{ID: words[0], Address: parseAddress(words[1]), Health: Up}
		for flag := range strings.SplitSeq(words[2], ",") {
			switch flag {
			case "myself":
				self = m.ID
			case "fail?":
				m.Health = Suspect
			case "fail":
				m.Health = Down
			}
		}
		for _, word := range words[8:] {
			if from, to, ok := parseRange(word); ok {
				ranges = append(ranges, Range{From: from, To: to, Primary: m.ID})
				m.Slots += to - from + 1
			}
		}
		members = append(members, m)
	}
	slices.SortFunc(ranges, func(a, b Range) int { return a.From - b.From })
	return self, members, ranges
}

// parseAddress decodes "host:port@bus,hostname", in which an IPv6 address has no brackets.
func parseAddress(word string) string {
	addr, _, _ := strings.Cut(word, "@")
	i := strings.LastIndexByte(addr, ':')
	if i < 0 {
		return addr
	}
	return net.JoinHostPort(addr[:i], addr[i+1:])
}

// parseRange decodes "5" or "5-9".
func parseRange(word string) (from, to int, ok bool) {
	first, last, two := strings.Cut(word, "-")
	if !two {
		last = first
	}
	from, errFrom := strconv.Atoi(first)
	to, errTo := strconv.Atoi(last)
	return from, to, errFrom == nil && errTo == nil && isRange(from, to)
}

func isRange(from, to int) bool { return 0 <= from && from <= to && to < slots }

// parseRing decodes CLUSTER RING, and sets the zones and roles of members. It returns nil for an error reply.
func parseRing(reply any, members []Member) (ranges []Range) {
	ring := Map(reply)
	var ids []string
	for _, entry := range list(ring["members"]) {
		e := Map(entry)
		id := text(e["id"])
		ids = append(ids, id)
		if i := slices.IndexFunc(members, func(m Member) bool { return m.ID == id }); i >= 0 {
			members[i].Zone, members[i].Role = text(e["zone"]), text(e["role"])
		}
	}
	for _, entry := range list(ring["ranges"]) {
		e := list(entry)
		if len(e) < 3 || !isRange(int(integer(e[0])), int(integer(e[1]))) {
			continue
		}
		named := []string{}
		for _, index := range e[2:] {
			if i := integer(index); i >= 0 && i < int64(len(ids)) {
				named = append(named, ids[i])
			}
		}
		if len(named) == len(e)-2 {
			ranges = append(ranges, Range{int(integer(e[0])), int(integer(e[1])), named[0], named[1:]})
		}
	}
	return ranges
}

// parseChange decodes CLUSTER REBALANCE STATUS. It returns nil if there is no change.
func parseChange(reply any) *Change {
	r := Map(reply)
	if state := text(r["state"]); state == "" || state == "idle" {
		return nil
	}
	return &Change{
		State: text(r["state"]), Gaining: Strings(r["gaining"]), Percent: int(integer(r["percent"])),
		Slots: int(integer(r["slots"])), SlotsOf: int(integer(r["slots_of"])),
		Records: integer(r["records"]), Bytes: integer(r["bytes"]),
		Seconds: integer(r["seconds"]), SecondsLeft: integer(r["seconds_left"]),
	}
}

// parseSlow decodes SLOWLOG GET.
func parseSlow(reply any) (all []SlowCommand) {
	for _, entry := range list(reply) {
		if e := list(entry); len(e) >= 6 {
			all = append(all, SlowCommand{
				ID: integer(e[0]), Time: time.Unix(integer(e[1]), 0).UTC(), Micros: integer(e[2]),
				Args: Strings(e[3]), Client: text(e[4]), ClientName: text(e[5]),
			})
		}
	}
	return all
}

// Map returns the fields of a reply that consists of names and values.
func Map(reply any) map[string]any {
	m, flat := map[string]any{}, list(reply)
	for i := 0; i+1 < len(flat); i += 2 {
		m[text(flat[i])] = flat[i+1]
	}
	return m
}

// Strings returns the elements of a reply that is a list of strings.
func Strings(reply any) []string {
	all := []string{}
	for _, element := range list(reply) {
		all = append(all, text(element))
	}
	return all
}

func list(reply any) []any {
	l, _ := reply.([]any)
	return l
}

func text(reply any) string {
	s, _ := reply.(string)
	return s
}

func integer(reply any) int64 {
	n, _ := reply.(int64)
	return n
}
