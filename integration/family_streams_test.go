package integration

import (
	"slices"
	"strconv"
)

func streamChoices() []choice {
	return []choice{
		{20, func(g *gen) unit { return one(g.xadd(g.stream())...) }},
		{2, func(g *gen) unit { return one("XLEN", g.stream()) }},
		{5, func(g *gen) unit {
			return one(append([]string{"XRANGE", g.stream(), g.bound(), g.bound()}, g.countOption()...)...)
		}},
		{5, func(g *gen) unit {
			return one(append([]string{"XREVRANGE", g.stream(), g.bound(), g.bound()}, g.countOption()...)...)
		}},
		{3, func(g *gen) unit { return one(append([]string{"XDEL", g.stream()}, g.streamIDs()...)...) }},
		{3, func(g *gen) unit { return one(append([]string{"XTRIM", g.stream()}, g.trimOptions()...)...) }},
		{1, func(g *gen) unit { return one("XSETID", g.stream(), g.streamID()) }},
		{2, func(g *gen) unit {
			return one(append([]string{"XSETID", g.stream(), g.streamID()}, pick(g,
				[]string{"ENTRIESADDED", g.small()}, []string{"MAXDELETEDID", g.streamID()},
				[]string{"ENTRIESADDED", g.small(), "MAXDELETEDID", g.streamID()})...)...)
		}},
		{6, func(g *gen) unit { return one(g.xread()...) }},
		{2, func(g *gen) unit { return one("DEL", g.stream()) }},
		{1, func(g *gen) unit { return one("SET", g.stream(), "string") }},
		{1, func(g *gen) unit { return one("TYPE", g.stream()) }},
		{1, func(g *gen) unit { return one("EXPIREAT", g.stream(), "4102444800") }},
		{2, func(g *gen) unit { return one("XINFO", "STREAM", g.stream()) }},
		{1, automaticID},
		{1, manyEntries},
	}
}

// groupChoices are for a few streams with a few groups, so that most commands find one.
func groupChoices() []choice {
	return []choice{
		{12, func(g *gen) unit { return one(g.xadd(g.stream())...) }},
		{6, func(g *gen) unit {
			return one(append([]string{"XGROUP", "CREATE", g.stream(), g.group(), g.groupStart(), "MKSTREAM"},
				g.entriesRead()...)...)
		}},
		{1, func(g *gen) unit { return one("XGROUP", "CREATE", g.stream(), g.group(), g.groupStart()) }},
		{2, func(g *gen) unit {
			return one(append([]string{"XGROUP", "SETID", g.stream(), g.group(), g.groupStart()}, g.entriesRead()...)...)
		}},
		{1, func(g *gen) unit { return one("XGROUP", "DESTROY", g.stream(), g.group()) }},
		{2, func(g *gen) unit { return one("XGROUP", "CREATECONSUMER", g.stream(), g.group(), g.consumer()) }},
		{2, func(g *gen) unit { return one("XGROUP", "DELCONSUMER", g.stream(), g.group(), g.consumer()) }},
		{20, func(g *gen) unit { return one(g.xreadgroup()...) }},
		{6, func(g *gen) unit { return one(append([]string{"XACK", g.stream(), g.group()}, g.streamIDs()...)...) }},
		{2, func(g *gen) unit { return one("XPENDING", g.stream(), g.group()) }},
		{6, func(g *gen) unit { return one(g.xpending()...) }},
		{6, func(g *gen) unit { return one(g.xclaim()...) }},
		{6, func(g *gen) unit { return one(g.xautoclaim()...) }},
		{2, func(g *gen) unit { return one("XDEL", g.stream(), g.streamID()) }},
		{1, func(g *gen) unit { return one(append([]string{"XTRIM", g.stream()}, g.trimOptions()...)...) }},
		{1, func(g *gen) unit { return one("XSETID", g.stream(), g.streamID()) }},
		{1, func(g *gen) unit { return one("DEL", g.stream()) }},
		{1, func(g *gen) unit { return one("SET", g.stream(), "string") }},
		{4, func(g *gen) unit { return one("XINFO", "GROUPS", g.stream()) }},
		{3, func(g *gen) unit { return one("XINFO", "CONSUMERS", g.stream(), g.group()) }},
		{3, func(g *gen) unit { return one("XINFO", "STREAM", g.stream(), "FULL") }},
		{1, func(g *gen) unit { return one("XINFO", "STREAM", g.stream(), "FULL", "COUNT", g.small()) }},
		{1, func(g *gen) unit { return one(pick(g, "XINFO", "XGROUP"), "HELP") }},
	}
}

// waitingChoices let the first connection wait for entries while the second one works. It trims no stream: if a new
// entry is deleted at once, Redis replies an empty list of entries, but rldb goes on waiting.
func waitingChoices() []choice {
	waits := func(g *gen) []string {
		if g.oneIn(2) {
			return append([]string{"XREAD", "BLOCK", "0"}, g.streams(func() string { return pick(g, "$", "$", "$", g.streamID()) })...)
		}
		return append([]string{"XREADGROUP", "GROUP", "g0", g.consumer(), "BLOCK", "0"},
			g.streams(func() string { return ">" })...)
	}
	works := func(g *gen) (u unit) {
		for range 1 + g.IntN(4) {
			u = append(u, choose(g, []choice{
				{10, func(g *gen) unit { return one("XADD", g.stream(), g.newStreamID(), "f", g.text(3)) }},
				{2, func(g *gen) unit { return one("DEL", g.stream()) }},
				{1, func(g *gen) unit { return one("SET", g.stream(), "string") }},
				{1, func(g *gen) unit { return one("XGROUP", "DESTROY", g.stream(), "g0") }},
				{1, func(g *gen) unit { return one("XGROUP", "CREATE", g.stream(), "g0", "0", "MKSTREAM") }},
				{2, func(g *gen) unit { return one("XREADGROUP", "GROUP", "g0", "c9", "STREAMS", g.stream(), ">") }},
			})...)
		}
		return u
	}
	return []choice{
		{10, func(g *gen) unit { return g.blocked(waits(g), works(g)) }},
		{5, func(g *gen) unit { return one("XGROUP", "CREATE", g.stream(), "g0", "$", "MKSTREAM") }},
		{2, func(g *gen) unit { return one("DEL", "s0", "s1", "s2") }},
		{1, func(g *gen) unit { return unit{cmd("MULTI"), cmd(waits(g)...), cmd("EXEC")} }},
		{2, func(g *gen) unit { return one("XINFO", "GROUPS", g.stream()) }},
		{1, func(g *gen) unit {
			return one("XREAD", "BLOCK", pick(g, "-1", "x", "", "1.5", "9223372036854775808"), "STREAMS", "s0", "$")
		}},
	}
}

func (g *gen) stream() string   { return g.keyFrom("s0", "s0", "s0", "s1", "s1", "s2") }
func (g *gen) group() string    { return pick(g, "g0", "g0", "g0", "g1", "g\r\n") }
func (g *gen) consumer() string { return pick(g, "c0", "c0", "c1", "c2", "") }

// streamID returns an ID that an entry may have, or sometimes something else.
func (g *gen) streamID() string {
	if g.oneIn(15) {
		return pick(g, "-", "+", "$", ">", "*", "(1", "1-*", "*-1", "1-", "-1", "1-2-3", "abc", "", "+1-+2", " 1- 2", "007-1",
			"18446744073709551615", "18446744073709551615-18446744073709551615", "18446744073709551616", "0-0", "0",
			"1--1", "1.5", "0x1")
	}
	if g.oneIn(8) {
		return strconv.Itoa(g.IntN(1 + g.serial/3))
	}
	n := max(g.serial-20, 0) + g.IntN(22)
	return strconv.Itoa(n/3) + "-" + strconv.Itoa(n%3)
}

func (g *gen) streamIDs() (ids []string) {
	for range 1 + g.IntN(5) {
		ids = append(ids, g.streamID())
	}
	return ids
}

// bound returns a bound of a range of IDs.
func (g *gen) bound() string {
	switch g.IntN(6) {
	case 0, 1:
		return "-"
	case 2, 3:
		return "+"
	case 4:
		return "(" + g.streamID()
	}
	return pick(g, g.streamID(), g.streamID(), "5-18446744073709551615")
}

func (g *gen) countOption() []string {
	if g.oneIn(2) {
		return nil
	}
	return []string{"COUNT", pick(g, "1", "2", "3", "10", "0", "-1", g.small())}
}

// newStreamID returns the ID of a new entry. Most of them are in order.
func (g *gen) newStreamID() string {
	if id := g.streamID(); g.oneIn(10) && id != "*" { // automaticID has those
		return id
	}
	g.serial++
	ms := strconv.Itoa(g.serial / 3)
	return pick(g, ms+"-"+strconv.Itoa(g.serial%3), ms+"-"+strconv.Itoa(g.serial%3), ms+"-*")
}

func (g *gen) xadd(key string) []string {
	args := []string{"XADD", key}
	if g.oneIn(10) {
		args = append(args, "NOMKSTREAM")
	}
	if g.oneIn(6) {
		args = append(args, g.trimOptions()...)
	}
	args = append(args, g.newStreamID())
	for range 1 + g.IntN(3) {
		args = append(args, pick(g, "a", "a", "a", "b", ""), pick(g, g.text(3), g.value()))
	}
	return args
}

func (g *gen) trimOptions() []string {
	args := []string{"MAXLEN", pick(g, "0", "1", "5", "10", g.small())}
	if g.oneIn(2) {
		args = []string{"MINID", g.streamID()}
	}
	if g.oneIn(2) {
		args = slices.Insert(args, 1, pick(g, g.about(), "=", "="))
	}
	if g.oneIn(5) {
		args = append(args, "LIMIT", pick(g, "0", "1", "100", "-1", g.small()))
	}
	if g.oneIn(20) {
		args = append(args, "MAXLEN", "5")
	}
	return args
}

// about returns the word for trimming about as much as wanted. That depends on the size of nodes if entries are long.
func (g *gen) about() string {
	if g.mixed {
		return "="
	}
	return "~"
}

// streams returns the arguments from STREAMS on.
func (g *gen) streams(id func() string) []string {
	args, n := []string{"STREAMS"}, pick(g, 1, 1, 2, 3)
	for range n {
		args = append(args, g.stream())
	}
	for range n {
		args = append(args, id())
	}
	return args
}

func (g *gen) readOptions() (args []string) {
	args = g.countOption()
	if g.oneIn(10) {
		args = append(args, "BLOCK", pick(g, "1", "2", "-1", "abc", "1.5"))
	}
	return args
}

func (g *gen) xread() []string {
	args := append([]string{"XREAD"}, g.readOptions()...)
	if g.oneIn(20) {
		args = append(args, pick(g, "NOACK", "GROUP", "nonsense"), "g", "c")
	}
	return append(args, g.streams(func() string { return pick(g, "0", "0-0", "$", g.streamID(), g.streamID()) })...)
}

func (g *gen) xreadgroup() []string {
	args := append([]string{"XREADGROUP", "GROUP", g.group(), g.consumer()}, g.readOptions()...)
	if g.oneIn(8) {
		args = append(args, "NOACK")
	}
	return append(args, g.streams(func() string { return pick(g, ">", ">", ">", ">", "0", g.streamID()) })...)
}

func (g *gen) groupStart() string { return pick(g, "0", "0", "$", g.streamID()) }

func (g *gen) entriesRead() []string {
	if g.oneIn(2) {
		return nil
	}
	return []string{"ENTRIESREAD", pick(g, "0", "3", "-1", "-2", g.small())}
}

// farIdle is a time that no entry has been pending for, unless XCLAIM sets it.
const farIdle = "100000000"

func (g *gen) minIdle() string { return pick(g, "0", "0", "0", farIdle, farIdle, "-1", "abc") }

func (g *gen) xpending() []string {
	args := []string{"XPENDING", g.stream(), g.group()}
	if g.oneIn(4) {
		args = append(args, "IDLE", g.minIdle())
	}
	args = append(args, g.bound(), g.bound(), pick(g, "1", "10", "100", g.small()))
	if g.oneIn(3) {
		args = append(args, g.consumer())
	}
	return args
}

func (g *gen) xclaim() []string {
	args := append([]string{"XCLAIM", g.stream(), g.group(), g.consumer(), g.minIdle()}, g.streamIDs()...)
	for range g.IntN(3) {
		args = append(args, pick(g, []string{"FORCE"}, []string{"JUSTID"}, []string{"IDLE", "2" + farIdle},
			[]string{"TIME", "1000000000000"}, []string{"RETRYCOUNT", g.small()}, []string{"LASTID", g.streamID()},
			[]string{"IDLE", "abc"}, []string{"nonsense"})...)
	}
	return args
}

func (g *gen) xautoclaim() []string {
	args := []string{"XAUTOCLAIM", g.stream(), g.group(), g.consumer(), g.minIdle(), g.bound()}
	if g.oneIn(3) {
		args = append(args, "JUSTID")
	}
	return append(args, g.countOption()...)
}

// automaticID adds entries whose IDs the server chooses.
func automaticID(g *gen) unit {
	return unit{
		cmd("DEL", "auto"),
		{args: []string{"XADD", "auto", "*", "field", "value"}, how: sameKind},
		{args: []string{"XADD", "auto", "MAXLEN", "~", "1000", "*", "field", "value"}, how: sameKind},
		cmd("XADD", "auto", "1-1", "field", "value"),
		cmd("XLEN", "auto"), cmd("DEL", "auto"),
	}
}

// manyEntries adds more entries than fit into a node of Redis's radix tree, and trims whole nodes.
func manyEntries(g *gen) unit {
	u := unit{cmd("DEL", "many")}
	for i := range 350 {
		u = append(u, cmd("XADD", "many", strconv.Itoa(i+1), "f", ""))
	}
	trim := pick(g, []string{"MAXLEN", "~", strconv.Itoa(g.IntN(350))}, []string{"MINID", "~", strconv.Itoa(g.IntN(350))},
		[]string{"MAXLEN", "~", "0", "LIMIT", strconv.Itoa(g.IntN(350))})
	return append(u, cmd("XDEL", "many", strconv.Itoa(1+g.IntN(350)), strconv.Itoa(1+g.IntN(350))),
		cmd(append([]string{"XTRIM", "many"}, trim...)...), cmd("XRANGE", "many", "-", "+", "COUNT", "2"),
		cmd("XADD", "many", "1000", "f", ""), cmd("XTRIM", "many", "MAXLEN", "~", "1"), cmd("XLEN", "many"),
		cmd("DEL", "many"))
}

// largeStreamChoices work on streams that have pages outside of their records.
func largeStreamChoices() []choice {
	key := func(g *gen) string { return pick(g, "big", "big", "big", "copy") }
	return []choice{
		{10, func(g *gen) (u unit) {
			for k := range 100 {
				g.serial++
				u = append(u, cmd("XADD", pick(g, "big", key(g)), strconv.Itoa(g.serial), "field", g.text(k)))
			}
			return u
		}},
		{3, func(g *gen) unit { return one("XGROUP", "CREATE", key(g), "g0", "0", "MKSTREAM") }},
		{10, func(g *gen) unit {
			return one("XREADGROUP", "GROUP", "g0", g.consumer(), "COUNT", strconv.Itoa(1+g.IntN(1000)), "STREAMS", key(g), ">")
		}},
		{5, func(g *gen) unit {
			return one("XAUTOCLAIM", key(g), "g0", g.consumer(), "0", g.bound(), "COUNT", "300", "JUSTID")
		}},
		{5, func(g *gen) unit { return one(append([]string{"XACK", key(g), "g0"}, g.streamIDs()...)...) }},
		{5, func(g *gen) unit { return one(append([]string{"XDEL", key(g)}, g.streamIDs()...)...) }},
		{3, func(g *gen) unit { return one("XPENDING", key(g), "g0") }},
		{3, func(g *gen) unit { return one("XREVRANGE", key(g), g.bound(), g.bound(), "COUNT", "200") }},
		{1, func(g *gen) unit { return one("XTRIM", key(g), "MAXLEN", strconv.Itoa(g.IntN(2000))) }},
		{1, func(g *gen) unit { return one(pick(g, "RENAME", "COPY"), key(g), key(g)) }},
		{1, func(g *gen) unit { return unit{cmd("COPY", "big", "copy", "REPLACE"), cmd("DEL", "big")} }},
	}
}

// sameButTimes compares replies about pending entries and consumers. Times may differ by some seconds, and
// the nodes of the radix tree do not matter.
func sameButTimes(want, got frame) string {
	n := len(want.elems)
	if n == 0 || n != len(got.elems) || want.kind != got.kind {
		return sameBytes(want, got)
	}
	for i, w := range want.elems {
		name := want.elems[max(i-1, 0)].str()
		isTime := n == 4 && i == 2 || n == 3 && i == 1 || name == "idle" || name == "seen-time"
		how := compare(sameButTimes)
		switch {
		case name == "radix-tree-nodes" || name == "radix-tree-keys":
			how = sameKind
		case isTime && w.kind == ':' && got.elems[i].kind == ':':
			how = aboutEqual
		}
		if why := how(w, got.elems[i]); why != "" {
			return why
		}
	}
	return ""
}

// aboutEqual wants integers that differ by at most 10,000.
func aboutEqual(want, got frame) string {
	a, errA := strconv.ParseInt(want.str(), 10, 64)
	b, errB := strconv.ParseInt(got.str(), 10, 64)
	if errA != nil || errB != nil || max(a-b, b-a) > 10_000 {
		return "they differ by more than 10 seconds"
	}
	return ""
}
