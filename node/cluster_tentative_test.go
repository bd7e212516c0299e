package node

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// putPlain is a step that stores a plain value.
type putPlain record.Value

func (p *putPlain) Decide(r *replica.Records) {
	r.Put(0, &record.Versioned{Vector: record.Vector{p.Dot}, Values: []record.Value{record.Value(*p)}})
}
func (*putPlain) Done(*replica.Records) {}

// setAt stores a plain string at some nodes, as a SET does that the others miss.
func setAt(nodes []*Node, key, value string) {
	v := record.NewValue([]byte(value), 0)
	v.Dot = record.Dot{Actor: 99, HLC: nodes[0].store.Clock().Last()}
	for _, n := range nodes {
		var r replica.Records
		r.Reset(n.store, replica.Write, (*putPlain)(&v))
		r.Key(replica.KeyOf([]byte(key)))
		n.store.DoRecords(&r)
	}
}

// TestUndoneWrites has a leader create a key that only its followers have. That write, and those that have followed it,
// must be undone and run again, whatever they have done to pages and expiries.
func TestUndoneWrites(t *testing.T) {
	for _, engine := range []string{"memory", "bitcask", "lsm"} {
		t.Run(engine, func(t *testing.T) {
			nodes, ctx := startWith(t, 3, engine), context.Background()
			c := redis.NewClient(&redis.Options{Addr: nodes[0].Addr(), Protocol: 2, ReadTimeout: time.Minute})
			defer c.Close()
			// Repair may be faster, and a node that has just started makes no tentative writes.
			for round, end := 0, time.Now().Add(time.Minute); strings.Contains(c.Info(ctx, "all").Val(), "rldb_log_reruns:0\r"); round++ {
				if time.Now().After(end) {
					t.Fatal("no write was undone")
				}
				if tag := fmt.Sprintf("{%d}", round); c.Get(ctx, tag).Err() == redis.Nil { // otherwise it is MOVED
					createMissedKey(t, c, nodes[1:], tag)
				}
			}
		})
	}
}

// createMissedKey sends a pipeline with an INCR of a key that only the followers have, and checks the replies.
func createMissedKey(t *testing.T, c *redis.Client, followers []*Node, tag string) {
	ctx, items := context.Background(), make([]any, 2000)
	for i := range items {
		items[i] = fmt.Sprint("item", i)
	}
	c.HSet(ctx, tag+"hash", items...)
	c.RPush(ctx, tag+"list", items...)
	c.SAdd(ctx, tag+"set", items...)
	setAt(followers, tag+"missed", "41")
	steps := [][2]string{
		{"INCR #new", "1"}, {"GET #new", "1"}, {"INCR #missed", "42"}, {"GET #missed", "42"}, {"HEXISTS #hash n", "0"},
		{"HINCRBY #hash n 1", "1"}, {"HGET #hash n", "1"}, {"EXISTS #list #other", "1"}, {"LPOP #list", "item0"},
		{"EXPIRE #hash 1000 NX", "1"}, {"DEL #set", "1"}, {"SADD #set a", "1"}, {"INCR #missed", "43"},
		{"INCR #new", "2"}, {"LMOVE #list #other LEFT LEFT", "item1"}, {"HLEN #hash", "1001"}, {"SCARD #set", "1"},
		{"EVAL return(redis.call('INCR',KEYS[1])) 1 #missed", "44"}, {"EVAL return(redis.call('INCR',KEYS[1])) 1 #script", "1"},
		{"EVAL return(redis.call('DECR',ARGV[1])) 1 #unused #missed", "43"},
		{"LLEN #list", "1998"}, {"GET #missed", "43"},
	}
	p := c.Pipeline()
	for _, step := range steps {
		var words []any
		for w := range strings.FieldsSeq(strings.ReplaceAll(step[0], "#", tag)) {
			words = append(words, w)
		}
		p.Do(ctx, words...)
	}
	replies, _ := p.Exec(ctx)
	for i, r := range replies {
		if got, err := r.(*redis.Cmd).Result(); fmt.Sprint(got) != steps[i][1] {
			t.Errorf("%s: %v, %v; want %s", steps[i][0], got, err, steps[i][1])
		}
	}
}
