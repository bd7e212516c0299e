package command

import (
	"strings"

	"github.com/rldb/rldb/resp"
)

// protocolValue is a value that DEBUG PROTOCOL replies. Tests of clients expect those of Redis.
type protocolValue struct {
	name  string
	write func(w *resp.Writer)
}

func protocolValues() []protocolValue {
	numbers := func(w *resp.Writer) {
		for i := range int64(3) {
			w.Int(i)
		}
	}
	return []protocolValue{
		{"string", func(w *resp.Writer) { w.BulkString("Hello World") }},
		{"integer", func(w *resp.Writer) { w.Int(12345) }},
		{"double", func(w *resp.Writer) { w.Double(3.141) }},
		{"bignum", func(w *resp.Writer) { w.BigNumber("1234567999999999999999999999999999999") }},
		{"null", (*resp.Writer).Null},
		{"array", func(w *resp.Writer) {
			w.Array(3)
			numbers(w)
		}},
		{"set", func(w *resp.Writer) {
			w.Set(3)
			numbers(w)
		}},
		{"map", func(w *resp.Writer) {
			w.Map(3)
			for i := range int64(3) {
				w.Int(i)
				w.Bool(i == 1)
			}
		}},
		{"attrib", func(w *resp.Writer) {
			if w.Proto() == 3 {
				w.Attributes(1)
				w.BulkString("key-popularity")
				w.Array(2)
				w.BulkString("key:123")
				w.Int(90)
			}
			w.BulkString("Some real reply following the attribute")
		}},
		{"push", func(w *resp.Writer) {
			if w.Proto() != 3 {
				w.Error("ERR RESP2 is not supported by this command")
				return
			}
			w.Push(2)
			w.BulkString("server-cpu-usage")
			w.Int(42)
			w.BulkString("Some real reply following the push reply")
		}},
		{"verbatim", func(w *resp.Writer) { w.Verbatim("txt", "This is a verbatim\nstring") }},
		{"true", func(w *resp.Writer) { w.Bool(true) }},
		{"false", func(w *resp.Writer) { w.Bool(false) }},
	}
}

// protocolTypes returns the names of the types.
func protocolTypes() string {
	var names []string
	for _, v := range protocolValues() {
		names = append(names, v.name)
	}
	return strings.Join(names, "|")
}

func cmdDebugProtocol(c *call) {
	for _, v := range protocolValues() {
		if c.Is(2, strings.ToUpper(v.name)) {
			v.write(c.W)
			return
		}
	}
	c.Fail("ERR Wrong protocol type name. Please use one of the following: " + protocolTypes())
}
