package command

import (
	"encoding/binary"
	"errors"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// message is a request or a result. It has numbers and words, and both are read in the order in which they were written.
// The first word has the numbers, as uvarints.
type message struct {
	numbers []byte
	words   [][]byte
	bad     bool // something was missing
}

var errMessage = errors.New("another node has sent a malformed command or result")

func newMessage() *message { return new(message).reset() }

// reset begins a new message in the memory of l.
func (msg *message) reset() *message {
	if msg.words == nil {
		msg.numbers, msg.words = make([]byte, 0, 64), make([][]byte, 1, 8)
	}
	clear(msg.words)
	msg.numbers, msg.words = msg.numbers[:0], msg.words[:1]
	return msg
}

// decodeMessage returns a message for reading.
func decodeMessage(words [][]byte) message {
	if len(words) == 0 {
		return message{bad: true}
	}
	return message{numbers: words[0], words: words[1:]}
}

// encode returns the words to send.
func (msg *message) encode() [][]byte {
	msg.words[0] = msg.numbers
	return msg.words
}

func (msg *message) put(numbers ...int) {
	for _, n := range numbers {
		msg.putNumber(uint64(n))
	}
}

func (msg *message) putNumber(n uint64)  { msg.numbers = binary.AppendUvarint(msg.numbers, n) }
func (msg *message) putWord(word []byte) { msg.words = append(msg.words, word) }

func (msg *message) putWords(words [][]byte) {
	msg.put(len(words))
	msg.words = append(msg.words, words...)
}

func (msg *message) number() uint64 {
	n, size := binary.Uvarint(msg.numbers)
	if size <= 0 {
		msg.bad = true
		return 0
	}
	msg.numbers = msg.numbers[size:]
	return n
}

// upTo reads a number that must not exceed most.
func (msg *message) upTo(most int) int {
	n := msg.number()
	if n > uint64(most) {
		msg.bad = true
		return 0
	}
	return int(n)
}

func (msg *message) flag() bool { return msg.upTo(1) == 1 }

func (msg *message) word() []byte {
	if len(msg.words) == 0 {
		msg.bad = true
		return nil
	}
	word := msg.words[0]
	msg.words = msg.words[1:]
	return word
}

func (msg *message) someWords() [][]byte {
	n := msg.upTo(len(msg.words))
	words := msg.words[:n:n]
	msg.words = msg.words[n:]
	return words
}

// places reads the places at the start of a result.
func (msg *message) places() (all []place) {
	for range msg.upTo(len(msg.words)) {
		all = append(all, place{database: uint8(msg.number()), kind: record.Type(msg.number()), name: string(msg.word())})
	}
	return all
}

// putChanged ends a result with the slots that a group has changed, for WAIT. Other results have no such part, because
// version 0.2.0 would refuse it.
func (msg *message) putChanged(t *replica.Txn) {
	if slots := t.ChangedSlots(); len(slots) > 0 {
		msg.putSlots(slots)
	}
}

// takeChanged reads what putChanged has written.
func (msg *message) takeChanged(t *replica.Txn) {
	var slots []uint16
	if len(msg.numbers) > 0 {
		slots = msg.slots()
	}
	t.SetChangedSlots(slots)
}

// end returns an error unless exactly everything was read.
func (msg *message) end() error {
	if msg.bad || len(msg.numbers) > 0 || len(msg.words) > 0 {
		return errMessage
	}
	return nil
}

// forSender converts the error of a forwarded transaction to the one that its sender gets.
func forSender(err error) error {
	switch {
	case err == nil:
		return nil
	case err == coordinator.ErrElsewhere, errors.Is(err, coordinator.ErrMoved), errors.Is(err, replica.ErrSealed):
		return coordinator.ErrElsewhere
	}
	return &coordinator.Error{Text: storeError(err)}
}
