package integration

import (
	"slices"
	"strings"
	"testing"
)

// TestCommandsWithTwoOwnersAway checks which commands are plain and which are exact. It kills two owners of a slot on four
// nodes, and then the fourth node, too.
func TestCommandsWithTwoOwnersAway(t *testing.T) {
	c := startCluster(t, 4, clusterOptions{flags: forwarding})
	owner, others := c.byRole(0, "{k}")
	x := owner.connectTo(0)
	says(t, x, ":1$", "HSET", "{k}hash", "f", "v")
	says(t, x, ":2$", "WAIT", "2", "0")
	x.mustDo(t, "CONFIG", "SET", "maxmemory-policy", "allkeys-lfu", "slowlog-max-len", "77")
	says(t, others[0].connectTo(0), "*2 $15 slowlog-max-len $3 128$", "CONFIG", "GET", "slowlog-max-len")
	at := slices.IndexFunc(others, func(n *clusterNode) bool {
		return strings.Trim(n.mustDo("DEBUG", "DIGEST-VALUE", "{k}hash").elems[0].str(), "0") == ""
	})
	stranger := others[at]
	for _, n := range slices.Delete(others, at, at+1) {
		n.kill()
	}
	c.waitAgreed(owner, stranger)

	plain := []string{
		"SET # 1", "SET # 1 EX 1000", "SETEX # 1000 1", "PSETEX # 1000000 1", "MSET # 1 #2 1",
		"GET #", "GET #none", "MGET # #none", "STRLEN #", "GETRANGE # 0 1", "GETBIT # 0", "BITCOUNT #", "PFCOUNT #none",
	}
	exact := []string{
		"SET # 1 NX", "SET # 1 XX", "SET # 1 GET", "SET # 1 KEEPTTL", "INCR #", "DEL #", "DEL #none", "EXPIRE # 1000",
		"HGET #hash f", "HGET #none f", "HGETALL #none", "LLEN #none", "SCARD #none", "ZSCORE #none m", "XLEN #none",
		"GEOPOS #none m", "XINFO STREAM #none", "SORT_RO #none", "LPUSH #none v", "WATCH #none", "EVAL_RO return(1) 1 #none",
		"TYPE #none", "EXISTS #none", "EXISTS #", "TOUCH #none", "TTL #none", "PTTL #", "EXPIRETIME #none", "DUMP #none",
		"OBJECT ENCODING #none", "MEMORY USAGE #none",
	}
	words := func(command string) []string { return strings.Fields(strings.ReplaceAll(command, "#", "{k}")) }
	for _, n := range []*clusterNode{owner, stranger} {
		x := n.connectTo(0)
		for _, command := range plain {
			x.mustDo(t, words(command)...)
		}
		for _, command := range exact {
			says(t, x, "-CLUSTERDOWN", words(command)...)
		}
		var b []byte
		pipeline := []string{"GET #a", "EXISTS #b", "GET #c", "TYPE #c", "TTL #d", "MULTI", "GET #a", "HLEN #b", "EXEC"}
		for _, command := range pipeline {
			b = appendCommand(b, words(command)...)
		}
		replies, err := x.pipeline(b, len(pipeline))
		must(t, err)
		for i, f := range replies {
			if refused := f.errorCode() == "CLUSTERDOWN"; refused != slices.Contains([]int{1, 3, 4, 8}, i) {
				t.Errorf("%s in a pipeline at %s: %q", pipeline[i], n.name, f.raw)
			}
		}
	}

	stranger.kill()
	c.waitAgreed(owner)
	says(t, x, "-CLUSTERDOWN", "SET", "{k}", "2")
	says(t, x, "-CLUSTERDOWN", "GET", "{k}")

	owner.kill() // the shared setting is stored nowhere
	owner.start()
	says(t, mustDial(t, owner.addr()), "*2 $16 maxmemory-policy $10 noeviction$", "CONFIG", "GET", "maxmemory-policy")
}
