package command

import (
	"math"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/replication/replica"
)

// numbering says which stored database clients mean by a number. Inside the node and between nodes a database is always
// the stored one, so only arguments and replies are translated. A forwarded command takes the numbering of its client
// along, and so means the same keys at the leader.
//
// The lowest four bits are the setting default-database. Bit 4+d says that database d has been spread, so that
// its spread form is meant. With the zero value, the numbers are the same.
type numbering uint32

// defaultDatabase returns the stored database that is exchanged with 0.
func (n numbering) defaultDatabase() uint8 { return uint8(n % replica.Databases) }

// stored returns the database that clients mean by a number.
func (n numbering) stored(number uint8) uint8 {
	d := replica.Exchange(number, n.defaultDatabase())
	if n.spread()>>d&1 != 0 {
		return replica.Spread(d)
	}
	return d
}

// spread returns the databases that have been spread, a bit for each. Database 0 is never among them.
func (n numbering) spread() uint16 { return uint16(n>>4) &^ 1 }

// withSpread returns the numbering after further databases have been spread.
func (n numbering) withSpread(databases uint16) numbering { return n | numbering(databases)<<4 }

// shown returns the number that clients have for a stored database.
func (n numbering) shown(database uint8) uint8 {
	return replica.Exchange(replica.Unspread(database), n.defaultDatabase())
}

// named returns the database that clients mean by an argument, if there is one.
func (n numbering) named(word []byte) (database uint8, ok bool) {
	number, ok := datatype.ParseInt(word)
	if !ok || number < 0 || number >= replica.Databases {
		return 0, false
	}
	return n.stored(uint8(number)), true
}

// numbering returns the one for the next commands of this node's clients.
func (s *Server) numbering() numbering { return numbering(s.numbers.Load()) }

// numbering returns the one for the client's present command.
func (cl *client) numbering() numbering { return numbering(cl.numbers.Load()) }

// renumber sets the numbering for the client's next command.
func (cl *client) renumber(n numbering) {
	if cl.numbering() != n { // a store is more expensive than a load
		cl.numbers.Store(uint32(n))
	}
}

// database returns the stored database that the connection uses.
func (cl *client) database() uint8 { return cl.numbering().stored(uint8(cl.selected.Load())) }

// use makes the connection use a stored database.
func (cl *client) use(database uint8) { cl.selected.Store(uint32(cl.numbering().shown(database))) }

// selection returns a client's database and numbering as one number of a request. With the zero numbering that is the
// database alone, which version 0.2.0 understands.
func selection(database uint8, n numbering) int { return int(n)<<8 | int(database) }

// selection reads the result of the function selection.
func (msg *message) selection() (database uint8, _ numbering) {
	both := msg.upTo(math.MaxInt32)
	return msg.asDatabase(both % 256), numbering(both >> 8)
}

// database reads a stored database.
func (msg *message) database() uint8 { return msg.asDatabase(msg.upTo(math.MaxUint8)) }

func (msg *message) asDatabase(n int) uint8 {
	if !replica.IsDatabase(uint8(n)) {
		msg.bad = true
		return 0
	}
	return uint8(n)
}
