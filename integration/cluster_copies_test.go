package integration

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// versions are what RLDB.GET shows of a key.
type versions struct {
	context string   // with which a client overwrites these values
	values  []string // more than one: siblings, in the node's order
	dots    []string // the versions of the values
}

// parseVersions parses a reply to RLDB.GET. A key that does not exist has no values.
func parseVersions(f frame) (versions, error) {
	var v versions
	if f.isError() {
		return v, fmt.Errorf("the reply to RLDB.GET is %.200q", f.raw)
	}
	if f.null {
		return v, nil
	}
	reply, err := parseMap(f, "context", "values")
	if err != nil {
		return v, err
	}
	v.context = reply["context"].str()
	for _, e := range reply["values"].elems {
		one, err := parseMap(e, "value")
		if err != nil {
			return v, err
		}
		v.values = append(v.values, one["value"].str())
		v.dots = append(v.dots, one["dot"].str())
	}
	return v, nil
}

// parseMap parses a map, which is an array of names and values in RESP2. It is an error if one of the names is missing.
func parseMap(f frame, names ...string) (map[string]frame, error) {
	if len(f.elems)%2 != 0 || len(f.elems) == 0 {
		return nil, fmt.Errorf("want names and values, not %.300q", f.raw)
	}
	all := map[string]frame{}
	for i := 0; i < len(f.elems); i += 2 {
		all[f.elems[i].str()] = f.elems[i+1]
	}
	for _, name := range names {
		if _, ok := all[name]; !ok {
			return nil, fmt.Errorf("%s is missing in %.300q", name, f.raw)
		}
	}
	return all, nil
}

// sorted returns the values in an order that does not depend on the node.
func (v versions) sorted() []string { return slices.Sorted(slices.Values(v.values)) }

// versionsOf returns all versions of a key.
func (c *conn) versionsOf(key string) (versions, error) {
	f, err := c.do("RLDB.GET", key)
	if err != nil {
		return versions{}, err
	}
	return parseVersions(f)
}

// mustVersions is versionsOf through any node.
func (n *clusterNode) mustVersions(key string) versions {
	n.t.Helper()
	v, err := parseVersions(n.mustDoRouted("RLDB.GET", key))
	must(n.t, err)
	return v
}

// dialOwnCopy makes a connection that reads only the copies on this node.
func (n *clusterNode) dialOwnCopy() (*conn, error) {
	c, err := dial(n.addr())
	if err != nil {
		return nil, err
	}
	if err := c.try("RLDB.QUORUM", "1", "1"); err != nil {
		c.Close()
		return nil, fmt.Errorf("%s: %w", n.name, err)
	}
	return c, nil
}

// eachOwnCopy calls look for each node, with a connection that reads only the copies on that node.
func eachOwnCopy(nodes []*clusterNode, look func(n *clusterNode, c *conn) error) error {
	for _, n := range nodes {
		c, err := n.dialOwnCopy()
		if err != nil {
			return err
		}
		err = look(n, c)
		c.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", n.name, err)
		}
	}
	return nil
}

// checkNoCopies fails the test if a node has a copy of one of the keys.
func checkNoCopies(t *testing.T, nodes []*clusterNode, keys []string) {
	t.Helper()
	must(t, eachOwnCopy(nodes, func(n *clusterNode, c *conn) error {
		for _, key := range keys {
			if f, err := c.do("GET", key); err != nil || !f.null && f.movedTo() == "" {
				t.Errorf("%s: the reply to GET %s from its own copy is %q, error %v; want no value", n.name, key,
					f.raw, err)
			}
		}
		return nil
	}))
}

// ownersOf returns the nodes that own a key, in the order of the nodes. All nodes must run.
func (c *testCluster) ownersOf(key string) []*clusterNode {
	c.t.Helper()
	var owners []*clusterNode
	want := min(3, len(c.nodes))
	eventually(c.t, agreeTimeout, fmt.Sprintf("%d nodes own %s", want, key), func() error {
		owners = nil
		for _, n := range c.nodes {
			f, err := n.do("GET", key)
			switch {
			case err != nil:
				return err
			case f.movedTo() != "":
			case f.isError():
				return fmt.Errorf("%s: the reply to GET %s is %q", n.name, key, f.raw)
			default:
				owners = append(owners, n)
			}
		}
		if len(owners) != want {
			return fmt.Errorf("%d nodes do", len(owners))
		}
		return nil
	})
	return owners
}

// keysOwnedBy returns n keys that have exactly these owners.
func (c *testCluster) keysOwnedBy(owners []*clusterNode, prefix string, n int) []string {
	c.t.Helper()
	var keys []string
	for i := 0; len(keys) < n; i++ {
		if i > 3000 {
			c.t.Fatalf("only %d of %d keys have the wanted owners, want %d", len(keys), i, n)
		}
		if key := fmt.Sprintf("%s:%d", prefix, i); slices.Equal(c.ownersOf(key), owners) {
			keys = append(keys, key)
		}
	}
	return keys
}

// sameCopies returns an error unless the copies of each key on all of its owners are the same: values, dots and
// context.
func (c *testCluster) sameCopies(keys []string) error {
	type copied struct {
		node     string
		versions versions
	}
	first := map[string]copied{}
	copies := map[string]int{}
	err := eachOwnCopy(c.nodes, func(n *clusterNode, x *conn) error {
		for _, key := range keys {
			f, err := x.do("RLDB.GET", key)
			if err != nil {
				return err
			}
			if f.movedTo() != "" {
				continue
			}
			v, err := parseVersions(f)
			if err != nil {
				return err
			}
			copies[key]++
			if copies[key] == 1 {
				first[key] = copied{n.name, v}
				continue
			}
			other := first[key]
			if !slices.Equal(v.sorted(), other.versions.sorted()) || v.context != other.versions.context ||
				!slices.Equal(v.dots, other.versions.dots) {
				return fmt.Errorf("its copy of %s is %+v, and that of %s is %+v", key, v, other.node, other.versions)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range keys {
		if want := min(3, len(c.nodes)); copies[key] != want {
			return fmt.Errorf("%s has %d copies, want %d", key, copies[key], want)
		}
	}
	return nil
}

// waitSameCopies waits until sameCopies finds no difference, and returns how long that took.
func (c *testCluster) waitSameCopies(keys ...string) time.Duration {
	c.t.Helper()
	began := time.Now()
	eventually(c.t, repairTimeout, "all copies of a key are the same", func() error { return c.sameCopies(keys) })
	return time.Since(began).Round(time.Millisecond)
}
