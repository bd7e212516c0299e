package membership

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"

	"github.com/rldb/rldb/membership/wire"
	"github.com/rldb/rldb/ring"
)

// ask is what a node says when it greets another one: the arguments of CLUSTER GREET.
type ask struct {
	node      ring.ID
	peer      string  // its peer address, which must be free in the cluster
	vote      ring.ID // the node that it wants to form the cluster; zero for none yet
	challenge [16]byte

	// Only the greetings of remind have these.
	cluster ring.ID
	proof   [32]byte
}

// greeting is the reply of CLUSTER GREET.
type greeting struct {
	version string
	name    string
	cluster ring.ID // zero if the node is in no cluster
	node    ring.ID
	vote    ring.ID // as in ask
	Quorum
	timeout int // CallTimeout in milliseconds
	members int // of its cluster
	peer    string
	gossip  string
	refuses string // why it would not accept the node that asks; "" if it would
	proof   [32]byte
	met     ring.ID // see snapshot.met
}

func newAsk(node ring.ID, peer string, vote ring.ID) ask {
	a := ask{node: node, peer: peer, vote: vote}
	rand.Read(a.challenge[:])
	return a
}

// prove returns what only a node that knows the secret can reply to this challenge.
func (g greeting) prove(secret string, a ask) [32]byte {
	mac := hmac.New(sha256.New, []byte("rldb greeting\x00"+secret))
	mac.Write(a.challenge[:])
	for _, id := range []ring.ID{a.node, g.node, g.cluster, g.vote} {
		mac.Write(id[:])
	}
	return [32]byte(mac.Sum(nil))
}

// prove returns what shows that the node which asks has this cluster name and secret.
func (a ask) prove(name, secret string) [32]byte {
	mac := hmac.New(sha256.New, []byte("rldb reminder\x00"+secret))
	mac.Write(a.challenge[:])
	mac.Write(a.cluster[:])
	mac.Write([]byte(name))
	return [32]byte(mac.Sum(nil))
}

// verify returns an error unless another node with this node's cluster name and secret has replied.
func (g greeting) verify(o Options, a ask) error {
	switch {
	case g.node == a.node:
		return ErrItself
	case g.name != o.Name:
		return fmt.Errorf("%w: %q, not %q", ErrOtherName, g.name, o.Name)
	case !o.accepts(g.proof, func(secret string) [32]byte { return g.prove(secret, a) }):
		return ErrOtherSecret
	}
	return nil
}

// judge returns the reason why this node cannot be in one cluster with the node that replied, or
// nil.
func (g greeting) judge(o Options, a ask) error {
	err := g.verify(o, a)
	switch {
	case err != nil:
		return err
	case g.N != o.N || g.R != o.R || g.W != o.W:
		return fmt.Errorf("%w: %d, %d, %d, not %d, %d, %d", ErrOtherQuorum, g.N, g.R, g.W, o.N, o.R, o.W)
	case g.Sloppy != o.Sloppy:
		return ErrOtherSloppy
	case g.timeout != o.timeoutMilli():
		return fmt.Errorf("%w: %d ms, not %d", ErrOtherTimeout, g.timeout, o.timeoutMilli())
	}
	return nil
}

// field is a name and a value of an ask or a greeting. value points to the value, which is a string,
// an int, a bool, an ID or bytes.
type field struct {
	name  string
	value any
}

// optionalFields are the fields that earlier versions do not send.
var optionalFields = []string{"member-of", "member-proof", "met"}

func (a *ask) fields() []field {
	return []field{
		{"node", &a.node}, {"peer", &a.peer}, {"vote", &a.vote}, {"challenge", a.challenge[:]},
		{"member-of", &a.cluster}, {"member-proof", a.proof[:]},
	}
}

func (g *greeting) fields() []field {
	return []field{
		{"version", &g.version}, {"name", &g.name}, {"cluster", &g.cluster}, {"node", &g.node}, {"vote", &g.vote},
		{"n", &g.N}, {"r", &g.R}, {"w", &g.W}, {"sloppy", &g.Sloppy}, {"timeout", &g.timeout}, {"members", &g.members},
		{"peer", &g.peer}, {"gossip", &g.gossip}, {"refuses", &g.refuses}, {"proof", g.proof[:]}, {"met", &g.met},
	}
}

// formatFields returns the fields as strings: name, value, name, value.
func formatFields(fields []field) (list []string) {
	for _, f := range fields {
		text := ""
		switch v := f.value.(type) {
		case *string:
			text = *v
		case *int:
			text = strconv.Itoa(*v)
		case *bool:
			text = strconv.FormatBool(*v)
		case *ring.ID:
			text = v.String()
		case []byte:
			text = hex.EncodeToString(v)
		}
		list = append(list, f.name, text)
	}
	return list
}

// maxFields bounds the fields of a greeting.
const maxFields = 64

// parseFields sets the fields from what formatFields returned. It ignores unknown names, which are
// those of later versions.
func parseFields(list []string, fields []field) error {
	if len(list)%2 != 0 || len(list) > maxFields {
		return fmt.Errorf("%w greeting: %d fields", wire.ErrMalformed, len(list))
	}
	values := map[string]string{}
	for pair := range slices.Chunk(list, 2) {
		values[pair[0]] = pair[1]
	}
	for _, f := range fields {
		text, found := values[f.name]
		if !found && slices.Contains(optionalFields, f.name) {
			continue
		}
		if !found || !f.parse(text) {
			return fmt.Errorf("%w greeting: %s is missing or wrong", wire.ErrMalformed, f.name)
		}
	}
	return nil
}

func (f field) parse(text string) bool {
	var err error
	switch v := f.value.(type) {
	case *string:
		*v = text
		return len(text) <= wire.MaxText
	case *int:
		var n uint64
		n, err = strconv.ParseUint(text, 10, 31)
		*v = int(n)
	case *bool:
		*v, err = strconv.ParseBool(text)
	case *ring.ID:
		*v, err = ring.ParseID(text)
	case []byte:
		if len(text) != 2*len(v) {
			return false
		}
		_, err = hex.Decode(v, []byte(text))
	}
	return err == nil
}
