package command

import (
	"strings"
	"testing"
)

// TestDebugDigest checks that a digest is that of redis-server 7.0 with the same data.
func TestDebugDigest(t *testing.T) {
	notByCoordinator(t, "it needs database 0 in one slot")
	playInOneSlot(t, []genericStep{
		{"DEBUG DIGEST", "+0000000000000000000000000000000000000000"},
		{"MSET text value number 17", "+OK"},
		{"RPUSH list a b c 1", ":4"},
		{"SADD set a b 3", ":3"},
		{"SADD numbers 1 2 3", ":3"},
		{"ZADD sorted 1 a 0.1 b inf c -2.5 d", ":4"},
		{"HSET hash a 1 b 2", ":2"},
		{"XADD stream 1-1 a 1 b 2", `"1-1"`},
		{"XADD stream 1-2 c 3", `"1-2"`},
		{"SET expires 1 EX 1000", "+OK"},
		{"SELECT 3", "+OK"},
		{"SET text value", "+OK"},
		{"DEBUG DIGEST", "+5614a008e32473b5627c4840fd01e497fcc9744c"},
		{"SELECT 0", "+OK"},
		{"DEBUG DIGEST-VALUE text list set sorted hash stream expires missing text", "[+" + strings.Join([]string{
			"d59ec93db87f4cd915db3cdf44bb63755bc4a635", "e093abdde6c4844ba87b7ed2172d25e2334a432b",
			"aa475a4a8f122ca5936aa41d911aacf8c93b827d", "3cacbd95719ff7f0a61b4a1add5ba6766d3f9f68",
			"6c8f22b3bf510fdcfd6122dd0f908a80e88243bf", "ce1067df7a6c4c83a941486037acfc6a9fbe470f",
			"5279988c5d1911f474bcbbf2f0a87012d40f8459", "0000000000000000000000000000000000000000",
			"d59ec93db87f4cd915db3cdf44bb63755bc4a635"}, " +") + "]"},
		{"DEBUG DIGEST-VALUE", "[]"},
	})
}

// TestDebugProtocol checks the replies that tests of clients expect. They are those of redis-server 7.0.
func TestDebugProtocol(t *testing.T) {
	n := startNode(t)
	for _, x := range []struct{ kind, resp2, resp3 string }{
		{"string", "$11\r\nHello World\r\n", "$11\r\nHello World\r\n"},
		{"integer", ":12345\r\n", ":12345\r\n"},
		{"double", "$5\r\n3.141\r\n", ",3.141\r\n"},
		{"bignum", "$37\r\n1234567999999999999999999999999999999\r\n", "(1234567999999999999999999999999999999\r\n"},
		{"null", "$-1\r\n", "_\r\n"},
		{"array", "*3\r\n:0\r\n:1\r\n:2\r\n", "*3\r\n:0\r\n:1\r\n:2\r\n"},
		{"set", "*3\r\n:0\r\n:1\r\n:2\r\n", "~3\r\n:0\r\n:1\r\n:2\r\n"},
		{"map", "*6\r\n:0\r\n:0\r\n:1\r\n:1\r\n:2\r\n:0\r\n", "%3\r\n:0\r\n#f\r\n:1\r\n#t\r\n:2\r\n#f\r\n"},
		{"attrib", "$39\r\nSome real reply following the attribute\r\n",
			"|1\r\n$14\r\nkey-popularity\r\n*2\r\n$7\r\nkey:123\r\n:90\r\n$39\r\nSome real reply following the attribute\r\n"},
		{"push", "-ERR RESP2 is not supported by this command\r\n", ">2\r\n$16\r\nserver-cpu-usage\r\n:42\r\n$40\r\nSome real reply following the push reply\r\n"},
		{"verbatim", "$25\r\nThis is a verbatim\nstring\r\n", "=29\r\ntxt:This is a verbatim\nstring\r\n"},
		{"true", ":1\r\n", "#t\r\n"},
		{"false", ":0\r\n", "#f\r\n"},
	} {
		for proto, want := range map[string]string{"2": x.resp2, "3": x.resp3} {
			p := n.dial()
			p.send("HELLO "+proto, "PING")
			for p.read() != "+PONG\r\n" {
			}
			p.send("DEBUG PROTOCOL "+x.kind, "PING")
			got := ""
			for !strings.HasSuffix(got, "+PONG\r\n") {
				got += p.read()
			}
			if got != want+"+PONG\r\n" {
				t.Errorf("%s in RESP%s\n got %q\nwant %q", x.kind, proto, got, want)
			}
		}
	}
	playTable(t, []genericStep{
		{"DEBUG PROTOCOL x", "-ERR Wrong protocol type name. Please use one of the following: " + protocolTypes()},
		{`DEBUG ERROR "NOGO no"`, "-NOGO no"},
		{"DEBUG LOG text", "+OK"},
	})
}

// TestDebugInScript checks that scripts can get all types of replies if that is allowed.
func TestDebugInScript(t *testing.T) {
	notByCoordinator(t, "scripts cannot call DEBUG")
	const script = `EVAL "redis.setresp(3) return redis.call('debug', 'protocol', ARGV[1])" 0 `
	playInOneSlot(t, []genericStep{
		{script + "bignum", "-ERR This Redis command is not allowed from script script: 4e0b404d7eb7577b761e7ccaeb73b99e3f6b0105, on @user_script:1."},
		{"DEBUG SET-DISABLE-DENY-SCRIPTS 1", "+OK"},
		{script + "attrib", `"Some real reply following the attribute"`},
		{script + "array", "[:0 :1 :2]"},
		{script + "string", `"Hello World"`},
		{`EVAL "redis.call('set', KEYS[1], 1, 'PX', 1) redis.call('debug', 'sleep', 0.002) return redis.call('exists', KEYS[1])" 1 k`, ":1"},
		{"DEBUG SET-DISABLE-DENY-SCRIPTS 0", "+OK"},
	})
}

// TestDebugPopulate checks that it creates the missing keys.
func TestDebugPopulate(t *testing.T) {
	const notPositive = "-ERR value is out of range, must be positive"
	playInOneSlot(t, []genericStep{
		{"SET key:150 mine", "+OK"},
		{"DEBUG POPULATE 250", "+OK"},
		{"DBSIZE", ":250"},
		{"MGET key:0 key:150 key:249", `["value:0" "mine" "value:249"]`},
		{"DEBUG POPULATE 2 k 4", "+OK"},
		{"GET k:1", `"valu"`},
		{"DEBUG POPULATE 2 m 10", "+OK"},
		{"GET m:1", `"value:1\x00\x00\x00"`},
		{"DEBUG POPULATE 0", "+OK"},
		{"DEBUG POPULATE -1", notPositive},
		{"DEBUG POPULATE 1 k x", notPositive},
	})
}
