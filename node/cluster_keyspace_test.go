package node

import (
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/replication/replica"
)

// TestCommandsOnAllKeys checks that with forward all each node shows the keys of the whole cluster.
func TestCommandsOnAllKeys(t *testing.T) {
	t.Parallel()
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all")
	var clients []*plainClient
	for _, n := range nodes {
		clients = append(clients, dialPlain(t, n))
	}
	run := func(name string, test func(*testing.T, []*plainClient)) {
		t.Run(name, func(t *testing.T) {
			for _, c := range clients {
				c.t = t
				c.want("OK", "SELECT", "0")
			}
			clients[0].want("OK", "FLUSHALL")
			test(t, clients)
		})
	}
	run("a write is seen at once", testWritesAreSeen)
	run("scans", testScans)
	run("databases", testDatabasesOfTheCluster)
	run("SYNC", testSyncOfTheCluster)
	nodes[3].Close()
	clients = clients[:3]
	run("a member is down", func(t *testing.T, all []*plainClient) {
		testScans(t, all)
		testMissedWrites(t, nodes[:3], all)
	})
	nodes[2].Close()
	clients[0].t = t
	info := clients[0].do("INFO").(string)
	if !strings.Contains(info, "rldb_keyspace_error:CLUSTERDOWN not all keys can be reached") || strings.Contains(info, "db0:") {
		t.Errorf("INFO hides that slots are missing: %s", info)
	}
}

// names returns the sorted strings of a reply.
func names(t testing.TB, reply any) (all []string) {
	t.Helper()
	list, ok := reply.([]any)
	if !ok {
		t.Fatalf("%v is no list", reply)
	}
	for _, name := range list {
		all = append(all, name.(string))
	}
	slices.Sort(all)
	return all
}

// fill writes plain and logged keys, some of which share a slot, and returns their sorted names.
func fill(c *plainClient, n int) (keys []string) {
	var commands [][]string
	for i := range n {
		keys = append(keys, []string{"key", "key", "{tag}"}[i%3]+strconv.Itoa(i))
		commands = append(commands, []string{[]string{"SET", "RPUSH"}[i%2], keys[i], "v"})
	}
	c.sendAll(append(commands, []string{"DBSIZE"}))
	for range commands {
		if reply, failed := c.read().(errorReply); failed {
			c.t.Fatal(reply)
		}
	}
	if size := c.read(); size != n {
		c.t.Errorf("DBSIZE at the end of a pipeline of %d writes: %v", n, size)
	}
	slices.Sort(keys)
	return keys
}

func testWritesAreSeen(t *testing.T, all []*plainClient) {
	all[1].want(nil, "RANDOMKEY")
	for i := range 9 {
		c, other, key := all[i%len(all)], all[i/2%len(all)], "key"+strconv.Itoa(i)
		c.do([]string{"SET", "SADD", "SETNX"}[i%3], key, "v")
		other.want(1, "DBSIZE")
		other.want(key, "RANDOMKEY")
		c.want(1, "DEL", key)
		if left := names(t, other.do("KEYS", "*")); len(left) > 0 {
			t.Errorf("KEYS lists %q after DEL", left)
		}
	}
}

// scanAll iterates through changing nodes, and returns the sorted names and the number of calls.
func scanAll(t *testing.T, all []*plainClient, options ...string) (found []string, calls int) {
	for cursor := "0"; calls == 0 || cursor != "0"; calls++ {
		reply, ok := all[calls%len(all)].do(append([]string{"SCAN", cursor}, options...)...).([]any)
		if !ok {
			t.Fatalf("SCAN %s has failed", cursor)
		}
		cursor, found = reply[0].(string), append(found, names(t, reply[1])...)
	}
	slices.Sort(found)
	return found, calls
}

func testScans(t *testing.T, all []*plainClient) {
	keys := fill(all[0], 120)
	some := func(keep func(string) bool) []string {
		return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !keep(key) })
	}
	for _, tt := range []struct {
		options     []string
		want        []string
		least, most int
	}{
		{nil, keys, 6, 13},
		{[]string{"COUNT", "1"}, keys, 60, 120},
		{[]string{"COUNT", "120"}, keys, 1, 1},
		{[]string{"COUNT", "1000000", "MATCH", "key1?"}, []string{"key10", "key12", "key13", "key15", "key16", "key18", "key19"}, 1, 1},
		{[]string{"TYPE", "list"}, some(func(key string) bool { return key[len(key)-1]%2 == 1 }), 6, 13},
		{[]string{"MATCH", ""}, nil, 6, 13},
	} {
		if got, calls := scanAll(t, all, tt.options...); !slices.Equal(got, tt.want) || calls < tt.least || calls > tt.most {
			t.Errorf("SCAN %q takes %d calls, want %d to %d, and finds %q", tt.options, calls, tt.least, tt.most, got)
		}
	}
	if got := names(t, all[1].do("KEYS", "*")); !slices.Equal(got, keys) {
		t.Errorf("KEYS finds %q", got)
	}
	if got := fmt.Sprint(all[1].do("SCAN", "18446744073709551615")); got != "[0 []]" {
		t.Errorf("a cursor beyond the end: %s", got)
	}
	all[2].sendAll([][]string{{"MULTI"}, {"DBSIZE"}, {"FLUSHDB"}, {"SET", "a", "1"}, {"KEYS", "*"}, {"SCAN", "0"}, {"RANDOMKEY"}, {"EXEC"}})
	for range 7 {
		all[2].read()
	}
	if got := fmt.Sprint(all[2].read()); got != "[120 OK OK [a] [0 [a]] a]" {
		t.Errorf("in a transaction: %s", got)
	}
	all[0].want(1, "DEL", "a")
}

func testDatabasesOfTheCluster(t *testing.T, all []*plainClient) {
	fill(all[0], 10)
	all[0].want(1, "EXPIRE", "key0", "1000")
	for _, c := range all {
		c.want("OK", "SELECT", "7")
	}
	keys := fill(all[1], 30)
	if got, calls := scanAll(t, all); !slices.Equal(got, keys) || calls != 3 {
		t.Errorf("SCAN in database 7 takes %d calls, and finds %q", calls, got)
	}
	for _, c := range all {
		info := c.do("INFO").(string)
		for _, want := range []string{"\ndb0:keys=10,expires=1,avg_ttl=9", "\ndb7:keys=30,expires=0,", "redis_mode:standalone"} {
			if !strings.Contains(info, want) {
				t.Errorf("INFO lacks %q: %s", want, info)
			}
		}
	}
	all[2].want("OK", "FLUSHDB")
	if info := all[3].do("INFO", "keyspace").(string); !strings.Contains(info, "db0:keys=10,") || strings.Contains(info, "db7") {
		t.Errorf("after FLUSHDB: %s", info)
	}
	fill(all[1], 3)
	all[3].want("OK", "FLUSHALL")
	all[0].want("# Keyspace\r\n", "INFO", "keyspace")
}

func testSyncOfTheCluster(t *testing.T, all []*plainClient) {
	want := fill(all[0], 40)
	all[1].want("OK", "SELECT", "3")
	want = append(want, fill(all[1], 1)...)
	slices.Sort(want)
	c := dialAddr(t, all[2].RemoteAddr().String())
	c.send("SYNC")
	if _, err := c.r.ReadString('$'); err != nil {
		t.Fatal(err)
	}
	c.r.ReadString('\n')
	var got []string
	file := rdb.NewReader(c.r, time.Now().UnixMilli)
	for k, err := file.Next(); err == nil; k, err = file.Next() {
		got = append(got, string(k.Name))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the file has %q", got)
	}
}

// setStep is a plain write that reaches no other owner.
type setStep struct{}

func (setStep) Decide(t *replica.Txn) { t.Set(0, []byte("v"), 0) }
func (setStep) Done(*replica.Txn)     {}

// testMissedWrites stores keys as if one owner and the member that is down had acknowledged them.
func testMissedWrites(t *testing.T, nodes []*Node, all []*plainClient) {
	ring := nodes[0].cluster.Ring()
	var want []string
	for i := 0; len(want) < 6; i++ {
		key := replica.KeyOf([]byte("missed" + strconv.Itoa(i)))
		owners := slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool {
			return !slices.Contains(ring.Owners(key.Slot), n.cluster.Ring().Self)
		})
		if len(owners) != 2 {
			continue
		}
		store, txn := owners[len(want)%2].store, new(replica.Txn)
		txn.Reset(store, replica.Write, store.Now(time.Now()), setStep{})
		txn.Key(key)
		store.Do(txn)
		want = append(want, string(key.Name))
		all[len(want)%3].want(len(want), "DBSIZE")
	}
	slices.Sort(want)
	if got := names(t, all[0].do("KEYS", "*")); !slices.Equal(got, want) {
		t.Errorf("KEYS finds %q", got)
	}
}
