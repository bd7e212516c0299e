package command

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// SYNC sends an RDB file, and closes the connection. Each key is as it was at some moment during the transfer. In a
// cluster the file has the keys whose primary is this node, or with forward all those of the whole cluster.

// syncWishes is what a client has said with REPLCONF.
type syncWishes struct {
	replica   bool // it wants to follow all later writes
	marked    bool // it can find the end of the file by a mark
	functions bool // it wants no keys
}

const (
	maxSyncs = 4
	syncKeys = 64 // that are read at the same time
)

func cmdReplConf(c *call) {
	if len(c.Args)%2 == 0 {
		c.Fail(datatype.ErrSyntax)
	}
	for i, to := 1, &c.cl.wishes; i < len(c.Args) && !c.Failed; i += 2 {
		switch {
		case c.Is(i, "ACK"), c.Is(i, "GETACK"):
			return // these have no reply
		case c.Is(i, "LISTENING-PORT"):
			to.replica = true
		case c.Is(i, "CAPA"):
			to.marked = to.marked || c.Is(i+1, "EOF")
		case c.Is(i, "RDB-ONLY"):
			to.replica = to.replica && c.IntIn(i+1, 0, 1, "ERR value is out of range, value must between 0 and 1") == 0
		case c.Is(i, "RDB-FILTER-ONLY"):
			to.functions = true
		case !c.Is(i, "IP-ADDRESS") && !c.Is(i, "VERSION"):
			c.Fail("ERR Unrecognized REPLCONF option: " + datatype.Excerpt(c.Args[i], 128))
		}
	}
	c.OK()
}

// transfer is a SYNC under way. It owns a goroutine.
type transfer struct {
	srv *Server
	syncWishes
	out        *resp.Feed
	everywhere bool                     // the keys are those of the whole cluster
	databases  [replica.Databases]uint8 // by the numbers of clients, as are the next two fields
	slots      [replica.Databases]*replica.SlotSet
	requests   [replica.Databases]*message // the beginning of those for keys; nil: the database is left out
}

func cmdSync(c *call) {
	srv := c.srv
	if c.cl.wishes.replica {
		c.Fail(errNoReplication)
		return
	}
	if srv.syncs.Add(1) > maxSyncs {
		srv.syncs.Add(-1)
		c.Fail(fmt.Sprintf("ERR %d clients are getting an RDB file already", maxSyncs))
		return
	}
	srv.stats.addSyncs(1)
	t := &transfer{srv: srv, syncWishes: c.cl.wishes, out: c.s.Feed(), everywhere: c.coversCluster()}
	for number := uint8(0); number < replica.Databases && !t.functions; number++ {
		d := srv.heldAs(number)
		t.databases[number], t.slots[number] = d, replica.Database(d)
		if c.view != nil && replica.ByName(d) {
			t.slots[number] = c.view.mine.In(d)
		}
		if c.view == nil || replica.ByName(d) || t.everywhere || c.view.advertised(replica.KeyIn(d, nil).Slot) {
			t.requests[number] = c.request(new(message), forOne, d)
			t.requests[number].numbers[1] = 2 // the protocol of the replies
		}
	}
	client := c.s.Remote()
	srv.background.spawn(func() {
		defer srv.syncs.Add(-1)
		defer t.out.Close()
		if err := srv.guarded("sync", t.send); err != nil {
			srv.log.Warn("a client has not got its RDB file", "addr", client, "err", err)
		}
	})
}

func (t *transfer) send() error {
	if t.marked {
		mark := make([]byte, 20)
		rand.Read(mark)
		mark = hex.AppendEncode(nil, mark)
		fmt.Fprintf(t.out, "$EOF:%s\r\n", mark) // later writes fail, too
		if err := t.write(t.out); err != nil {
			return err
		}
		_, err := t.out.Write(mark)
		return err
	}
	f, err := t.srv.opt.TempFile() // the length must come first
	if err != nil {
		return err
	}
	defer f.Close()
	if err := t.write(&keepAlive{f, t.out, time.Now()}); err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err == nil {
		_, err = fmt.Fprintf(t.out, "$%d\r\n", size)
	}
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err == nil {
		_, err = io.Copy(t.out, f)
	}
	return err
}

// keepAlive writes to a file, and sends the client an empty line once a second meanwhile.
type keepAlive struct {
	file, client io.Writer
	last         time.Time
}

func (k *keepAlive) Write(b []byte) (int, error) {
	if time.Since(k.last) > time.Second {
		k.last = time.Now()
		if _, err := io.WriteString(k.client, "\n"); err != nil {
			return 0, err
		}
	}
	return k.file.Write(b)
}

func (t *transfer) write(to io.Writer) error {
	srv := t.srv
	w := rdb.NewWriter(to, "redis-ver", srv.Settings().RedisVersion, "ctime", strconv.FormatInt(time.Now().Unix(), 10))
	if err := w.Libraries(srv.admin.scripts.libraries.dump()); err != nil {
		return err
	}
	for d := range uint8(replica.Databases) {
		for from, more := replica.Cursor(0), t.requests[d] != nil; more; more = from != 0 {
			names, next, err := t.list(d, from)
			if err != nil {
				return err
			}
			for some := range slices.Chunk(names, syncKeys) {
				if err := t.writeKeys(w, d, some); err != nil {
					return err
				}
			}
			from = next
		}
	}
	return w.Close()
}

// list returns some names from a cursor on, each once, and the next cursor.
func (t *transfer) list(database uint8, from replica.Cursor) (names []string, next replica.Cursor, err error) {
	srv := t.srv
	if !t.everywhere {
		names, next, err = listKeys(srv.store, t.slots[database], from, syncKeys, srv.store.Now(time.Now()))
		return slices.Compact(slices.Sorted(slices.Values(names))), next, err // siblings are listed twice
	}
	next, err = srv.scanCluster(keyFilter{database: t.databases[database], kind: anyKind}, from, 16*syncKeys, func(page [][]byte) bool {
		for _, name := range page {
			names = append(names, string(name))
		}
		return true
	})
	return names, next, err
}

func (t *transfer) writeKeys(w *rdb.Writer, database uint8, names []string) error {
	replies, errs := make([][]byte, len(names)), make([]error, len(names))
	var all sync.WaitGroup
	all.Add(len(names))
	for i, name := range names {
		msg := &message{numbers: slices.Clone(t.requests[database].numbers), words: slices.Clone(t.requests[database].words)}
		t.srv.putCommand(msg, t.srv.table.all["rldb.dump"], [][]byte{[]byte("RLDB.DUMP"), []byte(name)})
		t.srv.runInternal(msg.encode(), func(result [][]byte, _ engine.Position, err error) {
			msg := decodeMessage(result)
			msg.places()
			replies[i], errs[i] = bytes.Clone(msg.word()), err
			all.Done()
		})
	}
	all.Wait()
	for i, name := range names {
		err := errs[i]
		switch lines := bytes.SplitN(replies[i], []byte("\r\n"), 5); {
		case err != nil, string(lines[0]) == "*-1":
		case len(lines) < 5:
			err = errors.New(string(lines[0]))
		default:
			at, _ := datatype.ParseInt(lines[2][1:])
			err = w.Key(int(database), []byte(name), at, lines[4][:len(lines[4])-2])
		}
		if err != nil {
			return fmt.Errorf("key %.100q of database %d: %w", name, database, err)
		}
	}
	return nil
}
