package acl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Default is the name of the user that a new connection has.
const Default = "default"

// User is a name with passwords and rights. It must not be changed.
type User struct {
	Name      string
	On        bool       // it can log in
	NoPass    bool       // with any password
	Hashes    []string   // SHA-256 of its passwords, in hexadecimal digits
	Selectors []Selector // the first one has the rules outside of parentheses

	payloads     string // "sanitize-payload", "skip-sanitize-payload" or ""; payloads are always checked
	unrestricted bool
	text         string // see String
}

// Bounds for a user.
const (
	mostPasswords = 1000
	mostSelectors = 1000
	longestName   = 512
	longestUser   = 1 << 20 // bytes of its text
)

//lint:file-ignore ST1005 the texts of errors are those of Redis
var (
	errName       = errors.New("Usernames can't contain spaces or null characters")
	errLongName   = fmt.Errorf("Usernames can have %d bytes at most", longestName)
	errNoPassword = errors.New("The password you are trying to remove from the user does not exist")
	errHash       = errors.New("The password hash must be exactly 64 characters and contain only lowercase " +
		"hexadecimal characters")
	errParenthesis = errors.New("A pattern in a selector cannot end with a parenthesis: write [)] instead")
	errLarge       = fmt.Errorf("A user can have %d passwords, %d selectors and %d bytes of rules at most",
		mostPasswords, mostSelectors, longestUser)
)

// RuleError says why a rule cannot be applied.
type RuleError struct {
	Rule string
	Err  error
}

func (e *RuleError) Error() string {
	rule, _, _ := strings.Cut(e.Rule, "\x00") // as Redis does
	return fmt.Sprintf("Error in ACL SETUSER modifier '%.1024s': %v", rule, e.Err)
}

// editor applies rules to a user.
type editor struct {
	*User
	catalog     *Catalog
	allChannels bool // new selectors have all channels
}

// Edit returns the user that rules make of another one. If that is nil, it begins with a user who may do
// nothing. allChannels says whether new users and selectors may use all channels.
func (c *Catalog) Edit(name string, old *User, rules []string, allChannels bool) (*User, error) {
	if name == "" || strings.ContainsAny(name, spaces) {
		return nil, errName
	}
	if len(name) > longestName {
		return nil, errLongName
	}
	rules, err := joinSelectors(rules)
	if err != nil {
		return nil, err
	}
	e := editor{&User{Name: name, Selectors: []Selector{c.newSelector(allChannels)}}, c, allChannels}
	if old != nil {
		*e.User = *old
		e.Hashes, e.Selectors = slices.Clone(old.Hashes), slices.Clone(old.Selectors)
		e.Selectors[0] = e.Selectors[0].clone() // only this one is changed in place
	}
	for _, rule := range rules {
		if err := e.apply(rule); err != nil {
			return nil, &RuleError{rule, err}
		}
		if len(e.Hashes) > mostPasswords || len(e.Selectors) > 1+mostSelectors {
			return nil, errLarge
		}
	}
	root := &e.Selectors[0]
	root.tidy(c)
	e.unrestricted = root.allKeys && root.allChannels && !slices.Contains(root.allowed, false)
	e.text = e.describe()
	if len(e.text) > longestUser {
		return nil, errLarge
	}
	return e.User, nil
}

// joinSelectors makes one rule of the words from an opening parenthesis to the closing one.
func joinSelectors(all []string) (rules []string, err error) {
	for len(all) > 0 {
		n := 1
		if strings.HasPrefix(all[0], "(") {
			n += slices.IndexFunc(all, func(w string) bool { return strings.HasSuffix(w, ")") })
			if n == 0 {
				return nil, fmt.Errorf("Unmatched parenthesis in acl selector starting at '%.1024s'.", all[0])
			}
		}
		rules, all = append(rules, strings.Join(all[:n], " ")), all[n:]
	}
	return rules, nil
}

func (e editor) apply(rule string) error {
	switch name := lower(rule); {
	case name == "":
	case name == "on", name == "off":
		e.On = name == "on"
	case name == "nopass", name == "resetpass":
		e.NoPass, e.Hashes = name == "nopass", nil
	case name == "sanitize-payload", name == "skip-sanitize-payload":
		e.payloads = name
	case name == "clearselectors":
		e.Selectors = e.Selectors[:1]
	case name == "reset":
		*e.User = User{Name: e.Name, payloads: "sanitize-payload", Selectors: []Selector{e.catalog.newSelector(e.allChannels)}}
	case rule[0] == '>', rule[0] == '<':
		return e.password(hashOf([]byte(rule[1:])), rule[0] == '>')
	case rule[0] == '#', rule[0] == '!':
		if len(rule) != 1+2*sha256.Size || strings.Trim(rule[1:], "0123456789abcdef") != "" {
			return errHash
		}
		return e.password(rule[1:], rule[0] == '#')
	case rule[0] == '(' && strings.HasSuffix(rule, ")"):
		return e.addSelector(rule[1 : len(rule)-1])
	default:
		return e.Selectors[0].apply(e.catalog, rule)
	}
	return nil
}

// password adds or removes the password with a hash.
func (e editor) password(hash string, add bool) error {
	switch i := slices.Index(e.Hashes, hash); {
	case add && i < 0:
		e.NoPass, e.Hashes = false, append(e.Hashes, hash)
	case !add && i < 0:
		return errNoPassword
	case !add:
		e.Hashes = slices.Delete(e.Hashes, i, i+1)
	}
	return nil
}

func (e editor) addSelector(rules string) error {
	s := e.catalog.newSelector(e.allChannels)
	for _, rule := range words(rules) {
		if err := s.apply(e.catalog, rule); err != nil {
			return err
		}
		if strings.HasSuffix(rule, ")") { // in a file it would end the selector
			return errParenthesis
		}
	}
	s.tidy(e.catalog)
	e.Selectors = append(e.Selectors, s)
	return nil
}

func hashOf(password []byte) string {
	sum := sha256.Sum256(password)
	return hex.EncodeToString(sum[:])
}

// Accepts reports whether the user can log in with a password. The time that it takes tells nothing about the
// right ones.
func (u *User) Accepts(password []byte) bool {
	got, found := []byte(hashOf(password)), 0
	for _, hash := range u.Hashes {
		found |= subtle.ConstantTimeCompare(got, []byte(hash))
	}
	return u.On && (u.NoPass || found == 1)
}

// Unrestricted reports whether the user may do everything, so that nothing must be checked.
func (u *User) Unrestricted() bool { return u.unrestricted }

// Flags returns the rules that are neither passwords nor rights.
func (u *User) Flags() []string {
	flags := []string{"off"}
	if u.On {
		flags[0] = "on"
	}
	if u.NoPass {
		flags = append(flags, "nopass")
	}
	if u.payloads != "" {
		flags = append(flags, u.payloads)
	}
	return flags
}

// String returns the user's line in an ACL file.
func (u *User) String() string { return u.text }

func (u *User) describe() string {
	all := append([]string{"user", u.Name}, u.Flags()...)
	for _, hash := range u.Hashes {
		all = append(all, "#"+hash)
	}
	all = append(all, u.Selectors[0].String())
	for i := 1; i < len(u.Selectors); i++ {
		all = append(all, "("+u.Selectors[i].String()+")")
	}
	return strings.Join(all, " ")
}
