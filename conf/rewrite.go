package conf

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"github.com/rldb/rldb/textfile"
)

// Redis's text.
var errNoFile = errors.New("The server is running without a config file")

// Rewrite writes the changes of [Live.Set] to the config file, and keeps everything else in the file. The
// error's text is the reply of CONFIG REWRITE, without "-ERR ".
func (l *Live) Rewrite() error {
	l.rewriting.Lock()
	defer l.rewriting.Unlock()
	name := l.Config().File
	if name == "" {
		return errNoFile
	}
	l.mu.Lock()
	changed := maps.Clone(l.mu.changed)
	l.mu.Unlock()
	if len(changed) == 0 {
		return nil
	}

	data, err := l.edited(changed)
	if err == nil {
		err = l.files.Replace(name, data)
	}
	if err != nil {
		return fmt.Errorf("Rewriting config file: %w", err)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	for key, text := range changed {
		if l.mu.changed[key] == text { // it was not set again meanwhile
			delete(l.mu.changed, key)
		}
	}
	return nil
}

// edited returns the config file with the changed keys. A file that was deleted counts as empty.
func (l *Live) edited(changed map[string]string) ([]byte, error) {
	c := l.Config()
	data, err := l.files.Read(c.File)
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case err != nil && !missing:
		return nil, err
	case c.RedisConf:
		return editRedisConf(data, changed, c)
	case missing:
		data = []byte("{}\n")
	}
	return edit(data, changed)
}

// change replaces data[start:end] by text.
type change struct {
	start, end int
	text       []byte
}

// edit returns the JSON file data with the changed keys. It replaces only their values, and adds new
// keys at the end. A file in UTF-16 becomes UTF-8.
func edit(data []byte, changed map[string]string) ([]byte, error) {
	d, err := parseDocument(data)
	if err != nil {
		return nil, err
	}
	values := map[string][]byte{} // by key: JSON that has no place in the file yet
	for key, text := range changed {
		values[key], err = storable(find(key), text)
		if err != nil {
			return nil, err
		}
	}

	var changes []change
	lines := map[*row]int{}
	for _, e := range d.entries {
		r := find(e.key)
		if r == nil {
			continue // an unknown key stays as it is
		}
		if before := lines[r]; before != 0 {
			return nil, lineError{e.line, fmt.Errorf("%s is given twice, first on line %d", r.name, before)}
		}
		lines[r] = e.line
		if value, ok := values[r.name]; ok {
			changes = append(changes, change{e.start, e.end, value})
			delete(values, r.name)
		}
	}
	maps.DeleteFunc(values, func(key string, _ []byte) bool { return find(key).shows != "" })
	if len(values) > 0 {
		changes = append(changes, d.adding(values))
	}

	var out bytes.Buffer
	if d.marked {
		out.WriteString(textfile.Mark)
	}
	done := 0
	for _, c := range changes {
		out.Write(d.data[done:c.start])
		out.Write(c.text)
		done = c.end
	}
	out.Write(d.data[done:])
	return out.Bytes(), nil
}

// adding returns the change that adds new keys after the last one, with the same space before each.
func (d *document) adding(values map[string][]byte) change {
	var text bytes.Buffer
	last := len(d.entries) - 1
	gap := []byte("\n  ")
	if last >= 0 {
		gap = d.gapBefore(last)
	}
	for i, key := range slices.Sorted(maps.Keys(values)) {
		if i > 0 || last >= 0 {
			text.WriteByte(',')
		}
		fmt.Fprintf(&text, "%s%q: %s", gap, key, values[key])
	}
	if last >= 0 {
		at := d.entries[last].end
		return change{at, at, text.Bytes()}
	}
	text.WriteByte('\n')
	return change{bytes.IndexByte(d.data, '{') + 1, d.end, text.Bytes()}
}

// gapBefore returns the space before a key, which is mostly a line break and some spaces.
func (d *document) gapBefore(i int) []byte {
	from := bytes.IndexByte(d.data, '{') + 1
	if i > 0 {
		from = d.entries[i-1].end
	}
	gap := d.data[from:]
	gap = gap[:bytes.IndexByte(gap, '"')]
	if comma := bytes.IndexByte(gap, ','); comma >= 0 {
		gap = gap[comma+1:]
	}
	return gap
}

// storable returns a text as the JSON value of a key. A text that is not UTF-8, which a password may be,
// has no JSON value.
func storable(r *row, text string) ([]byte, error) {
	value := jsonOf(text, r.kind.shapes())
	if back, err := textOf(value, r.kind.shapes()); err != nil || back != text {
		return nil, fmt.Errorf("the value of %s is not UTF-8, so a JSON file cannot contain it", r.name)
	}
	return value, nil
}
