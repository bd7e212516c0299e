package integration

import (
	"slices"
	"strings"
)

// eventSetup makes the first connection subscribe to all keyspace events.
func eventSetup() []unit {
	return []unit{
		one("CONFIG", "SET", "notify-keyspace-events", "AKEn"),
		{burst(0, "PSUBSCRIBE", []string{"PSUBSCRIBE", "__key*"})},
	}
}

func eventDefaults() []unit {
	return []unit{{step{on: 1, args: []string{"CONFIG", "SET", "notify-keyspace-events", ""}}}}
}

// eventChoices run commands of other families on the second connection, and compare the events that the first one
// gets.
func eventChoices() []choice {
	var all []choice
	for _, c := range mixedChoices() {
		all = append(all, choice{c.weight, func(g *gen) unit {
			u := slices.DeleteFunc(c.make(g), func(s step) bool { return s.check != nil })
			for i := range u {
				u[i].on = 1
			}
			if g.cluster {
				return eventsAfterEach(u)
			}
			return append(u, burst(0, "PING"))
		}})
	}
	return all
}

// eventsAfterEach compares the events after each command, because those of different members keep no order.
func eventsAfterEach(u unit) (all unit) {
	for _, s := range u {
		events := burst(0, "PING")
		if strings.EqualFold(s.args[0], "MSET") {
			events.check = sameEventsInAnyOrder
		}
		all = append(all, s, events)
	}
	return all
}

// sameEventsInAnyOrder compares the events of a command whose keys are written each by itself.
func sameEventsInAnyOrder(ref, sub client) string {
	const word = "events-end"
	ping := appendCommand(nil, "PING", word)
	want, err := readUntil(ref[0], ping, word)
	if err != nil {
		return "redis-server: " + err.Error()
	}
	got, err := readCount(sub[0], ping, len(want))
	for _, frames := range [][]frame{want, got} {
		slices.SortFunc(frames, func(a, b frame) int { return strings.Compare(string(a.raw), string(b.raw)) })
	}
	if why := diffBurst(want, got, word); why != "" || err == nil {
		return why
	}
	return err.Error()
}
