package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// keyspace is n keys of 16 bytes, named as redis-benchmark names them, and their values.
type keyspace struct {
	with string // one of exactCommands, which load sends in place of SET
	n    int
	size int // bytes of a value
}

const keyLen = 16

// putKey writes key i to dst, which has keyLen bytes.
func putKey(dst []byte, i int) {
	copy(dst, "key:")
	for at := keyLen - 1; at >= 4; at-- {
		dst[at] = byte('0' + i%10)
		i /= 10
	}
}

// appendValue appends the value of key i. It does not compress.
func (k keyspace) appendValue(dst []byte, i int) []byte {
	end := len(dst) + k.size
	state := uint64(i)
	for len(dst) < end {
		state += 0x9e3779b97f4a7c15 // splitmix64
		z := (state ^ state>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		dst = binary.LittleEndian.AppendUint64(dst, z^z>>31)
	}
	return dst[:end]
}

// commands builds the SETs and GETs of a keyspace. It belongs to one goroutine.
type commands struct {
	keyspace
	set, get   [][]byte // the words before the key
	args       [][]byte
	key, value []byte
	other      [][]byte // the words of the load's other command
}

// commands returns the commands in the language of a subject.
func (k keyspace) commands(s subject) *commands {
	words := func(usual, own string) [][]byte { return bytes.Fields([]byte(cmp.Or(own, usual))) }
	return &commands{keyspace: k, set: words("SET", s.set), get: words("GET", s.get), key: make([]byte, keyLen)}
}

func (c *commands) appendSet(dst []byte, i int) []byte {
	putKey(c.key, i)
	c.value = c.appendValue(c.value[:0], i)
	c.args = append(append(c.args[:0], c.set...), c.key, c.value)
	return appendCommand(dst, c.args...)
}

func (c *commands) appendGet(dst []byte, i int) []byte {
	putKey(c.key, i)
	c.args = append(append(c.args[:0], c.get...), c.key)
	return appendCommand(dst, c.args...)
}

// appendOther appends one of exactCommands, always the same.
func (c *commands) appendOther(dst []byte, command string, i int) []byte {
	if c.other == nil {
		c.other = bytes.Fields([]byte(strings.Replace(command, "KEY", strings.Repeat("k", keyLen), 1)))
	}
	putKey(c.other[1][1:1+keyLen], i)
	if string(c.other[0]) == "ZADD" { // a new score, so that it changes something
		c.other[2] = strconv.AppendInt(c.other[2][:0:0], rand.Int64N(1e6), 10)
	}
	return appendCommand(dst, c.other...)
}

// servedBy returns the keys that a node serves: those of its slots, or all if it has no slots.
func (k keyspace) servedBy(ctx context.Context, c *cluster, addr string) ([]int32, error) {
	var m *slotMap
	if c.slots {
		var err error
		m, err = slotMapOf(ctx, addr)
		if err != nil {
			return nil, err
		}
	}
	own := make([]int32, 0, k.n)
	key := make([]byte, keyLen)
	for i := range k.n {
		if m != nil {
			putKey(key, i)
			if m[slotOf(key)] != addr {
				continue
			}
		}
		own = append(own, int32(i))
	}
	if len(own) == 0 {
		return nil, fmt.Errorf("%s serves none of %d keys", addr, k.n)
	}
	return own, nil
}

// The number of connections to each node that load keys, and the size of their batches.
const (
	loadConnections = 4
	loadBatch       = 256
)

// load sets every key of k, at a node that serves it, and reads some back.
func (k keyspace) load(ctx context.Context, c *cluster) error {
	g, addrs := newGroup(ctx), c.used()
	if !c.slots {
		addrs = addrs[:1]
	}
	for _, addr := range addrs {
		own, err := k.servedBy(ctx, c, addr)
		if err != nil {
			return err
		}
		for part := range loadConnections {
			own := own[len(own)*part/loadConnections : len(own)*(part+1)/loadConnections]
			g.run(func() error { return k.loadPart(g.ctx, c, addr, own) })
		}
	}
	if err := g.wait(); err != nil {
		return fmt.Errorf("loading: %w", err)
	}
	if len(c.nodes) == 1 {
		return k.count(ctx, c)
	}
	return nil
}

// loadPart sets keys on one connection, and then reads about 250 of them.
func (k keyspace) loadPart(ctx context.Context, c *cluster, addr string, own []int32) error {
	conn, err := dial(ctx, addr)
	if err != nil {
		return err
	}
	defer conn.close()
	commands := k.commands(c.subject)
	var batch []byte
	for from := 0; from < len(own); from += loadBatch {
		some := own[from:min(from+loadBatch, len(own))]
		batch = batch[:0]
		for _, i := range some {
			if k.with != "" {
				batch = commands.appendOther(batch, k.with, int(i))
			} else {
				batch = commands.appendSet(batch, int(i))
			}
		}
		if err := conn.write(batch); err != nil {
			return err
		}
		for range some {
			if r, err := conn.read(); err != nil {
				return err
			} else if r.kind != '+' && (k.with == "" || r.kind == '-') {
				return fmt.Errorf("unexpected reply: %.100q", r.text)
			}
		}
	}
	for i := 0; i < len(own) && k.with == ""; i += max(1, len(own)/250) {
		if err := conn.write(commands.appendGet(batch[:0], int(own[i]))); err != nil {
			return err
		}
		got, err := conn.read()
		if err != nil {
			return err
		}
		if want := k.appendValue(nil, int(own[i])); !bytes.Equal(got.text, want) {
			return fmt.Errorf("key %d does not have its value", own[i])
		}
	}
	return nil
}

// count checks that a single server has all keys.
func (k keyspace) count(ctx context.Context, c *cluster) error {
	if n, err := ask(ctx, c.nodes[0].addr, "DBSIZE"); err != nil || n != int64(k.n) {
		return fmt.Errorf("%d keys were loaded, but %v exist (%v)", k.n, n, err)
	}
	return nil
}

// slots is the number of slots of a cluster.
const slots = 16384

// slotMap holds the client address of the node that serves each slot.
type slotMap [slots]string

// slotOf returns the slot of a key. No key here has a hash tag.
func slotOf(key []byte) int { return int(crc16(key)) % slots }

// crc16 computes CRC-16/XMODEM bit by bit. That is fast enough, because each key's slot is computed
// only a few times.
func crc16(data []byte) uint16 {
	var crc uint16
	for _, b := range data {
		crc ^= uint16(b) << 8
		for range 8 {
			carry := crc & 0x8000
			crc <<= 1
			if carry != 0 {
				crc ^= 0x1021
			}
		}
	}
	return crc
}

// slotMapOf fetches the slot map from a node.
func slotMapOf(ctx context.Context, addr string) (*slotMap, error) {
	reply, err := ask(ctx, addr, "CLUSTER", "SLOTS")
	var m *slotMap
	if err == nil {
		m, err = newSlotMap(reply)
	}
	if err != nil {
		return nil, fmt.Errorf("CLUSTER SLOTS of %s: %w", addr, err)
	}
	return m, nil
}

// newSlotMap returns the map that a reply to CLUSTER SLOTS describes. It consists of ranges: [from
// to [host port ...] ...]. The first node serves the range. A map without some slot is an error.
func newSlotMap(reply any) (*slotMap, error) {
	var m slotMap
	ranges, _ := reply.([]any)
	for _, r := range ranges {
		var from, to, port int64
		if r, ok := r.([]any); ok && len(r) >= 3 {
			from, _ = r[0].(int64)
			to, _ = r[1].(int64)
			if n, ok := r[2].([]any); ok && len(n) >= 2 {
				port, _ = n[1].(int64)
			}
		}
		if from < 0 || from > to || to >= slots || port < 1 || port > 65535 {
			return nil, fmt.Errorf("%v is not a range of slots", r)
		}
		addr := fmt.Sprint("127.0.0.1:", port) // a node may not know its own host
		for s := from; s <= to; s++ {
			if m[s] != "" && m[s] != addr {
				return nil, fmt.Errorf("both %s and %s serve slot %d", m[s], addr, s)
			}
			m[s] = addr
		}
	}
	if s := slices.Index(m[:], ""); s >= 0 {
		return nil, fmt.Errorf("no node serves slot %d", s)
	}
	return &m, nil
}

// nodes returns the number of nodes that serve slots.
func (m *slotMap) nodes() int {
	all := map[string]bool{}
	for _, addr := range m {
		all[addr] = true
	}
	return len(all)
}
