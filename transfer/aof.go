package transfer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/rldb/rldb/rdb"
)

// An append-only log is played on a scratch node that stands alone, because its commands may use keys of any slots. Its
// expiries are moved into the far future there: a key must not expire before a later command renews it.
const postponed = 1 << 45 // ms: 1,100 years

func postpone(at int64) int64 { return min(max(at, 1), math.MaxInt64/2) + postponed }

// LogFiles returns the files of an append-only log in their order: one file, or those that the manifest in a directory
// lists. It returns none if path is an RDB file.
func LogFiles(path string) ([]string, error) {
	switch stat, err := os.Stat(path); {
	case err != nil:
		return nil, err
	case !stat.IsDir() && strings.HasSuffix(path, ".aof"):
		return []string{path}, nil
	case !stat.IsDir():
		return nil, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var manifests []string
	for _, e := range entries {
		if name := e.Name(); strings.HasSuffix(name, ".manifest") && !strings.HasPrefix(name, "temp-") {
			manifests = append(manifests, filepath.Join(path, name))
		}
	}
	if len(manifests) != 1 {
		return nil, fmt.Errorf("%s has %d manifests, not one: name Redis's appendonlydir, or its dump.rdb", path, len(manifests))
	}
	text, err := os.ReadFile(manifests[0])
	if err != nil {
		return nil, err
	}
	names, err := parseManifest(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", manifests[0], err)
	}
	for i := range names {
		names[i] = filepath.Join(path, names[i])
	}
	return names, nil
}

// parseManifest returns the base and the increments. A line is "file NAME seq N type T", and the name may be quoted.
func parseManifest(text string) (names []string, err error) {
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		rest, ok := strings.CutPrefix(line, "file ")
		name, _, _ := strings.Cut(rest, " seq ")
		_, kind, _ := strings.Cut(rest[len(name):], " type ")
		if unquoted, err := strconv.Unquote(name); err == nil {
			name = unquoted
		}
		switch kind, _, _ = strings.Cut(kind, " "); {
		case !ok || name != filepath.Base(name) || kind != "b" && kind != "i" && kind != "h":
			return nil, fmt.Errorf("line %d does not name a file of this directory: %.100q", i+1, line)
		case kind == "b":
			names = append([]string{name}, names...)
		case kind == "i":
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil, errors.New("it lists no file")
	}
	return names, nil
}

// Log plays the files of an append-only log on an empty node, and returns the keys that result.
func Log(ctx context.Context, files []string, scratch *Server, r *Report) (Source, error) {
	p := &player{loader: loader{ctx: ctx, to: scratch, report: r}}
	for i, path := range files {
		if err := p.play(path, i == len(files)-1); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return func(visit func(*rdb.Key) error) error {
		return scratch.keys(ctx)(func(k *rdb.Key) error {
			if k.ExpireAt > postponed {
				k.ExpireAt -= postponed
			}
			return visit(k)
		})
	}, nil
}

// player plays the commands of a log.
type player struct {
	loader
	database int64 // at the end of what was sent
	batch    []command
	complete int // commands of the batch that are not in an open transaction
	size     int
	played   int64
}

// play plays a file. Only the last one may end in the middle of a command, as after a crash.
func (p *player) play(path string, last bool) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReaderSize(f, readBytes)
	if b, _ := in.Peek(5); rdb.Begins(b) {
		if err := p.base(in); err != nil {
			return err
		}
	}
	p.database = 0
	for open := false; err == nil; {
		var c command
		if b, _ := in.Peek(1); string(b) == "#" { // a note, such as a time
			_, err = in.ReadSlice('\n')
		} else if c, err = readCommand(in); err == nil {
			open = c.name == "MULTI" || open && c.name != "EXEC"
			err = p.note(c, open)
		}
	}
	switch cut := err == io.ErrUnexpectedEOF || err == io.EOF && len(p.batch) > p.complete; {
	case cut && last:
		p.report.say("%s ends in the middle of a command or a transaction, which is left out", path)
	case cut:
		return errors.New("it ends in the middle of a command or a transaction")
	case err != io.EOF:
		return fmt.Errorf("after %d commands: %w", p.played+int64(len(p.batch)), err)
	}
	p.batch = p.batch[:p.complete]
	return p.send()
}

func (p *player) base(in *bufio.Reader) error {
	_, err := readKeys(in, func(k *rdb.Key) error {
		if k.ExpireAt != 0 {
			k.ExpireAt = postpone(k.ExpireAt)
		}
		return p.add(k)
	})
	if err != nil {
		return err
	}
	return p.flush()
}

// note adds a command to the batch. open says that a transaction has not ended with it.
func (p *player) note(c command, open bool) error {
	if at := c.expiryAt(); at > 0 {
		c.words[at] = strconv.AppendInt(nil, postpone(c.number(at)), 10)
	}
	if c.name != "MULTI" && c.name != "EXEC" {
		p.batch, p.size = append(p.batch, c), p.size+c.size
	}
	if open {
		return nil
	}
	if p.complete = len(p.batch); p.complete < batchKeys && p.size < batchBytes {
		return nil
	}
	return p.send()
}

// send sends the batch over one connection, which has the database of the log.
func (p *player) send() error {
	var ops []*op
	var sent []*command
	for i := range p.batch {
		c := &p.batch[i]
		if c.name == "SELECT" {
			p.database = c.number(1)
		} else if p.database >= databases {
			p.report.fault(int(p.database), c.word(1), fmt.Sprintf("not taken: rldb has the databases 0 to %d", databases-1))
			continue
		}
		if len(ops) == 0 || c.name == "SELECT" {
			ops, sent = append(ops, &op{args: []any{"SELECT", p.database % databases}}), append(sent, c)
		}
		if c.name != "SELECT" {
			ops, sent = append(ops, &op{database: int(p.database), args: c.args()}), append(sent, c)
		}
	}
	ops = append(ops, &op{args: []any{"SELECT", 0}})
	pipeline(p.ctx, p.to.client(p.to.options.Addr, 0), ops)
	for i, c := range sent {
		if err := ops[i].err; general(err) {
			return err
		} else if err != nil {
			p.report.fault(ops[i].database, c.word(1), c.name+" was left out: "+err.Error())
		}
	}
	if p.played += int64(len(p.batch)); p.report.due() {
		p.report.say("played %d commands", p.played)
	}
	p.batch, p.complete, p.size = nil, 0, 0
	return nil
}
