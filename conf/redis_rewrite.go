package conf

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rldb/rldb/textfile"
)

// redisConf is the lines of a redis.conf, as the user wrote them.
type redisConf struct {
	lines   []confLine
	newline string // the line break of new lines
}

type confLine struct {
	text  string   // with its line break
	words []string // see parseLine
}

func (l confLine) is(name string) bool { return len(l.words) > 0 && l.words[0] == name }

// editRedisConf returns a redis.conf with the changed keys of c. All other lines stay as they are. It uses
// Redis's names, so that Redis can still read the file. A file in UTF-16 becomes UTF-8.
func editRedisConf(file []byte, changed map[string]string, c *Config) ([]byte, error) {
	data, marked := textfile.Decode(file)
	f, err := parseRedisConf(string(data))
	if err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(changed)) {
		if key != "log-level" { // loglevel has changed with it
			f.set(find(key), changed[key], c.WorkDir)
		}
	}
	if password, ok := changed["requirepass"]; ok {
		if err := f.setDefaultPassword(password, c.Users); err != nil {
			return nil, err
		}
	}
	var out []byte
	if marked {
		out = []byte(textfile.Mark)
	}
	for _, l := range f.lines {
		out = append(out, l.text...)
	}
	return out, nil
}

func parseRedisConf(text string) (*redisConf, error) {
	if !isRedisConf("", []byte(text)) {
		return nil, errors.New("the file is no longer a redis.conf")
	}
	f := &redisConf{newline: "\n"}
	if strings.Contains(text, "\r\n") {
		f.newline = "\r\n"
	}
	for number, line := range lines(text) {
		words, err := parseLine(line)
		if err != nil {
			return nil, lineError{number, err}
		}
		if !strings.HasSuffix(line, "\n") && !strings.HasSuffix(line, "\r") {
			line += f.newline
		}
		f.lines = append(f.lines, confLine{line, words})
	}
	return f, nil
}

// line returns a new line.
func (f *redisConf) line(words ...string) confLine {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = quoteWord(word)
	}
	return confLine{strings.Join(quoted, " ") + f.newline, words}
}

// set replaces the lines of a key. The new lines take the place of the last old one. They go to the end
// if there is none, or if an include follows it, because the included file could override them.
func (f *redisConf) set(r *row, text, workDir string) {
	var kept []confLine
	at, name := -1, r.redisName()
	for _, l := range f.lines {
		if len(l.words) > 0 && r.sharesField(find(l.words[0])) {
			at = len(kept)
			if find(l.words[0]) == r {
				name = l.words[0]
			}
			continue
		}
		kept = append(kept, l)
		if l.is("include") {
			at = -1
		}
	}
	if at < 0 {
		at = len(kept)
	}
	var added []confLine
	switch r.kind.(type) {
	case outputLimits:
		for class := range slices.Chunk(strings.Fields(text), 4) {
			added = append(added, f.line(append([]string{name}, class...)...))
		}
	case filePath: // in the file it would be relative to dir
		added = append(added, f.line(name, absolute(workDir, text)))
	default:
		added = append(added, f.line(name, text))
	}
	f.lines = slices.Insert(kept, at, added...)
}

// redisName returns the name that Redis has for a key.
func (r *row) redisName() string {
	if r.alias != "" && (r.name == "fsync" || strings.HasPrefix(r.name, "tls-")) {
		return r.alias
	}
	return r.name
}

// setDefaultPassword replaces the passwords in the line of the default user, if users has that user.
// Otherwise the line would bring back the old password at the next start.
func (f *redisConf) setDefaultPassword(password string, users []User) error {
	at := slices.IndexFunc(f.lines, func(l confLine) bool { return l.is("user") && len(l.words) > 1 && l.words[1] == "default" })
	if at < 0 {
		if i := slices.IndexFunc(users, func(u User) bool { return u.Name == "default" }); i >= 0 {
			return fmt.Errorf("%s default would override the new requirepass", users[i].Source)
		}
		return nil
	}
	rule := "nopass"
	if password != "" {
		rule = fmt.Sprintf("#%x", sha256.Sum256([]byte(password)))
	}
	words := slices.DeleteFunc(slices.Clone(f.lines[at].words), isPasswordRule)
	f.lines[at] = f.line(append(words, rule)...)
	return nil
}

func isPasswordRule(rule string) bool {
	return strings.IndexAny(rule, "><#!") == 0 || strings.EqualFold(rule, "nopass") || strings.EqualFold(rule, "resetpass")
}
