package command

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
)

// pagedEngine is the memory engine with trouble at the pages of large collections.
type pagedEngine struct {
	*memory.Engine
	trouble atomic.Int32 // one of the constants below
}

const (
	noTrouble = iota
	cold      // pages must be read from a disk, so Try cannot have them
	missing   // there are no pages
)

func (e *pagedEngine) Try(t *engine.Txn) bool {
	if e.trouble.Load() == noTrouble {
		return e.Engine.Try(t)
	}
	step := t.Step
	t.Step = &withoutPages{Step: step, missing: e.trouble.Load() == missing}
	defer func() { t.Step = step }()
	return e.Engine.Try(t)
}

// withoutPages stands between a step and the source of its transaction.
type withoutPages struct {
	engine.Step
	engine.Source
	missing bool
}

func (w *withoutPages) Decide(t *engine.Txn) {
	w.Source, t.Source = t.Source, w
	w.Step.Decide(t)
	t.Source = w.Source
}

func (w *withoutPages) Entry(t *engine.Txn, _ engine.Key, _ bool) (engine.Entry, bool) {
	if !w.missing {
		t.Locks.Blocked = true
	}
	return engine.Entry{}, w.missing
}

// startPaged starts a node with a list whose pages are entries of their own.
func startPaged(t *testing.T) (*pagedEngine, *genericConn) {
	inOneSlot(t)
	e := &pagedEngine{Engine: memory.New()}
	c := dialGeneric(t, newGenericNodeOn(t, e, 2).addr)
	for range 100 {
		c.do("RPUSH", "large", strings.Repeat("x", 1000))
	}
	return e, c
}

// TestJoinedCommandsOnDisk sends commands that run together and then need a page that is on the disk.
func TestJoinedCommandsOnDisk(t *testing.T) {
	e, c := startPaged(t)
	e.trouble.Store(cold)
	_, err := c.Write([]byte("RPUSH large a\r\nRPUSH large b\r\nRPUSH large c\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		if got, want := c.read(), fmt.Sprint(":", 101+i); got != want {
			t.Errorf("reply %d is %s, want %s", i, got, want)
		}
	}
}

// TestMoveToADamagedList: if the destination cannot be changed, the element stays where it is.
func TestMoveToADamagedList(t *testing.T) {
	e, c := startPaged(t)
	c.do("RPUSH", "small", "a", "b")
	e.trouble.Store(missing)
	if got := c.do("LMOVE", "small", "large", "LEFT", "RIGHT"); got != "-"+datatype.ErrDamaged {
		t.Errorf("LMOVE to a damaged list replies %s", got)
	}
	e.trouble.Store(noTrouble)
	if got := c.do("LRANGE", "small", "0", "-1"); got != `["a" "b"]` {
		t.Errorf("after a failed LMOVE the source is %s", got)
	}
}

// TestEmptiedInAPipeline: a key that is created again has no expiry.
func TestEmptiedInAPipeline(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	for _, commands := range []string{
		"HSET k f 2\r\nHDEL k f\r\nHSET k f 3\r\n", "HSET k g 2\r\nHDEL k f g\r\nHSET k f 3\r\nHSET k g 3\r\n",
	} {
		c.do("DEL", "k")
		c.do("HSET", "k", "f", "1")
		c.do("EXPIRE", "k", "100")
		if _, err := c.Write([]byte(commands)); err != nil {
			t.Fatal(err)
		}
		for range strings.Count(commands, "\n") {
			c.read()
		}
		if got := c.do("TTL", "k"); got != ":-1" {
			t.Errorf("after %q, TTL is %s, want :-1", commands, got)
		}
	}
}

// TestAppendNothing: a command that changes nothing in a transaction leaves the other changes alone.
func TestAppendNothing(t *testing.T) {
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	c.do("SET", "{k}e", "")
	c.do("SET", "{k}old", "old")
	for _, words := range [][]string{{"MULTI"}, {"APPEND", "{k}e", ""}, {"SET", "{k}old", "new"}, {"SET", "{k}new", "new"}} {
		c.do(words...)
	}
	if got := c.do("EXEC"); got != "[:0 +OK +OK]" {
		t.Errorf("EXEC replies %s", got)
	}
	if got := c.do("MGET", "{k}e", "{k}old", "{k}new"); got != `["" "new" "new"]` {
		t.Errorf("after EXEC the values are %s", got)
	}
	if got := c.do("EVAL", "redis.call('append', KEYS[1], '') return redis.call('set', KEYS[2], 'script')", "2", "{k}e", "{k}old"); got != "+OK" {
		t.Errorf("EVAL replies %s", got)
	}
	if got := c.do("GET", "{k}old"); got != `"script"` {
		t.Errorf("after the script the value is %s", got)
	}
}

// TestSortInAScriptAfterSwap: a script that has left its locks finds the keys of patterns in its own database.
func TestSortInAScriptAfterSwap(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"MSET w1 2 w2 1", "+OK"},
		{"RPUSH l 1 2", ":2"},
		{"SWAPDB 0 1", "+OK"},
		{"SELECT 1", "+OK"},
		{"SORT l BY w*", `["2" "1"]`},
		{"EVAL redis.call('dbsize')return(redis.call('sort',KEYS[1],'by','w*')) 1 l", `["2" "1"]`},
	})
}

// TestFieldFarBehindTheEnd: BITFIELD needs no memory for the zeros behind a value that it only reads.
func TestFieldFarBehindTheEnd(t *testing.T) {
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	from := time.Now()
	for range 100 {
		if got := c.do("BITFIELD", "k", "SET", "u8", "0", "1", "GET", "u8", "4294967280", "GET", "u16", "4"); got[1:3] != ":0" && got[1:3] != ":1" {
			t.Fatalf("BITFIELD replies %s", got)
		}
	}
	if took := time.Since(from); took > 10*time.Second {
		t.Errorf("100 commands on a short value took %s", took)
	}
}
