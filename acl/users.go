package acl

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Account is what a connection keeps after its login. It follows the changes of its user.
type Account struct {
	Name string
	user atomic.Pointer[User]
}

// User returns the user as it is now, or nil if it was deleted.
func (a *Account) User() *User { return a.user.Load() }

// Users are the users of a node. Any goroutine may call its methods.
type Users struct {
	Default *Account

	catalog *Catalog
	now     func() int64 // see NewUsers

	mu       sync.RWMutex // guards the fields below
	accounts map[string]*Account
	bytes    int              // of the texts of all users
	stamps   map[string]int64 // of the shared users, and of the deleted ones: see shared.go
	latest   int64            // of all stamps
}

// Bounds for all users together.
const (
	mostUsers = 10_000
	mostBytes = 8 << 20
)

//lint:file-ignore ST1005 the texts of errors are those of Redis
var (
	errDefault = errors.New("The 'default' user cannot be removed")
	errMany    = fmt.Errorf("There can be %d users with %d bytes of rules at most", mostUsers, mostBytes)
)

// NewUsers returns the default user alone, who needs no password and may do everything. If the users are
// shared with other nodes, now returns the time for the stamps of changes. Otherwise it is nil.
func NewUsers(c *Catalog, now func() int64) *Users {
	x := &Users{catalog: c, now: now, accounts: map[string]*Account{}, stamps: map[string]int64{}}
	x.put(Default, c.DefaultUser(""))
	x.Default = x.accounts[Default]
	return x
}

// DefaultUser returns a default user who may do everything. With an empty password it needs none.
func (c *Catalog) DefaultUser(password string) *User {
	u, _ := c.Edit(Default, nil, append(passwordRules(password), "on", "~*", "&*", "+@all"), true) // they are valid
	return u
}

func passwordRules(password string) []string {
	if password == "" {
		return []string{"nopass"}
	}
	return []string{"resetpass", ">" + password}
}

// Open reports whether a new connection is logged in without a password.
func (x *Users) Open() bool {
	u := x.Default.User()
	return u.On && u.NoPass
}

// Get returns the account with a name, or nil.
func (x *Users) Get(name string) *Account {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.accounts[name]
}

// All returns all users in the order of their names.
func (x *Users) All() (all []*User) {
	x.mu.RLock()
	for _, a := range x.accounts {
		all = append(all, a.User())
	}
	x.mu.RUnlock()
	slices.SortFunc(all, func(a, b *User) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// user returns the user with a name, or nil. The caller must hold mu, as for put.
func (x *Users) user(name string) *User {
	if a := x.accounts[name]; a != nil {
		return a.User()
	}
	return nil
}

// put replaces a user, or deletes it if u is nil.
func (x *Users) put(name string, u *User) {
	a := x.accounts[name]
	if a == nil {
		a = &Account{Name: name}
	}
	x.bytes += sizeOf(u) - sizeOf(a.user.Swap(u))
	if u == nil {
		delete(x.accounts, name)
	} else {
		x.accounts[name] = a
	}
}

func sizeOf(u *User) int {
	if u == nil {
		return 0
	}
	return len(u.text)
}

// Set applies rules to a user, which it creates if necessary: all of them, or none. See Catalog.Edit.
func (x *Users) Set(name string, rules []string, allChannels bool) (Changes, error) {
	for { // many rules take long, so nothing is locked meanwhile
		x.mu.RLock()
		old := x.user(name)
		x.mu.RUnlock()
		u, err := x.catalog.Edit(name, old, rules, allChannels)
		if err != nil {
			return nil, err
		}
		if changes, done, err := x.swap(old, u); done {
			return changes, err
		}
	}
}

// swap replaces old with u. done is false if the user has changed meanwhile.
func (x *Users) swap(old, u *User) (_ Changes, done bool, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	switch grows := sizeOf(u) - sizeOf(old); {
	case x.user(u.Name) != old:
		return nil, false, nil
	case old == nil && len(x.accounts) >= mostUsers, grows > 0 && x.bytes+grows > mostBytes:
		return nil, true, errMany
	}
	return x.change(nil, u.Name, u), true, nil
}

// SetPassword makes a password the only one of the default user. With "" it needs none. This is shared with
// other nodes only if the default user is shared already.
func (x *Users) SetPassword(password string) Changes {
	x.mu.Lock()
	defer x.mu.Unlock()
	u, err := x.catalog.Edit(Default, x.Default.User(), passwordRules(password), false)
	if err != nil { // its text is too long for one more hash, so nobody can log in any more
		u, _ = x.catalog.Edit(Default, x.Default.User(), []string{"resetpass"}, false)
	}
	if x.stamps[Default] == 0 {
		x.put(Default, u)
		return nil
	}
	return x.change(nil, Default, u)
}

// Delete deletes users, and returns how many existed.
func (x *Users) Delete(names []string) (n int, changes Changes, err error) {
	if slices.Contains(names, Default) {
		return 0, nil, errDefault
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, name := range names {
		if x.accounts[name] != nil {
			n, changes = n+1, x.change(changes, name, nil)
		}
	}
	x.forgetDeleted()
	return n, changes, nil
}

// Replace replaces all users. The default user must be among the new ones. Unless share is true, this is
// not a change for other nodes, and it must precede all those.
func (x *Users) Replace(users []*User, share bool) (changes Changes, err error) {
	next, size := map[string]*User{}, 0
	for _, u := range users {
		next[u.Name], size = u, size+sizeOf(u)
	}
	if len(next) > mostUsers || size > mostBytes {
		return nil, errMany
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for name := range x.accounts {
		if next[name] == nil {
			next[name] = nil
		}
	}
	for name, u := range next {
		if share {
			changes = x.change(changes, name, u)
		} else {
			x.put(name, u)
		}
	}
	x.forgetDeleted()
	return changes, nil
}
