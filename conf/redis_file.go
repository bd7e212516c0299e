package conf

import (
	"bytes"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rldb/rldb/textfile"
)

// isRedisConf reports whether a config file is a redis.conf. It is JSON if its name says so, or if it
// begins as a JSON object does.
func isRedisConf(name string, file []byte) bool {
	data, _ := textfile.Decode(file)
	return !strings.EqualFold(filepath.Ext(name), ".json") && !bytes.HasPrefix(bytes.TrimSpace(data), []byte("{"))
}

// lines ranges over the lines of a text with their numbers. Each has its line break: LF, CR LF or CR.
func lines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for number := 1; text != ""; number++ {
			end := len(text)
			if i := strings.IndexAny(text, "\r\n"); i >= 0 {
				end = i + 1
				if strings.HasPrefix(text[i:], "\r\n") {
					end++
				}
			}
			if !yield(number, text[:end]) {
				return
			}
			text = text[end:]
		}
	}
}

// parseLine returns the words of a line of a redis.conf, the first in lower case. A comment has none.
func parseLine(line string) ([]string, error) {
	if strings.HasPrefix(strings.TrimLeft(line, blanks), "#") {
		return nil, nil
	}
	words, err := splitWords(line)
	if len(words) > 0 {
		words[0] = strings.ToLower(words[0])
	}
	return words, err
}

// readRedisConf adds the directives of a redis.conf.
func (r *reader) readRedisConf(name string, file []byte) {
	if len(file) > maxFile {
		r.fault(name+":1", errLargeFile.Error())
		return
	}
	data, _ := textfile.Decode(file)
	for number, line := range lines(string(data)) {
		place := fmt.Sprintf("%s:%d", name, number)
		switch words, err := parseLine(line); {
		case err != nil:
			r.fault(place, err.Error())
		case len(words) == 0:
		case isDirective(words[0]):
			r.directive(directive{place + ": " + words[0], words[0], words[1:]}, true)
		default:
			r.fault(place+": "+unknownName(words[0]), whyUnknown(words[0]))
		}
	}
}

// unknownName quotes a word that is no directive. It does not show what may be a value, as in
// requirepass=secret.
func unknownName(word string) string {
	end := strings.IndexFunc(word, func(r rune) bool { return !isAlphanumeric(r) && !strings.ContainsRune("-_.", r) })
	if end >= 0 {
		word = word[:end] + "…"
	}
	return quote(word)
}

func whyUnknown(word string) string {
	switch {
	case strings.ContainsAny(word, "=:"):
		return "there is no such directive; a space must separate the name from the value"
	case strings.Contains(word, "."):
		return "there is no such directive; if it is of a module, " + noModules
	}
	return "there is no such directive; --help lists the settings"
}

// maxIncludes is the most files that are included in all.
const maxIncludes = 1000

// include adds the directives of the files that match a pattern. Only a name without wildcards must exist.
func (r *reader) include(d directive) {
	pattern := absolute(r.dir, d.args[0])
	names := []string{pattern}
	if strings.ContainsAny(d.args[0], "*?[") {
		var err error
		names, err = r.src.Glob(pattern)
		if err != nil {
			r.refuse(d, err.Error())
		}
		if !isHiddenFile(pattern) { // as in a shell
			names = slices.DeleteFunc(names, isHiddenFile)
		}
	}
	for _, name := range names {
		r.includeFile(d, name)
	}
}

func isHiddenFile(name string) bool { return strings.HasPrefix(filepath.Base(name), ".") }

func (r *reader) includeFile(d directive, name string) {
	if slices.Contains(r.open, name) {
		r.refuse(d, name+" includes itself")
		return
	}
	r.included++
	if r.included > maxIncludes {
		r.refuse(d, fmt.Sprintf("more than %d files are included", maxIncludes))
		return
	}
	data, err := r.src.ReadFile(name)
	switch {
	case err != nil:
		r.refuse(d, err.Error())
	case !isRedisConf(name, data):
		r.refuse(d, "only a redis.conf can be included: give a JSON file as --config")
	default:
		r.open = append(r.open, name)
		r.readRedisConf(name, data)
		r.open = r.open[:len(r.open)-1]
	}
}

// absolute returns the path of a file in a directory, unless the path is absolute or empty.
func absolute(dir, path string) string {
	if path == "" || dir == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
