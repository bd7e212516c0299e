package command

import (
	"fmt"
	"strings"

	"github.com/rldb/rldb/resp"
)

// The parts of a reply with a structure: see writeReply.
type (
	arrayOf []any
	mapOf   []any // names, each followed by its value
	setOf   []any
	simple  string // a simple string, such as OK
)

// simples returns a set of simple strings.
func simples(words []string) (all setOf) {
	for _, word := range words {
		all = append(all, simple(word))
	}
	return all
}

// reply replies a value of any structure: see writeReply.
func (c *call) reply(v any) { writeReply(c.W, v) }

// writeReply writes a value of any structure. It allocates memory, so commands on keys call the methods of
// resp.Writer instead.
func writeReply(w *resp.Writer, v any) {
	switch v := v.(type) {
	case nil:
		w.Null()
	case string:
		w.BulkString(v)
	case []byte:
		w.Bulk(v)
	case simple:
		w.Status(string(v))
	case int:
		w.Int(int64(v))
	case int64:
		w.Int(v)
	case float64:
		w.Double(v)
	case arrayOf:
		w.Array(len(v))
		writeEach(w, v)
	case mapOf:
		w.Map(len(v) / 2)
		writeEach(w, v)
	case setOf:
		w.Set(len(v))
		writeEach(w, v)
	case []string:
		w.Array(len(v))
		for _, s := range v {
			w.BulkString(s)
		}
	case [][2]string:
		w.Map(len(v))
		for _, pair := range v {
			w.BulkString(pair[0])
			w.BulkString(pair[1])
		}
	default:
		panic(fmt.Sprintf("command: a reply cannot contain a %T", v))
	}
}

func writeEach(w *resp.Writer, all []any) {
	for _, v := range all {
		writeReply(w, v)
	}
}

// upTo returns the handler of a subcommand that has at most n words.
func upTo(n int, run handler) handler {
	return func(c *call) {
		if len(c.Args) > n {
			c.SubcommandError()
			return
		}
		run(c)
	}
}

func upper(s string) string { return strings.ToUpper(s) }

// bit returns 1 for true and 0 for false.
func bit(is bool) int {
	if is {
		return 1
	}
	return 0
}
