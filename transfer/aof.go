package transfer

import (
	"bufio"
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rldb/rldb/rdb"
)

// An append-only log is played on a standalone scratch node, because its commands may use keys of any slots. Its
// expiries are postponed there.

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

// CheckWholeLog reports a finding if path is only one of the files that make up an append-only log.
func CheckWholeLog(path string, r *Report) {
	path = filepath.Clean(path)
	files, err := LogFiles(filepath.Dir(path))
	if err != nil || !slices.Contains(files, path) {
		return
	}
	for _, other := range files {
		stat, err := os.Stat(other)
		if other != path && (err != nil || stat.Size() > 0) {
			r.Finding(fmt.Sprintf("%s belongs to the same log, and was not read: name the directory %s instead", other, filepath.Dir(path)))
		}
	}
}

// parseManifest returns the base and the increments. A line is "file NAME seq N type T", and the name may be quoted.
func parseManifest(text string) (names []string, err error) {
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		rest, ok := strings.CutPrefix(line, "file ")
		name, _, _ := strings.Cut(rest, " seq ")
		_, kind, _ := strings.Cut(rest[len(name):], " type ")
		if unquoted, err := strconv.Unquote(name); err == nil {
			name = unquoted
		}
		kind, _, _ = strings.Cut(kind, " ")
		switch {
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
	p := &player{loader: loader{ctx: ctx, to: scratch, report: r}, timedScripts: map[string]bool{}}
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
	selected int64 // the database at the end of what was read
	batch    []command
	complete int // commands of the batch that are not in an open transaction
	size     int
	played   int64

	timedScripts map[string]bool // by their SHA-1: see checkScript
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
	p.database, p.selected = 0, 0
	var c command
	for open := false; err == nil; {
		c = command{}
		if b, _ := in.Peek(1); string(b) == "#" { // a note, such as a time
			_, err = in.ReadSlice('\n')
			continue
		}
		c, err = readCommand(in)
		if err == nil {
			open = c.name == "MULTI" || open && c.name != "EXEC"
			err = p.note(c, open)
		}
	}
	switch cut := err == io.ErrUnexpectedEOF || err == io.EOF && len(p.batch) > p.complete; {
	case cut && last:
		p.reportCut(path, &c)
	case cut:
		return errors.New("it ends in the middle of a command or a transaction")
	case err != io.EOF:
		return fmt.Errorf("after %d commands: %w", p.played+int64(len(p.batch)), err)
	}
	p.batch = p.batch[:p.complete]
	return p.send()
}

// commandStart matches the start of a command after another one.
var commandStart = regexp.MustCompile(`\r\n\*\d+\r\n\$\d+\r\n`)

// reportCut reports the end of a log that is cut off in the command c, or in a transaction. A crash leaves such an end,
// which Redis drops, too. But a damaged length looks the same, and hides all later commands.
func (p *player) reportCut(path string, c *command) {
	if len(c.words) == 0 || !commandStart.Match(c.words[len(c.words)-1]) {
		p.report.say("%s ends in the middle of a command or a transaction, which is left out", path)
		return
	}
	c.name = strings.ToUpper(string(c.words[0]))
	p.report.fault(int(p.selected), c.firstKey(), fmt.Sprintf("%.30s was left out with the rest of %s: "+
		"one of its lengths reaches beyond the end of the file, and further commands seem to follow", c.name, filepath.Base(path)))
}

func (p *player) base(in *bufio.Reader) error {
	_, err := readKeys(in, func(k *rdb.Key) error {
		if k.ExpireAt != 0 {
			k.ExpireAt = postpone(k.ExpireAt, 1)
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
	switch c.name {
	case "SELECT":
		n, err := strconv.ParseUint(string(c.word(1)), 10, 31)
		if err != nil {
			return fmt.Errorf("%w: SELECT %.40q names no database", errCommand, c.word(1))
		}
		p.selected = int64(n)
	case "RESTORE-ASKING": // a slot has moved to this node of a Redis Cluster
		c.name, c.words[0] = "RESTORE", []byte("RESTORE")
	case "EVAL", "EVALSHA", "SCRIPT":
		p.checkScript(&c)
	}
	c.postponeExpiry()
	if c.name != "MULTI" && c.name != "EXEC" {
		p.batch, p.size = append(p.batch, c), p.size+c.size
	}
	if open {
		return nil
	}
	p.complete = len(p.batch)
	if p.complete < batchKeys && p.size < batchBytes {
		return nil
	}
	return p.send()
}

// unixExpiry matches the words with which a script lets a key expire at a Unix time.
var unixExpiry = regexp.MustCompile(`(?i)\b(p?expireat|[ep]xat|absttl)\b`)

// checkScript reports the call of a script that may set an expiry at a Unix time. That cannot be postponed, so the key may
// be gone before a later command renews it. Redis before version 5 logs scripts instead of their writes.
func (p *player) checkScript(c *command) {
	text := c.word(1)
	if c.name == "SCRIPT" {
		text = c.word(2)
	}
	timed := unixExpiry.Match(text)
	if timed {
		p.timedScripts[fmt.Sprintf("%x", sha1.Sum(text))] = true
	}
	if c.name == "EVAL" && timed || c.name == "EVALSHA" && p.timedScripts[strings.ToLower(string(text))] {
		p.report.fault(int(p.selected), c.firstKey(), c.name+" may have lost keys, because its script sets an expiry at a Unix time: "+
			"import an RDB file instead")
	}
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
			p.report.fault(int(p.database), c.firstKey(), fmt.Sprintf("%s was left out: rldb has the databases 0 to %d", c.name, databases-1))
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
			p.report.fault(ops[i].database, c.firstKey(), c.name+" was left out: "+err.Error())
		}
	}
	p.played += int64(len(p.batch))
	if p.report.due() {
		p.report.say("played %d commands", p.played)
	}
	p.batch, p.complete, p.size = nil, 0, 0
	return nil
}
