package command

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// In a cluster, a command that looks before it writes runs on the leader of its slot. If that is another node, the
// command is forwarded: this file writes the request and reads the result, and forward_serve.go is the other side. The
// client's own node checks its rights and counts the command.

// letter is a request or a result: numbers and words, each of which are read in the order in which they were written.
// The first word has the numbers, as uvarints.
type letter struct {
	numbers []byte
	words   [][]byte
	bad     bool // something was missing
}

var errLetter = errors.New("another node has sent a malformed command or result")

func newLetter() *letter { return new(letter).reset() }

// reset begins a new letter in the memory of l.
func (l *letter) reset() *letter {
	if l.words == nil {
		l.numbers, l.words = make([]byte, 0, 64), make([][]byte, 1, 8)
	}
	clear(l.words)
	l.numbers, l.words = l.numbers[:0], l.words[:1]
	return l
}

func openLetter(words [][]byte) letter {
	if len(words) == 0 {
		return letter{bad: true}
	}
	return letter{numbers: words[0], words: words[1:]}
}

func (l *letter) sealed() [][]byte {
	l.words[0] = l.numbers
	return l.words
}

func (l *letter) put(numbers ...int) {
	for _, n := range numbers {
		l.putNumber(uint64(n))
	}
}

func (l *letter) putNumber(n uint64)  { l.numbers = binary.AppendUvarint(l.numbers, n) }
func (l *letter) putWord(word []byte) { l.words = append(l.words, word) }

func (l *letter) putWords(words [][]byte) {
	l.put(len(words))
	l.words = append(l.words, words...)
}

func (l *letter) number() uint64 {
	n, size := binary.Uvarint(l.numbers)
	if size <= 0 {
		l.bad = true
		return 0
	}
	l.numbers = l.numbers[size:]
	return n
}

// upTo reads a number that must not exceed most.
func (l *letter) upTo(most int) int {
	n := l.number()
	if n > uint64(most) {
		l.bad = true
		return 0
	}
	return int(n)
}

func (l *letter) flag() bool { return l.upTo(1) == 1 }

func (l *letter) word() []byte {
	if len(l.words) == 0 {
		l.bad = true
		return nil
	}
	word := l.words[0]
	l.words = l.words[1:]
	return word
}

func (l *letter) someWords() [][]byte {
	n := l.upTo(len(l.words))
	words := l.words[:n:n]
	l.words = l.words[n:]
	return words
}

// places reads the places at the start of a result.
func (l *letter) places() (all []place) {
	for range l.upTo(len(l.words)) {
		all = append(all, place{database: uint8(l.number()), kind: record.Type(l.number()), name: string(l.word())})
	}
	return all
}

// end returns an error unless exactly everything was read.
func (l *letter) end() error {
	if l.bad || len(l.numbers) > 0 || len(l.words) > 0 {
		return errLetter
	}
	return nil
}

// The kinds of requests.
const (
	forOne      = iota // a command on keys
	forWoken           // the command of a blocked client, again
	forExec            // a segment of a transaction
	forBundle          // the commands of a bundle
	forDatabase        // a command on all keys of a database
)

// request begins a request with what the other node must know of the client.
func (c *call) request(l *letter, kind int, database uint8) *letter {
	l.reset()
	l.put(kind, c.W.Proto(), int(database), bit(c.cl.marked(markNoTouch)))
	l.putWord([]byte(c.cl.account.Load().Name))
	return l
}

// putCommand adds a command, and the text of the script or library that it names.
func (s *Server) putCommand(l *letter, r *row, args [][]byte) {
	l.putWords(args)
	all, text := &s.admin.scripts, ""
	switch r.full {
	case "eval", "eval_ro":
		_, _ = all.learn(args[1], shaOf(args[1])) // for EVALSHA. The other node reports a mistake
	case "evalsha", "evalsha_ro":
		if x := all.find(args[1]); x != nil {
			text = x.text
		}
	case "fcall", "fcall_ro":
		if x := all.libraries.find(args[1]); x != nil {
			text = x.text
		}
	}
	l.putWord([]byte(text))
}

// inCluster sets the request for a transaction in a cluster. has are the flags of its commands.
func (c *call) inCluster(x *coordinator.Call, step replica.Step, command coordinator.Command, has flag) {
	*x = coordinator.Call{}
	x.Txn = c.Txn
	x.Step = step
	x.Command = command
	x.Quorum = c.cl.quorum
	x.Collections, x.Looks = has&typed != 0, has&(blocking|noMandatoryKeys|watches) != 0
	x.Exact = has&anyType != 0
	x.Separate = c.row.has(joins) || c.Txn.Len() == 1 && !x.Looks
	x.Anywhere = c.srv.Settings().Forward || c.Txn.Len() > 0 && c.Txn.KeyAt(0).Space != 0
	if c.Txn.Writes() {
		x.Written = c.cl.writes()
	}
}

// Words implements coordinator.Command.
func (x *started) Words() [][]byte {
	c := &x.call
	if x.letter == nil {
		x.letter = new(letter)
	}
	if c.bundle != nil {
		l := c.request(x.letter, forBundle, c.Database)
		c.bundle.put(l)
		return l.sealed()
	}
	l := c.request(x.letter, forOne, c.Database)
	c.srv.putCommand(l, c.row, c.Args)
	return l.sealed()
}

// Ran implements coordinator.Command.
func (x *started) Ran(result [][]byte) error {
	c, l := &x.call, openLetter(result)
	c.unwait()
	f, waits := c.takeResult(&l)
	if err := l.end(); err != nil || !waits {
		return err
	}
	// The leader may have reported new elements already, so the client looks once more.
	c.beginWait(f)
	c.srv.waits.miss(c.blocked)
	return nil
}

// takeResult makes the result of a command on another node this call's. It returns what the command waits for.
func (c *call) takeResult(l *letter) (f datatype.WaitFor, waits bool) {
	c.dropEvents()
	c.missed = append(c.missed, l.places()...)
	c.W.Truncate(0)
	c.W.Raw(l.word())
	c.Failed = l.flag()
	c.hits = int32(l.number())
	c.misses = int32(l.number())
	c.versions = c.versions[:0]
	for i := range l.upTo(len(c.Keys)) {
		k := c.Txn.KeyAt(c.Keys[i])
		c.versions = append(c.versions, watch{watchedKey{k.Space, string(k.Name)}, l.number()})
	}
	if c.bundle != nil {
		c.bundle.takeResults(l, c.W.Len())
	}
	waits = l.flag()
	if waits {
		f.Kind, f.Timeout, f.First = record.Type(l.number()), time.Duration(l.number()), l.upTo(len(c.Keys))
		f.Gone, f.Args = string(l.word()), l.someWords()
		if len(f.Args) == 0 {
			f.Args = nil
		}
	}
	return f, waits
}

// Words implements coordinator.Command.
func (k *waker) Words() [][]byte {
	c := &k.call
	l := c.request(new(letter), forWoken, c.Database)
	l.put(k.Key, int(k.Kind))
	l.putWord([]byte(k.Gone))
	c.srv.putCommand(l, c.row, c.Args)
	return l.sealed()
}

// Ran implements coordinator.Command.
func (k *waker) Ran(result [][]byte) error {
	l := openLetter(result)
	f, waits := k.call.takeResult(&l)
	k.Idle, k.late = waits, false
	k.unsure = waits && f.Timeout == 0 // a leader of an older version forgets this node after 2 s
	k.add(k.call.missed)
	k.call.missed = nil
	return l.end()
}

var ping = [][]byte{[]byte("PING")}

// Words implements coordinator.Command. Commands without keys run here, so others take their places.
func (x *exec) Words() [][]byte {
	c := &x.call
	l := c.request(new(letter), forExec, 0)
	l.put(bit(x.begun), len(x.queue), len(x.checks))
	for _, k := range slices.SortedFunc(maps.Keys(x.watched), watchedKey.compare)[:len(x.checks)] {
		l.put(int(k.database))
		l.putNumber(x.watched[k])
		l.putWord([]byte(k.name))
	}
	l.put(len(x.part))
	for _, q := range x.part {
		l.put(int(q.database))
		if !q.row.keyed() {
			q.args = ping
		}
		c.srv.putCommand(l, q.row, q.args)
	}
	return l.sealed()
}

// Ran implements coordinator.Command.
func (x *exec) Ran(words [][]byte) error {
	l, w := openLetter(words), x.call.W
	x.call.dropEvents()
	x.call.missed = l.places()
	w.Truncate(x.from)
	w.Raw(l.word())
	size := w.Len() - x.from
	x.aborted = l.flag()
	x.body = x.from + l.upTo(size)
	x.results = x.results[:0]
	x.panicked = nil
	if text := l.word(); len(text) > 0 {
		x.panicked = endedScript(text)
	}
	for range l.upTo(len(x.part)) {
		x.results = append(x.results, result{
			end: x.from + l.upTo(size), failed: l.flag(), hits: int32(l.number()), misses: int32(l.number()),
		})
	}
	return l.end()
}

// atLeader returns the handler of a command on all keys of a database. In a cluster, only the leader of its slot knows
// those of a database other than 0.
func atLeader(run handler) handler {
	return func(c *call) {
		if c.srv.coordinator == nil || c.Database == 0 || c.served != nil || c.InScript {
			run(c)
			return
		}
		srv, database, r := c.srv, c.Database, c.row
		l := c.request(new(letter), forDatabase, database)
		_, args := copyWords(nil, nil, c.Args)
		srv.putCommand(l, c.row, args)
		c.runJob(false, func(w *resp.Writer, _ bool) error { return srv.askLeader(w, r, database, l.sealed()) })
	}
}

// question is a command on all keys of a database, on its way to the leader.
type question struct {
	words  [][]byte
	result [][]byte // nil: this node is the leader
	ended  chan struct{}
}

func (q *question) Words() [][]byte     { return q.words }
func (q *question) Decide(*replica.Txn) {}
func (q *question) Done(*replica.Txn)   { close(q.ended) }
func (q *question) Ran(result [][]byte) error {
	_, q.result = copyWords(nil, [][]byte{}, result)
	return nil
}

// claimDatabase starts the transaction that takes a command on all keys of a database to its leader. It changes nothing
// itself, but has the mode of the command: a read is sent again if its answer is lost, and a write must not be.
func (s *Server) claimDatabase(t *replica.Txn, r *row, database uint8, step replica.Step) {
	t.Reset(s.store, r.mode(nil), s.store.Now(time.Now()), step)
	t.Key(replica.KeyIn(database, nil))
}

// askLeader has the leader of a database run a request with a command of row r, and writes the reply.
func (s *Server) askLeader(w *resp.Writer, r *row, database uint8, request [][]byte) error {
	q, t := &question{words: request, ended: make(chan struct{})}, new(replica.Txn)
	s.claimDatabase(t, r, database, q)
	s.coordinator.Start(&coordinator.Call{Txn: t, Step: q, Command: q, Anywhere: true})
	<-q.ended
	if t.Err() != nil {
		return t.Err()
	}
	if q.result == nil {
		x, err := s.newServed(request)
		if err != nil {
			return err
		}
		q.result = x.runOnDatabase()
	}
	w.Raw(bytes.Join(q.result, nil))
	return nil
}
