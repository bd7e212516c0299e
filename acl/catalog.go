package acl

import "strings"

// Command describes a command or a subcommand. Its number is its index in the Catalog.
type Command struct {
	Name       string // in lower case: "get", "config|get"
	Categories []string
}

// Catalog has the commands that rules can name.
type Catalog struct {
	size       int
	byName     map[string][]int // the number of a command, followed by those of its subcommands
	byCategory map[string][]int
}

// NewCatalog returns the catalog of some commands. Subcommands must follow their command.
func NewCatalog(commands []Command) *Catalog {
	c := &Catalog{size: len(commands), byName: map[string][]int{}, byCategory: map[string][]int{}}
	for i, x := range commands {
		c.byName[x.Name] = []int{i}
		if parent, _, ok := strings.Cut(x.Name, "|"); ok {
			c.byName[parent] = append(c.byName[parent], i)
		}
	}
	for _, x := range commands {
		for _, category := range x.Categories {
			c.byCategory[category] = append(c.byCategory[category], c.byName[x.Name]...)
		}
	}
	return c
}

// lower is strings.ToLower for ASCII letters only. Other bytes stay as they are.
func lower(s string) string {
	b := []byte(s)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] += 'a' - 'A'
		}
	}
	return string(b)
}

// spaces separate the words of a rule or a file. A name must contain none of them.
const spaces = " \t\n\v\f\r\x00"

func words(s string) []string {
	return strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(spaces, r) })
}
