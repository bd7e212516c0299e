package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/ring"
)

// mirror repeats the writes of Redis at rldb. Wherever that might give another result, it copies the keys again instead:
// after an error, and if a key may have expired at rldb before Redis has renewed it.
//
// Such a copy is ahead of the stream. So the commands on its key are left out, up to the offset at which it was made.
type mirror struct {
	loader
	source *Server
	specs  keySpecs
	shard  *shard // nil: Redis is no node of a cluster
	merges bool

	needsInfo bool            // see positionCommand
	unknown   map[string]bool // commands that rldb does not have, and that were reported

	database int
	offset   int64 // of the end of the last command

	seed     maphash.Seed
	expiries map[uint64]int64 // by the hash of a place. Too early a time does no harm. See also expires
	ahead    map[place]int64  // the offsets of copies
	stale    map[place]bool   // to be copied again
	claimed  map[place]bool   // streams whose groups have read: see copyReadCounts
	repeats  []repeat         // not sent yet
	planned  int64            // when the first of them was

	writes, recopied int64
}

// place is a key of a database.
type place struct {
	database int
	name     string
}

// repeat is a command on some keys.
type repeat struct {
	op
	keys []place
}

// expiryMargin is how much a command's way and the clocks may differ, in ms.
const expiryMargin = 5000

func newMirror(ctx context.Context, source *Server, l loader, merges bool) (*mirror, error) {
	specs, err := readKeySpecs(ctx, source)
	if err != nil {
		return nil, err
	}
	shard, err := readShard(ctx, source)
	return &mirror{
		loader: l, source: source, specs: specs, shard: shard, merges: merges, seed: maphash.MakeSeed(), unknown: map[string]bool{},
		expiries: map[uint64]int64{}, ahead: map[place]int64{}, stale: map[place]bool{}, claimed: map[place]bool{},
	}, err
}

// expires notes the expiry of a key, or 0. If the mirror merges, it notes all keys, because rldb may have other values
// under the names that it does not know.
func (m *mirror) expires(p place, at int64) {
	if h := maphash.Comparable(m.seed, p); at == deleted || at == 0 && !m.merges {
		delete(m.expiries, h)
	} else {
		m.expiries[h] = at
	}
}

// deleted is the expiry of a key that does not exist.
const deleted = -1

// mayDiffer reports whether a key may have expired at rldb, or may be one of rldb's own.
func (m *mirror) mayDiffer(p place) bool {
	at, has := m.expiries[maphash.Comparable(m.seed, p)]
	return at > 0 && at <= now()+expiryMargin || !has && m.merges
}

// apply applies the next commands of the stream.
func (m *mirror) apply(batch []command) error {
	for i := range batch {
		m.offset += int64(batch[i].size)
		if err := m.take(&batch[i]); err != nil {
			return err
		}
	}
	maps.DeleteFunc(m.ahead, func(_ place, offset int64) bool { return offset <= m.offset })
	m.repeat()
	if len(m.stale) < mostStale {
		return nil
	}
	return m.copyStale()
}

// mostStale is the number of keys from which they are copied although further commands are waiting. Otherwise a busy key
// would be copied again and again, and the mirror might never catch up.
const mostStale = 100_000

func (m *mirror) take(c *command) error {
	switch c.name {
	case "PING", "REPLCONF", "MULTI", "EXEC", "PUBLISH", "SPUBLISH":
		return nil
	case "SELECT":
		m.database = int(c.number(1))
		return nil
	}
	m.writes++
	switch c.name {
	case "SWAPDB":
		return errors.New("a client has sent Redis SWAPDB, which cannot be followed: empty rldb, and import again")
	case "FLUSHALL", "FLUSHDB", "FUNCTION", "SCRIPT":
		return m.everywhere(c)
	case "RESTORE-ASKING":
		if m.shard != nil { // otherwise a node of a cluster has sent the key to this Redis
			return errSlotMoves(ring.Slot(c.word(1)))
		}
	}
	for _, part := range split(c) {
		keys, err := m.specs.keysOf(m.ctx, m.source, &part, m.database)
		if err != nil {
			return err
		}
		m.plan(&part, keys)
		if c.name == "XCLAIM" && len(keys) == 1 {
			m.claimed[keys[0]] = true
		}
	}
	return nil
}

// split returns a command for each key if that has the same effect. They may be in different slots.
func split(c *command) (parts []command) {
	name, step := c.name, map[string]int{"DEL": 1, "UNLINK": 1, "MSET": 2, "MSETNX": 2}[c.name]
	if step == 0 {
		return []command{*c}
	}
	if step == 2 {
		name = "SET"
	}
	for words := range slices.Chunk(c.words[1:], step) {
		parts = append(parts, command{name: name, words: append([][]byte{[]byte(name)}, words...)})
	}
	return parts
}

// plan decides whether a command is repeated or left out, or has its keys copied again.
func (m *mirror) plan(c *command, keys []place) {
	isAhead := func(p place) bool { return m.ahead[p] >= m.offset }
	if len(keys) > 0 && !slices.ContainsFunc(keys, func(p place) bool { return !isAhead(p) }) {
		return
	}
	replaces := c.replaces()
	unsure := func(p place) bool {
		return p.database >= databases || isAhead(p) || m.stale[p] || !replaces && m.mayDiffer(p)
	}
	if c.inexact() && len(keys) == 0 {
		m.report.fault(m.database, nil, c.name+" was left out, because it names no keys")
	}
	if c.inexact() || slices.ContainsFunc(keys, unsure) || m.to.takesApart(keys) {
		m.distrust(keys)
		return
	}
	switch at := c.expiry().at; {
	case len(keys) == 0:
	case c.name == "DEL", c.name == "UNLINK":
		m.expires(keys[0], deleted)
	case at > 0:
		m.expires(keys[0], max(c.number(at), 1))
	case replaces, c.name == "PERSIST":
		m.expires(keys[0], 0)
	}
	if len(m.repeats) == 0 {
		m.planned = now()
	}
	r := repeat{op{database: m.database, args: c.args()}, keys}
	if len(keys) > 0 {
		r.key = []byte(keys[0].name)
	}
	m.repeats = append(m.repeats, r)
}

// replaces reports whether the result of a command does not depend on the old value and expiry of its key.
func (c *command) replaces() bool {
	return c.name == "DEL" || c.name == "UNLINK" || c.name == "SET" && c.find(3, "NX", "XX", "KEEPTTL", "IFEQ", "IFNE", "IFDEQ", "IFDNE") == 0
}

// inexact reports whether the expiries after a command are unknown, or the command may use keys that it does not name.
// The mirror notes only an expiry of one key that is set for certain, in Unix ms.
func (c *command) inexact() bool {
	switch c.name {
	case "GETEX", "RESTORE", "RESTORE-ASKING", "RENAME", "RENAMENX", "COPY", "MOVE", "EVAL", "EVALSHA", "SORT":
		return true
	}
	e := c.expiry()
	noted := e.absolute && e.unit == 1 && (c.name == "SET" || c.name == "PEXPIREAT")
	return e.at > 0 && !noted
}

func (m *mirror) distrust(keys []place) {
	for _, p := range keys {
		m.stale[p] = true
	}
}

// repeat sends the planned commands.
func (m *mirror) repeat() {
	ops := make([]*op, len(m.repeats))
	for i := range ops {
		ops[i] = &m.repeats[i].op
	}
	m.to.send(m.ctx, ops, true)
	failed, passed := map[place]bool{}, false
	late := now()-m.planned > expiryMargin/2 // keys may have expired meanwhile
	for _, r := range m.repeats {
		if r.err != nil && len(r.keys) == 0 {
			m.report.fault(r.database, nil, fmt.Sprintf("%s was left out: %v", r.args[0], r.err))
		}
		if hasCode(r.err, "ERR unknown command") && len(r.keys) > 0 {
			m.noteUnknown(fmt.Sprintf("%s", r.args[0]), r.keys[0])
		}
		if r.err != nil || late || slices.ContainsFunc(r.keys, func(p place) bool { return failed[p] }) {
			for _, p := range r.keys {
				failed[p], m.stale[p] = true, true
			}
		}
		passed = passed || passing(r.err)
	}
	m.repeats = nil
	if passed {
		m.to.refresh(m.ctx)
	}
}

// noteUnknown names a command that rldb does not have, once. The copy of its key is a finding if it is not whole.
func (m *mirror) noteUnknown(name string, p place) {
	name = strings.ToUpper(name)
	if !m.unknown[name] {
		m.unknown[name] = true
		m.report.say("database %d, key %.300q: rldb has no command %.100q, so its keys are copied from Redis instead", p.database, p.name, name)
	}
}

// copyStale copies the stale keys.
func (m *mirror) copyStale() error {
	for some := range slices.Chunk(slices.Collect(maps.Keys(m.stale)), copiesAtOnce) {
		if err := m.copyAgain(some); err != nil {
			return err
		}
	}
	clear(m.stale)
	return m.flush()
}

// everywhere sends a command to all nodes.
func (m *mirror) everywhere(c *command) error {
	flushes := c.name == "FLUSHALL" || c.name == "FLUSHDB"
	if flushes && m.merges {
		return fmt.Errorf("a client has sent Redis %s, which would also delete the keys that rldb had before", c.name)
	}
	m.repeat()
	if c.name == "FLUSHDB" && m.database >= databases {
		return nil
	}
	database := 0
	if c.name == "FLUSHDB" {
		database = m.database
	}
	if flushes { // the copies are deleted, so no command must be left out
		maps.DeleteFunc(m.ahead, func(p place, _ int64) bool { return c.name == "FLUSHALL" || p.database == database })
	}
	var err error
	if c.name == "FUNCTION" && m.to.sharesCode { // a second member would find the library loaded, or deleted
		o := &op{args: c.args()}
		err = m.to.do(m.ctx, []*op{o})
		err = cmp.Or(err, o.err)
	} else {
		_, err = m.to.everywhere(m.ctx, database, c.args()...)
	}
	if err != nil && !general(err) && !flushes {
		m.report.fault(m.database, nil, c.name+" was left out: "+err.Error())
		return nil
	}
	return err
}

// copiesAtOnce is the number of keys that are read from Redis together.
const copiesAtOnce = 256

// copyAgain reads some keys from Redis, each with the offset at which it has that value, and stores them.
func (m *mirror) copyAgain(places []place) error {
	var copies []keyCopy
	err := m.source.retry(m.ctx, func() (err error) {
		copies, err = m.readCopies(places)
		if hasCode(err, "MOVED", "ASK", "TRYAGAIN") {
			return cmp.Or(m.checkSlots(), err)
		}
		return err
	})
	for i := 0; i < len(copies) && err == nil; i++ {
		err = m.store(places[i], copies[i])
	}
	if err != nil {
		return fmt.Errorf("cannot copy keys of Redis again: %w", err)
	}
	return nil
}

// keyCopy is a key of Redis at a position of the stream.
type keyCopy struct {
	position
	replies any // to DUMP, to PEXPIRETIME or PTTL, and to TIME
}

// readCopies reads each key in a transaction of its own.
func (m *mirror) readCopies(places []place) ([]keyCopy, error) {
	var ops, execs []*op
	for _, p := range places {
		expiry := []any{"PEXPIRETIME", p.name}
		if !m.specs.has("PEXPIRETIME") {
			expiry[0] = "PTTL"
		}
		for _, args := range [][]any{{"MULTI"}, {"DUMP", p.name}, expiry, {"TIME"}, m.positionCommand(), {"EXEC"}} {
			ops = append(ops, &op{database: p.database, args: args})
		}
		execs = append(execs, ops[len(ops)-1])
	}
	m.source.send(m.ctx, ops, true)
	if i := slices.IndexFunc(ops, func(o *op) bool { return o.err != nil }); i >= 0 {
		return nil, ops[i].err
	}
	copies := make([]keyCopy, len(execs))
	for i, o := range execs {
		if err, failed := item(o.reply, 0).(error); failed { // it must not pass for a missing key
			return nil, fmt.Errorf("DUMP of key %.100q: %w", places[i].name, err)
		}
		at, err := parsePosition(item(o.reply, 3))
		if err != nil {
			return nil, err
		}
		if at.offset < 0 {
			m.needsInfo = true
			return m.readCopies(places)
		}
		copies[i] = keyCopy{at, o.reply}
	}
	return copies, nil
}

// store stores the copy of a key.
func (m *mirror) store(p place, c keyCopy) (err error) {
	k := &rdb.Key{Database: p.database, Name: []byte(p.name)}
	if at := as[int64](item(c.replies, 1)); at >= 0 && m.specs.has("PEXPIRETIME") {
		k.ExpireAt = at
	} else if at >= 0 {
		k.ExpireAt = at + milliOf(item(c.replies, 2))
	}
	m.ahead[p] = c.offset
	m.recopied++
	if payload, exists := item(c.replies, 0).(string); exists {
		k.Value, err = rdb.Restore([]byte(payload), now())
		if err != nil {
			k.Value = rdb.Value{Type: rdb.Module, Lost: err.Error()}
		}
	}
	switch {
	case !k.Empty():
		m.expires(p, k.ExpireAt)
	case c.replica: // it hides a key that has expired, although a renewal by its primary may be on the way
		m.expires(p, 1)
	default:
		m.expires(p, deleted)
	}
	return m.add(k)
}
