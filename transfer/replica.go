package transfer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/system"
)

// link is a connection to Redis as its replica. It owns two goroutines: one fills the spool, and one acknowledges.
type link struct {
	conn net.Conn
	in   *bufio.Reader // reads the spool
	file *os.File

	id      string // of the replication
	offset  int64  // in its stream, after the file
	resumed bool   // there is no file

	stop    chan struct{}
	running sync.WaitGroup
}

// dialReplica asks for all that follows an offset of a replication. With the id "?" it asks for everything. The link
// acknowledges the offset in applied.
func dialReplica(ctx context.Context, o *redis.Options, id string, offset int64, applied *atomic.Int64) (_ *link, err error) {
	l := &link{stop: make(chan struct{})}
	l.file, err = system.TempFile(os.TempDir())
	if err != nil {
		return nil, err
	}
	dialing := *o
	dialing.DialTimeout = 10 * time.Second
	l.conn, err = redis.NewDialer(&dialing)(ctx, o.Network, o.Addr)
	if err != nil {
		return nil, errors.Join(err, l.file.Close())
	}
	s := newSpool(l.file)
	l.in = bufio.NewReaderSize(s, readBytes)
	l.running.Go(func() { s.fill(patient{l.conn}) })
	defer context.AfterFunc(ctx, func() { l.conn.Close() })()
	if err := l.greet(o, id, offset); err != nil {
		l.close()
		return nil, err
	}
	l.running.Go(func() { l.acknowledge(applied) })
	return l, nil
}

// patient is a connection whose other side must not be silent for long.
type patient struct{ conn net.Conn }

func (p patient) Read(b []byte) (int, error) {
	p.conn.SetReadDeadline(time.Now().Add(patience))
	return p.conn.Read(b)
}

func (l *link) close() {
	close(l.stop)
	l.conn.Close()
	l.running.Wait()
	l.file.Close()
}

func (l *link) send(words ...string) error {
	b := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, w := range words {
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(w), w)
	}
	_, err := l.conn.Write(b)
	return err
}

// line returns the next line that is not empty. Redis sends empty ones while it prepares a file.
func (l *link) line() (string, error) {
	for {
		b, err := l.in.ReadSlice('\n')
		if line := strings.TrimSpace(string(b)); err != nil || line != "" {
			return line, err
		}
	}
}

// refusal is an error that Redis has replied.
type refusal string

func (r refusal) Error() string { return string(r) }
func (refusal) RedisError()     {}

func (l *link) ask(words ...string) (string, error) {
	if err := l.send(words...); err != nil {
		return "", err
	}
	reply, err := l.line()
	if err == nil && reply[0] != '+' {
		err = refusal(fmt.Sprintf("it answers %s with %.200q", words[0], reply))
	}
	return reply, err
}

func (l *link) greet(o *redis.Options, id string, offset int64) (err error) {
	if o.Username != "" {
		_, err = l.ask("AUTH", o.Username, o.Password)
	} else if o.Password != "" {
		_, err = l.ask("AUTH", o.Password)
	}
	if err != nil {
		return err
	}
	_, _ = l.ask("REPLCONF", "capa", "eof", "capa", "psync2") // old versions do without
	reply, err := l.ask("PSYNC", id, strconv.FormatInt(offset+1, 10))
	switch f := strings.Fields(reply); {
	case err != nil:
	case f[0] == "+FULLRESYNC" && len(f) == 3:
		l.id = f[1]
		l.offset, err = strconv.ParseInt(f[2], 10, 64)
	case f[0] == "+CONTINUE":
		l.id, l.offset, l.resumed = id, offset, true
		if len(f) > 1 {
			l.id = f[1]
		}
	default:
		err = refusal(fmt.Sprintf("it answers PSYNC with %.200q", reply))
	}
	return err
}

const acknowledgeEvery = 100 * time.Millisecond

func (l *link) acknowledge(applied *atomic.Int64) {
	tick := time.NewTicker(acknowledgeEvery)
	defer tick.Stop()
	for l.send("REPLCONF", "ACK", strconv.FormatInt(applied.Load(), 10)) == nil {
		select {
		case <-l.stop:
			return
		case <-tick.C:
		}
	}
}

// snapshot visits the keys of the file that begins the stream, and returns what that says of itself.
func (l *link) snapshot(ctx context.Context, visit func(*rdb.Key) error) (info map[string]string, err error) {
	defer context.AfterFunc(ctx, func() { l.conn.Close() })()
	head, err := l.line()
	if err != nil {
		return nil, err
	}
	if head[0] != '$' {
		return nil, fmt.Errorf("it sends %.200q in the place of its keys", head)
	}
	info, err = readKeys(l.in, visit)
	if err != nil {
		return nil, err
	}
	if mark, marked := strings.CutPrefix(head, "$EOF:"); marked {
		end := make([]byte, len(mark))
		if _, err := io.ReadFull(l.in, end); err != nil || string(end) != mark {
			return nil, errors.New("its keys do not end as it has announced")
		}
	}
	return info, nil
}

// Redis returns the keys that a running Redis has.
func Redis(ctx context.Context, o *redis.Options) Source {
	return func(visit func(*rdb.Key) error) error {
		l, err := dialReplica(ctx, o, "?", -2, new(atomic.Int64))
		if err == nil {
			defer l.close()
			_, err = l.snapshot(ctx, visit)
		} else if isNode(err) {
			err = nodeKeys(ctx, o, visit)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", o.Addr, err)
		}
		return nil
	}
}
