package command

import (
	"strings"
	"testing"
)

// TestClientsFromBeforeForwardAll checks that an ID never names the clients of two members.
func TestClientsFromBeforeForwardAll(t *testing.T) {
	other := startSharer(t)
	other.srv.SetTopology(threeMembers(2, memberB))
	n := startAsker(t, other, func(question) {})
	idOf := func(c *adminClient) string { return strings.Trim(c.do("client", "id"), ":\r\n") }
	n.setForwardAll(false)
	other.setForwardAll(false)
	c, here, there := n.dial(2), n.dial(2), other.dial(2)
	old := idOf(here)
	if id := idOf(there); id != old {
		t.Fatalf("the clients have the IDs %s and %s", old, id)
	}
	n.setForwardAll(true)
	other.setForwardAll(true)
	if idOf(here) == idOf(there) {
		t.Errorf("both clients have the ID %s", idOf(here))
	}
	if reply := c.do("client", "kill", "id", old); reply != ":1\r\n" {
		t.Fatalf("CLIENT KILL with the former ID of the node's own client replies %q", reply)
	}
	if list := c.text("client", "list", "id", old, idOf(there)); strings.Count(list, "\n") != 1 || !strings.HasPrefix(list, "id="+idOf(there)+" ") {
		t.Errorf("CLIENT LIST replies %q", list)
	}
}

// FuzzSharedQuestions checks the decoders of the questions about what members share.
func FuzzSharedQuestions(f *testing.F) {
	f.Add(uint8(0), []byte{2, 0, 0})
	f.Add(uint8(1), []byte{0, 1, 'b'})
	f.Add(uint8(2), []byte{0})
	f.Add(uint8(3), []byte("\x00\x22"+`{"timeout":{"Stamp":1,"Text":"1"}}`))
	f.Add(uint8(4), []byte("\x01\x02\x01b\x06client\x04list"))
	f.Fuzz(func(t *testing.T, kind uint8, words []byte) {
		q := askEntries + question(kind)%(askClients-askEntries+1)
		n, _ := startMember(t, forwardAll)
		answer, err := n.srv.Answer(t.Context(), append([]byte{byte(q)}, words...))
		if err != nil && strings.Contains(err.Error(), "internal error") || err == nil && unflatten(answer).bad {
			t.Errorf("question %d with %q has the answer %q: %v", q, words, answer, err)
		}
	})
}
