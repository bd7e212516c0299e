package main

import "fmt"

// aims are what the project wants to reach, by row. An aim for rldb is for its own figure. One for a
// peer is for the ratio to it.
var aims = map[string]map[string]aim{
	"rldb": {
		"10,000 idle connections, memory":                {atMost, 150},
		"kill -9, defaults, no write to its keys":        {atMost, 1},
		"kill -9, SETNX, defaults, no write to its keys": {atMost, 1},
		"kill -9, our settings, no write to its keys":    {atMost, 1},
		"pause, our settings, no write to its keys":      {atMost, 3},

		"one queue, all three nodes beside its primary, depth 1":  {atLeast, 80},
		"one queue, all three nodes beside its primary, depth 16": {atLeast, 80},

		"two hot keys, two slots beside one, 50 clients": {atLeast, 40},
	},
	"redis-server": withExactAims(withCPUAims(map[string]aim{
		"1,000,000 keys, SET, depth 1":  {atLeast, 0.95},
		"1,000,000 keys, GET, depth 1":  {atLeast, 0.95},
		"1,000,000 keys, SET, depth 16": {atLeast, 1.5},
		"1,000,000 keys, GET, depth 16": {atLeast, 1.5},
		"1,000,000 keys, SET, depth 64": {atLeast, 2},
		"1,000,000 keys, GET, depth 64": {atLeast, 2},

		"10,000,000 keys, memory beyond key and value": {atMost, 0.75},
		"100,000 keys, GET p99.99":                     {atMost, 1.5},
		"10,000,000 keys, GET p99.99":                  {atMost, 1.5},

		"everysec, SET, depth 1":  {atLeast, 1},
		"everysec, SET, depth 16": {atLeast, 1.8},
		"everysec, SET, depth 64": {atLeast, 2},
		"always, SET, depth 1":    {atLeast, 1},
		"always, SET, depth 16":   {atLeast, 1},
		"always, SET, depth 64":   {atLeast, 1},

		"3 nodes, SET, depth 1":                     {atLeast, 0.6},
		"3 nodes, GET, depth 1":                     {atLeast, 0.6},
		"3 nodes, SET, depth 16":                    {atLeast, 0.6},
		"3 nodes, GET, depth 16":                    {atLeast, 0.6},
		"3 nodes, SET, WAIT 1 after each, depth 1":  {atLeast, 2},
		"3 nodes, SET, WAIT 1 after each, depth 16": {atLeast, 2},
	})),
	olricName: {
		"3 nodes, SET, depth 1":  {atLeast, 5},
		"3 nodes, GET, depth 1":  {atLeast, 5},
		"3 nodes, SET, depth 16": {atLeast, 5},
		"3 nodes, GET, depth 16": {atLeast, 5},
	},
}

// cpuAim follows the name of a row if the aim is for its processor time.
const cpuAim = ", µs"

// withCPUAims adds the aims for the processor time of commands on strings.
func withCPUAims(all map[string]aim) map[string]aim {
	for keys, most := range map[int]float64{1: 0.9, 1_000_000: 0.6, 10_000_000: 0.6, 50_000_000: 0.6} {
		for _, s := range []shape{{test: "SET", depth: 16}, {test: "GET", depth: 16}, {test: "SET", depth: 64}, {test: "GET", depth: 64}} {
			all[count(keys, "key")+", "+s.String()+cpuAim] = aim{atMost, most}
		}
	}
	return all
}

// withExactAims adds the aims for the commands that go through the logs.
func withExactAims(all map[string]aim) map[string]aim {
	for _, command := range []string{"SET", "GET", "INCR", "HSET", "LPUSH", "LPOP", "ZADD"} {
		for depth, least := range map[int]float64{1: 0.75, 16: 0.6} {
			if command == "SET" || command == "GET" {
				least = max(least, 0.65)
			}
			all[fmt.Sprintf("%s, %s, depth %d", exactStage, command, depth)] = aim{atLeast, least}
			all[fmt.Sprintf("%s, redis-benchmark, %s, depth %d", exactStage, command, depth)] = aim{atLeast, least}
			if command != "GET" {
				all[fmt.Sprintf("%s, %s, WAIT 1 after each, depth %d", exactStage, command, depth)] = aim{atLeast, 1}
				all[fmt.Sprintf("%s, %s, WAIT 1 after each pipeline, depth 16", exactStage, command)] = aim{atLeast, 1}
			}
		}
	}
	return all
}

type aim struct {
	kind  string
	value float64
}

const (
	atLeast = "≥"
	atMost  = "≤"
)

// missed returns the aim in words if a figure misses it.
func (a aim) missed(figure float64) string {
	if a.kind == atLeast && figure < a.value || a.kind == atMost && figure > a.value {
		return fmt.Sprintf(", aim %s %g", a.kind, a.value)
	}
	return ""
}
