package peer

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
)

// The handshake. The side that connects begins:
//
//  1. caller → server hello: its identity, the node that it expects, a nonce
//  2. server → caller verdict byte; if it is zero: hello, and HMAC(secret, "server", both hellos)
//  3. caller → server HMAC(secret, "caller", both hellos)
//  4. server → caller verdict byte
//
// A hello has a fixed size, except for the cluster's name, and nothing from a stranger is stored. A proof covers both
// nonces, so it cannot be used again, and the role, so it cannot be sent back to the side that made it.
//
// Each side proves its own secret. While the secret of a cluster changes, a side also accepts proofs of other secrets.
const (
	handshakeMagic   = "rldbPEER"
	handshakeVersion = 3
	nonceSize        = 32
	proofSize        = sha256.Size
	longestName      = 255
	helloFixed       = len(handshakeMagic) + 1 + 3*20 + nonceSize + 8 + 1
	longestHello     = helloFixed + longestName
)

// hello is what each side says about itself.
type hello struct {
	cluster ID
	node    ID
	expects ID // the node at the other side
	nonce   [nonceSize]byte
	setting [8]byte
	name    string
}

func appendHello(dst []byte, h hello) []byte {
	dst = append(dst, handshakeMagic...)
	dst = append(dst, handshakeVersion)
	dst = append(dst, h.cluster[:]...)
	dst = append(dst, h.node[:]...)
	dst = append(dst, h.expects[:]...)
	dst = append(dst, h.nonce[:]...)
	dst = append(dst, h.setting[:]...)
	dst = append(dst, byte(len(h.name)))
	return append(dst, h.name...)
}

// readHello reads a hello and also returns its bytes. It checks the magic before it waits for more.
func readHello(r io.Reader) (hello, []byte, error) {
	raw := make([]byte, helloFixed, longestHello)
	lead := raw[:len(handshakeMagic)+1]
	if _, err := io.ReadFull(r, lead); err != nil {
		return hello{}, nil, err
	}
	if string(lead) != handshakeMagic+string(rune(handshakeVersion)) {
		return hello{}, nil, ErrVersion
	}
	rest := raw[len(lead):]
	if _, err := io.ReadFull(r, rest); err != nil {
		return hello{}, nil, err
	}
	var h hello
	for _, field := range [][]byte{h.cluster[:], h.node[:], h.expects[:], h.nonce[:], h.setting[:]} {
		rest = rest[copy(field, rest):]
	}
	name := raw[helloFixed : helloFixed+int(rest[0])]
	if _, err := io.ReadFull(r, name); err != nil {
		return hello{}, nil, err
	}
	h.name = string(name)
	return h, raw[:helloFixed+len(name)], nil
}

// verdicts are the errors for the bytes that end a handshake.
var verdicts = [...]error{nil, ErrVersion, ErrCluster, ErrName, ErrSecret, ErrIdentity, ErrRefused, ErrSettings}

func verdictOf(b byte) error {
	if int(b) >= len(verdicts) {
		return fmt.Errorf("%w: verdict %d", ErrVersion, b)
	}
	return verdicts[b]
}

// proof returns what only a node with the secret can compute.
func proof(secret, role string, caller, server []byte) []byte {
	m := hmac.New(sha256.New, []byte(secret))
	io.WriteString(m, role)
	m.Write(caller)
	m.Write(server)
	return m.Sum(nil)
}

func newHello(self Identity, expects ID) (hello, []byte) {
	h := hello{cluster: self.Cluster, node: self.Node, expects: expects, setting: self.Settings, name: self.Name}
	rand.Read(h.nonce[:])
	return h, appendHello(nil, h)
}

// compare returns an error if two nodes must not talk to each other, as far as their hellos show.
func compare(self Identity, other hello) error {
	switch {
	case other.name != self.Name:
		return ErrName
	case other.cluster != self.Cluster:
		return ErrCluster
	case other.setting != self.Settings:
		return ErrSettings
	}
	return nil
}

// call is the caller's side of the handshake. The server may prove one of otherSecrets in place of self.Secret.
func call(rw io.ReadWriter, self Identity, expects ID, otherSecrets ...string) error {
	_, mine := newHello(self, expects)
	if _, err := rw.Write(mine); err != nil {
		return err
	}
	if err := readVerdict(rw); err != nil {
		return err
	}
	theirs, raw, err := readHello(rw)
	if err != nil {
		return err
	}
	if err := compare(self, theirs); err != nil {
		return err
	}
	if theirs.node != expects {
		return ErrIdentity
	}
	if err := readProof(rw, self.Secret, otherSecrets, "server", mine, raw); err != nil {
		return err
	}
	if _, err := rw.Write(proof(self.Secret, "caller", mine, raw)); err != nil {
		return err
	}
	return readVerdict(rw)
}

// answer is the server's side of the handshake. It returns the caller. admit returns an error if a node that knows
// the secret may not call. The caller may prove one of otherSecrets in place of self.Secret.
func answer(rw io.ReadWriter, self Identity, admit func(ID) error, otherSecrets ...string) (ID, error) {
	theirs, raw, err := readHello(rw)
	if err == nil {
		err = compare(self, theirs)
		if err == nil && theirs.expects != self.Node {
			err = ErrIdentity
		}
	}
	if err != nil {
		return ID{}, refuse(rw, err)
	}
	_, mine := newHello(self, theirs.node)
	out := append([]byte{0}, mine...)
	if _, err := rw.Write(append(out, proof(self.Secret, "server", raw, mine)...)); err != nil {
		return ID{}, err
	}
	if err := readProof(rw, self.Secret, otherSecrets, "caller", raw, mine); err != nil {
		return ID{}, refuse(rw, err)
	}
	if err := admit(theirs.node); err != nil {
		refuse(rw, ErrRefused)
		return ID{}, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	_, err = rw.Write([]byte{0})
	return theirs.node, err
}

// refuse sends the verdict for err, if there is one, and returns err.
func refuse(w io.Writer, err error) error {
	if i := slices.Index(verdicts[:], err); i > 0 {
		w.Write([]byte{byte(i)})
	}
	return err
}

func readVerdict(r io.Reader) error {
	var b [1]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return err
	}
	return verdictOf(b[0])
}

// readProof returns ErrSecret unless the other side proves secret, or one of others.
func readProof(r io.Reader, secret string, others []string, role string, caller, server []byte) error {
	var got [proofSize]byte
	if _, err := io.ReadFull(r, got[:]); err != nil {
		return err
	}
	proves := func(secret string) bool { return hmac.Equal(got[:], proof(secret, role, caller, server)) }
	if !proves(secret) && !slices.ContainsFunc(others, proves) {
		return ErrSecret
	}
	return nil
}
