package node

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
)

func (c *plainClient) id() string { return fmt.Sprint(c.do("CLIENT", "ID")) }

func testClientsElsewhere(t *testing.T, x *oneServer) {
	list := x.at[0].do("CLIENT", "LIST").(string)
	for _, c := range x.at {
		if id := c.id(); strings.Count(list, "id="+id+" ") != 1 {
			t.Errorf("CLIENT LIST does not have the client %s once: %s", id, list)
		}
	}
	c, other := x.at[0], x.at[1]
	id := other.id()
	other.send("BLPOP", "nothing", "0")
	c.await("the client is unblocked", func() bool { return c.do("CLIENT", "UNBLOCK", id, "ERROR") == 1 })
	other.wantNext("UNBLOCKED client unblocked via CLIENT UNBLOCK")
	c.want(1, "CLIENT", "KILL", "ID", id)
	c.want("OK", "CLIENT", "KILL", x.at[2].LocalAddr().String())
	for _, killed := range x.at[1:3] {
		if _, err := killed.tryRead(); err != io.EOF {
			t.Errorf("a killed client reads %v", err)
		}
	}
	c.want("", "CLIENT", "LIST", "ID", id)
	c.want(errorReply("ERR No such client"), "CLIENT", "KILL", "127.0.0.1:1")
	c.want(errorReply("ERR The client ID you want redirect to does not exist"), "CLIENT", "TRACKING", "ON", "REDIRECT", id)
}

// testTrackingElsewhere has enough keys that the tracking node has no copy of some.
func testTrackingElsewhere(t *testing.T, x *oneServer) {
	for i, options := range [][]string{nil, {"BCAST", "PREFIX", "cached"}} {
		reader, writer, listener := x.at[i], x.at[2], dialPlain(t, x.nodes[3])
		id := listener.id()
		listener.do("SUBSCRIBE", "__redis__:invalidate")
		reader.want("OK", append([]string{"CLIENT", "TRACKING", "ON", "REDIRECT", id}, options...)...)
		waiting := map[string]bool{}
		for k := range 32 {
			key := fmt.Sprint("cached", i, "-", k)
			waiting[key] = true
			reader.want(0, "EXISTS", key)
		}
		tracked := reader.figure("tracking_total_keys")
		if options == nil && tracked != len(waiting) {
			t.Errorf("%d of %d keys stay cached", tracked, len(waiting))
		}
		for k := range 32 {
			key := fmt.Sprint("cached", i, "-", k)
			writer.do([][]string{{"SET", key, "v"}, {"SADD", key, "v"}, {"MSETNX", key, "v", "x" + key, "v"}}[k%3]...)
		}
		for len(waiting) > 0 {
			for _, key := range names(t, listener.read().([]any)[2]) {
				delete(waiting, key)
			}
		}
		listener.Close()
		n := 0
		reader.await("the redirect is broken", func() bool {
			n++
			reader.do("GET", "cached")
			writer.do("SET", "cached", strconv.Itoa(n))
			return strings.Contains(fmt.Sprint(reader.do("CLIENT", "TRACKINGINFO")), "broken_redirect")
		})
		reader.want("OK", "CLIENT", "TRACKING", "OFF")
	}
}

// testRedirectToStoppedMember checks that a client learns of the end of its redirect's target, although no key changes.
func testRedirectToStoppedMember(t *testing.T, x *oneServer) {
	reader := x.at[0]
	reader.want("OK", "CLIENT", "TRACKING", "ON", "REDIRECT", x.at[len(x.at)-1].id())
	broken := func() bool {
		return strings.Contains(fmt.Sprint(reader.do("CLIENT", "TRACKINGINFO")), "broken_redirect")
	}
	if broken() {
		t.Fatal("the redirect is broken from the start")
	}
	x.restart(t, func() { reader.await("the redirect is broken", broken) })
	for _, c := range x.at {
		c.await("the member is back", func() bool { return c.figure("rldb_members_alive") == len(x.nodes) })
	}
}
