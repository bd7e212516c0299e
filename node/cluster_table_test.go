package node

import (
	"cmp"
	"context"
	"crypto/sha1"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

// tableRow is a command or a subcommand, as COMMAND and COMMAND DOCS describe it.
type tableRow struct {
	name, group string
	flags       []any
	keyed       bool
	arguments   []any
}

// usesData reports whether a row works on keys, so that a node may have to forward it.
func (r tableRow) usesData() bool {
	return r.keyed || slices.Contains(r.flags, "write") || slices.Contains(r.flags, "readonly")
}

// field returns a value of a map in RESP2, or nil.
func field(pairs any, name string) any {
	all, _ := pairs.([]any)
	for i := 0; i+1 < len(all); i += 2 {
		if all[i] == name {
			return all[i+1]
		}
	}
	return nil
}

// readTable returns all rows of a node's command table.
func readTable(c *plainClient) (rows []tableRow) {
	for _, name := range c.do("COMMAND", "LIST").([]any) {
		info := c.do("COMMAND", "INFO", name.(string)).([]any)[0].([]any)
		docs := c.do("COMMAND", "DOCS", name.(string)).([]any)[1]
		r := tableRow{name: name.(string), group: field(docs, "group").(string), flags: info[2].([]any), keyed: len(info[8].([]any)) > 0}
		r.arguments, _ = field(docs, "arguments").([]any)
		rows = append(rows, r)
	}
	slices.SortFunc(rows, func(a, b tableRow) int { return strings.Compare(a.name, b.name) })
	return rows
}

// sampler makes a command from the documentation of its arguments.
type sampler struct {
	key  string
	addr string // of the node that gets the command: the only one that a command may name
}

const (
	sampleKey     = "k"
	sampleScript  = "return 1"
	sampleLibrary = "#!lua name=l\nredis.register_function{function_name='f', callback=function() end, flags={'no-writes'}}"
)

// sampleWords are the words for arguments that need another one than "1", by their name or with that of their command.
var sampleWords = map[string]string{
	"script": sampleScript, "sha1": fmt.Sprintf("%x", sha1.Sum([]byte(sampleScript))), "function": "f",
	"function-code": sampleLibrary, "client|pause timeout": "0", "debug subcommand": "HELP", "bitop operation": "OR",
	"xadd id": "*", "xsetid last-id": "9",
}

func (s sampler) command(r tableRow) []string {
	words := strings.Split(r.name, "|")
	for _, a := range r.arguments {
		words = s.add(words, r, a)
	}
	return words
}

func (s sampler) add(words []string, r tableRow, argument any) []string {
	if flags, _ := field(argument, "flags").([]any); slices.Contains(flags, "optional") && field(argument, "type") != "key" {
		return words
	}
	if token, ok := field(argument, "token").(string); ok {
		words = append(words, token)
	}
	name := field(argument, "name").(string)
	parts, _ := field(argument, "arguments").([]any)
	host, port, _ := net.SplitHostPort(s.addr)
	switch kind := field(argument, "type"); {
	case kind == "pure-token":
		return words
	case kind == "oneof":
		return s.add(words, r, parts[0])
	case kind == "block":
		for _, part := range parts {
			words = s.add(words, r, part)
		}
		return words
	case kind == "key":
		return append(words, s.key)
	case strings.Contains(name, "addr"), strings.HasSuffix(name, "-port"):
		return append(words, s.addr)
	case name == "host", name == "ip":
		return append(words, host)
	case name == "port":
		return append(words, port)
	}
	return append(words, cmp.Or(sampleWords[r.name+" "+name], sampleWords[name], "1"))
}

// sampleValues are scripts that give a key a value for the commands of a group.
var sampleValues = map[string]string{
	"hash": "redis.call('HSET',k,1,1)", "list": "redis.call('RPUSH',k,1,2)", "set": "redis.call('SADD',k,1)",
	"sorted-set": "redis.call('ZADD',k,1,1)", "geo": "redis.call('GEOADD',k,1,1,1)", "hyperloglog": "redis.call('PFADD',k,1)",
	"stream": "redis.call('XADD',k,2,1,1) redis.call('XGROUP','CREATE',k,1,0)",
	"string": "redis.call('SET',k,1)", "bitmap": "redis.call('SET',k,1)", "generic": "redis.call('SET',k,1)",
}

// panicLog counts the panics that nodes log.
type panicLog struct {
	slog.Handler
	count *atomic.Int64
}

func (panicLog) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelError }
func (p panicLog) WithAttrs([]slog.Attr) slog.Handler         { return p }

func (p panicLog) Handle(_ context.Context, r slog.Record) error {
	if strings.Contains(r.Message, "panic") {
		p.count.Add(1)
	}
	return nil
}

// TestEveryRowInCluster runs each row of the command table in a script, in MULTI, in a script in MULTI, and by itself if it
// can be forwarded. It does so through the leader of the key, its followers, and a node that does not own it.
// Each command must get exactly one reply, and none may panic.
func TestEveryRowInCluster(t *testing.T) {
	log := panicLog{slog.DiscardHandler, new(atomic.Int64)}
	nodes := startLogging(t, 4, slog.New(log), "--engine", "memory", "--forward", "yes")
	admin := dialPlain(t, nodes[0])
	rows := readTable(admin)
	if len(rows) < 300 {
		t.Fatalf("the table has only %d rows", len(rows))
	}
	for _, n := range nodes {
		dialPlain(t, n).do("FUNCTION", "LOAD", sampleLibrary)
	}
	leader, stranger := rolesOf(t, nodes)
	for _, r := range rows {
		for _, n := range nodes {
			for _, database := range databasesFor(r, n == leader || n == stranger) {
				c := dialPlain(t, n)
				c.do("SELECT", database)
				runRow(t, c, r)
				c.Close()
				if log.count.Swap(0) > 0 {
					t.Errorf("%s has panicked in database %s", r.name, database)
				}
			}
		}
	}
	if admin.figure("rldb_log_forwarded") == 0 {
		t.Error("no command was forwarded")
	}
}

// rolesOf returns the node that leads sampleKey in database 0, and the one that does not own it.
func rolesOf(t *testing.T, nodes []*Node) (leader, stranger *Node) {
	var moved errorReply
	for _, n := range nodes {
		if reply, ok := dialPlain(t, n).do("RLDB.GET", sampleKey).(errorReply); ok {
			moved, stranger = reply, n
		}
	}
	for _, n := range nodes {
		if strings.HasSuffix(string(moved), " "+n.Addr()) {
			return n, stranger
		}
	}
	t.Fatalf("no node names the leader: %q", moved)
	return nil, nil
}

// databasesFor returns the databases in which a row runs through a node. The short form uses database 0 at the leader and
// at the node that is no owner, and database 1 at the two others. Rows on whole databases always run in both.
func databasesFor(r tableRow, leaderOrStranger bool) []string {
	switch {
	case os.Getenv("RLDB_SOAK") != "", r.usesData() && !r.keyed:
		return []string{"0", "1"}
	case leaderOrStranger:
		return []string{"0"}
	case r.keyed:
		return []string{"1"}
	}
	return nil
}

// runRow runs a row in all forms.
func runRow(t *testing.T, c *plainClient, r tableRow) {
	const key = sampleKey
	words := sampler{key, c.RemoteAddr().String()}.command(r)
	script := append([]string{"EVAL", "return redis.pcall(unpack(ARGV))", "1", key}, words...)
	multi, exec := []string{"MULTI"}, []string{"EXEC"}
	forms := [][][]string{{script}, {multi, script, exec}}
	if r.usesData() {
		forms = append(forms, [][]string{words})
	}
	forms = append(forms, [][]string{multi, {"EXISTS", key}, words, exec})
	fill := []string{"EVAL", "local k = KEYS[1] redis.call('DEL',k) " + sampleValues[r.group], "1", key}
	for _, commands := range forms {
		if r.keyed {
			commands = slices.Insert(commands, 0, fill)
		}
		c.sendAll(append(commands, []string{"PING", "in step"}))
		c.last = words
		for _, command := range commands {
			got := fmt.Sprintf("%.200v", c.read())
			if strings.Contains(got, "internal error") || strings.Contains(got, "runtime error") || strings.Contains(got, "malformed") {
				t.Errorf("%q: %s", commands, got)
			}
			if command[0] == "quit" {
				return
			}
		}
		if got := fmt.Sprint(c.read()); !strings.Contains(got, "in step") {
			t.Fatalf("after %q PING returns %.80s", commands, got)
		}
	}
}
