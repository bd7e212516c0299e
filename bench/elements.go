package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
)

// element is a kind of element. Names and values have 16 bytes.
type element struct {
	name string
	add  func(key, name string, i int) []string // returns the command that adds the i-th one
}

var allElements = []element{
	{"hash", func(key, name string, _ int) []string { return []string{"HSET", key, name, name} }},
	{"list", func(key, name string, _ int) []string { return []string{"RPUSH", key, name} }},
	{"set", func(key, name string, _ int) []string { return []string{"SADD", key, name} }},
	{"set of integers", func(key, _ string, i int) []string { return []string{"SADD", key, strconv.Itoa(i)} }},
	{"sorted set", func(key, name string, i int) []string { return []string{"ZADD", key, strconv.Itoa(i), name} }},
	{"stream", func(key, name string, _ int) []string { return []string{"XADD", key, "*", "field", name} }},
}

// elements measures the memory of an element of each type: in one large collection, and in many small ones.
func elements(b *bench) (all []stage) {
	n := slices.Max(b.opt.members)
	for _, size := range slices.Compact([]int{n, min(n, 100), min(n, 10)}) {
		for _, e := range allElements {
			st := b.beside(e.name+", "+count(size, "element"), n)
			st.prepare = func(ctx context.Context, t *trial) error {
				addr := t.c.nodes[0].addr
				before, err := usedMemory(ctx, addr)
				if err != nil {
					return err
				}
				if err := e.load(ctx, addr, n, size); err != nil {
					return err
				}
				after, err := usedMemory(ctx, addr)
				if err == nil {
					t.note("used_memory", "B/element", (after-before)/float64(n))
				}
				return err
			}
			all = append(all, st)
		}
	}
	return all
}

// load adds n elements to collections of a size.
func (e element) load(ctx context.Context, addr string, n, size int) error {
	conn, err := dial(ctx, addr)
	if err != nil {
		return err
	}
	defer conn.close()
	var batch []byte
	for from := 0; from < n; from += loadBatch {
		to := min(from+loadBatch, n)
		batch = batch[:0]
		for i := from; i < to; i++ {
			batch = appendCommand(batch, e.add(fmt.Sprintf("key:%012d", i/size), fmt.Sprintf("name:%011d", i), i%size)...)
		}
		if err := conn.write(batch); err != nil {
			return err
		}
		for range to - from {
			if r, err := conn.read(); err != nil {
				return err
			} else if r.kind == '-' {
				return fmt.Errorf("unexpected reply: %.100q", r.text)
			}
		}
	}
	return nil
}

// usedMemory returns used_memory of INFO.
func usedMemory(ctx context.Context, addr string) (float64, error) {
	info, err := ask(ctx, addr, "INFO", "memory")
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(field(fmt.Sprint(info), "used_memory"), 64)
}
