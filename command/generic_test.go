package command

import (
	"strings"
	"testing"
)

func TestKeys(t *testing.T) {
	playTable(t, []genericStep{
		{"SET a 1", "+OK"},
		{"SET b 2", "+OK"},
		{`SET "" e`, "+OK"},
		{"EXISTS a b missing a", ":3"},
		{"TOUCH a missing b", ":2"},
		{`TYPE ""`, "+string"},
		{"TYPE missing", "+none"},
		{"DBSIZE", ":3"},
		{"DEL a a missing b", ":2"},
		{`UNLINK "" ""`, ":1"},
		{"EXISTS a b", ":0"},
		{"DBSIZE", ":0"},
		{"DEL", "-ERR wrong number of arguments for 'del' command"},
		{"UNLINK", "-ERR wrong number of arguments for 'unlink' command"},
		{"EXISTS", "-ERR wrong number of arguments for 'exists' command"},
		{"TOUCH", "-ERR wrong number of arguments for 'touch' command"},
		{"TYPE a b", "-ERR wrong number of arguments for 'type' command"},
		{"DBSIZE x", "-ERR wrong number of arguments for 'dbsize' command"},
	})
}

func TestRename(t *testing.T) {
	playTable(t, []genericStep{
		{"RENAME a b", "-ERR no such key"},
		{"RENAME a a", "-ERR no such key"},
		{"RENAMENX a a", "-ERR no such key"},
		{"SET a 1", "+OK"},
		{"EXPIREAT a 4102444800", ":1"},
		{"SET b 2", "+OK"},
		{"RENAMENX a b", ":0"},
		{"RENAMENX a a", ":0"},
		{"RENAME a a", "+OK"},
		{"RENAME a b", "+OK"},
		{"EXISTS a", ":0"},
		{"GET b", `"1"`},
		{"EXPIRETIME b", ":4102444800"},
		{"RENAMENX b c", ":1"},
		{"EXPIRETIME c", ":4102444800"},
		{"SET b 2", "+OK"},
		{"RENAME b c", "+OK"}, // the expiry moves too
		{"TTL c", ":-1"},
		{"RENAME a", "-ERR wrong number of arguments for 'rename' command"},
		{"RENAMENX a b c", "-ERR wrong number of arguments for 'renamenx' command"},
	})
}

func TestCopy(t *testing.T) {
	noDatabase := "-ERR DB index is out of range"
	if byCoordinator() {
		noDatabase = "-ERR Copying to another database is not allowed in cluster mode"
	}
	playTable(t, []genericStep{
		{"COPY a b", ":0"},
		{"SET a 1", "+OK"},
		{"EXPIREAT a 4102444800", ":1"},
		{"COPY a b", ":1"},
		{"GET b", `"1"`},
		{"EXPIRETIME b", ":4102444800"},
		{"COPY a b", ":0"},
		{"SET a 2", "+OK"},
		{"COPY a b DB 0 replace REPLACE db 0", ":1"},
		{"GET b", `"2"`},
		{"TTL b", ":-1"},
		{"GET a", `"2"`},
		{"COPY a a", "-ERR source and destination objects are the same"},
		{"COPY missing missing REPLACE", "-ERR source and destination objects are the same"},
		{"COPY a a DB 16", noDatabase},
		{"COPY a b DB -1", noDatabase},
		{"COPY a b DB x", "-ERR value is not an integer or out of range"},
		{"COPY a b DB 00", "-ERR value is not an integer or out of range"},
		{"COPY a b DB 2147483648", "-ERR value is out of range, value must between -2147483648 and 2147483647"},
		{"COPY a b REPLACE FOO", "-ERR syntax error"},
		{"COPY a b REPLACE DB", "-ERR syntax error"},
		{"COPY a", "-ERR wrong number of arguments for 'copy' command"},
	})
}

func TestObject(t *testing.T) {
	const v44 = "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"
	playTable(t, []genericStep{
		{"SET int -9223372036854775808", "+OK"},
		{"OBJECT ENCODING int", `"int"`},
		{"SET int 9223372036854775808", "+OK"},
		{"OBJECT ENCODING int", `"embstr"`},
		{"SET int 007", "+OK"},
		{"OBJECT ENCODING int", `"embstr"`},
		{"SET short " + v44, "+OK"},
		{"OBJECT encoding short", `"embstr"`},
		{"SET long " + v44 + "e", "+OK"},
		{"object Encoding long", `"raw"`},
		{`SET empty ""`, "+OK"},
		{"OBJECT ENCODING empty", `"embstr"`},
		{"OBJECT REFCOUNT long", ":1"},
		{"OBJECT IDLETIME long", ":0"},
		{"OBJECT FREQ long", "-ERR An LFU maxmemory policy is not selected, access frequency not tracked." +
			" Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."},
		{"OBJECT ENCODING missing", "nil"},
		{"OBJECT REFCOUNT missing", "nil"},
		{"OBJECT IDLETIME missing", "nil"},
		{"OBJECT FREQ missing", "nil"},
		{"OBJECT", "-ERR wrong number of arguments for 'object' command"},
		{"OBJECT FREQ", "-ERR wrong number of arguments for 'object|freq' command"},
		{"OBJECT HELP me", "-ERR wrong number of arguments for 'object|help' command"},
		{"OBJECT FOO long", "-ERR unknown subcommand 'FOO'. Try OBJECT HELP."},
	})
}

// TestObjectEncodings checks that a collection keeps the encoding for large ones.
func TestObjectEncodings(t *testing.T) {
	long := strings.Repeat("x", 65)
	playInOneSlot(t, []genericStep{
		{"HSET h a 1", ":1"},
		{"OBJECT ENCODING h", `"listpack"`},
		{"HSET h a " + long, ":0"},
		{"OBJECT ENCODING h", `"hashtable"`},
		{"HSET h a 1", ":0"},
		{"OBJECT ENCODING h", `"hashtable"`},
		{"COPY h copy", ":1"},
		{"OBJECT ENCODING copy", `"hashtable"`},
		{"SADD s 1 2", ":2"},
		{"OBJECT ENCODING s", `"intset"`},
		{"SADD s a", ":1"},
		{"SREM s a", ":1"},
		{"OBJECT ENCODING s", `"hashtable"`},
		{"ZADD z 1 a", ":1"},
		{"OBJECT ENCODING z", `"listpack"`},
		{"ZADD z 1 " + long, ":1"},
		{"OBJECT ENCODING z", `"skiplist"`},
	})
}

// TestEncodingsOfStored checks that collections which a command stores as a whole follow the settings.
func TestEncodingsOfStored(t *testing.T) {
	inOneSlot(t)
	n := newGenericNode(t, 2)
	set := *n.srv.Settings()
	set.Small = Small{HashFields: 1, HashBytes: 64, SetIntegers: 1, SortedMembers: 1, SortedBytes: 64}
	n.srv.SetSettings(set)
	c := dialGeneric(t, n.addr)
	c.do("SADD", "set", "1", "2")
	c.do("ZADD", "sorted", "1", "a", "2", "b")
	c.do("GEOADD", "places", "1", "1", "a", "1", "1", "b")
	for _, x := range []struct{ command, want string }{
		{"SUNIONSTORE to set", `"hashtable"`},
		{"ZRANGESTORE to sorted 0 -1", `"skiplist"`},
		{"ZUNIONSTORE to 1 sorted", `"skiplist"`},
		{"ZINTERSTORE to 1 set", `"skiplist"`},
		{"ZDIFFSTORE to 1 sorted", `"skiplist"`},
		{"GEOSEARCHSTORE to places FROMMEMBER a BYRADIUS 1 m", `"skiplist"`},
	} {
		if got := c.do(strings.Fields(x.command)...); got != ":2" {
			t.Errorf("%s replies %s", x.command, got)
		}
		if got := c.do("OBJECT", "ENCODING", "to"); got != x.want {
			t.Errorf("the encoding after %s is %s, want %s", x.command, got, x.want)
		}
	}
}

func TestDebugObject(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	c.do("HSET", "h", "a", "1")
	if got := c.do("DEBUG", "OBJECT", "h"); !strings.Contains(got, " encoding:listpack serializedlength:") {
		t.Error(got)
	}
	if got := c.do("DEBUG", "OBJECT", "missing"); got != "-ERR no such key" {
		t.Error(got)
	}
}

func TestObjectHelp(t *testing.T) {
	c := dialGeneric(t, newGenericNode(t, 3).addr)
	got := c.do("OBJECT", "HELP")
	want := "[+OBJECT <subcommand> [<arg> [value] [opt] ...]. Subcommands are: " +
		"+ENCODING <key> +    Returns the encoding that Redis would use for the value, such as int or listpack. " +
		"+FREQ <key> +    Returns the logarithmic counter of accesses to a key, with an LFU policy. " +
		"+IDLETIME <key> +    Returns the seconds since the last access to a key, without an LFU policy. " +
		"+REFCOUNT <key> +    Returns 1 for every key, because values are not shared. +HELP +    Prints this list.]"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
