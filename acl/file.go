package acl

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rldb/rldb/textfile"
)

// mostFaults is the number of faults of a file that are reported.
const mostFaults = 20

// ParseFile returns the users of an ACL file. Each line is empty, a comment after #, or "user", a name and
// rules. The error names the file and the lines, and shows no password.
func (c *Catalog) ParseFile(name string, data []byte, allChannels bool) ([]*User, error) {
	text, _ := textfile.Decode(data)
	var users []*User
	var faults []string
	seen := map[string]bool{}
	lines := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text))
	for i, line := range strings.Split(lines, "\n") {
		all := words(line)
		if len(all) == 0 || all[0][0] == '#' {
			continue
		}
		u, err := c.ParseLine(all, allChannels)
		if err == nil && seen[u.Name] {
			err = fmt.Errorf("Duplicate user '%.128s' found", u.Name)
		}
		if err != nil {
			faults = append(faults, fmt.Sprintf("%s:%d: %v", name, i+1, err))
			if len(faults) == mostFaults {
				break
			}
			continue
		}
		users, seen[u.Name] = append(users, u), true
	}
	if len(faults) > 0 {
		return nil, errors.New(strings.Join(faults, ". "))
	}
	return users, nil
}

//lint:file-ignore ST1005 the texts of errors are those of Redis

// ParseLine returns the user that the words of a line describe. The error shows no password.
func (c *Catalog) ParseLine(all []string, allChannels bool) (*User, error) {
	if len(all) < 2 || all[0] != "user" {
		return nil, errors.New("a line should start with the word user, followed by a name")
	}
	u, err := c.Edit(all[1], nil, all[2:], allChannels)
	if e, ok := errors.AsType[*RuleError](err); ok {
		if strings.IndexAny(e.Rule, "+-~%&") == 0 {
			return nil, fmt.Errorf("Error in applying operation '%.128s': %w", e.Rule, e.Err)
		}
		first, _, _ := strings.Cut(e.Rule, " ") // it may be a password, so only its place is shown
		begins := func(word string) bool { return word == first || word == e.Rule }
		return nil, fmt.Errorf("word %d is not a valid rule: %w", 3+slices.IndexFunc(all[2:], begins), e.Err)
	}
	return u, err
}

// FormatFile returns an ACL file with some users.
func FormatFile(users []*User) (data []byte) {
	for _, u := range users {
		data = append(append(data, u.String()...), '\n')
	}
	return data
}
