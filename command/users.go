package command

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rldb/rldb/acl"
)

// users are the users of a Server, and where they are kept.
type users struct {
	*acl.Users
	catalog *acl.Catalog
	log     acl.Log

	// These are set before the first client connects.
	file     File   // the ACL file, or nil
	fileName string // for errors
	shared   File   // has the users that a cluster shares; nil on a standalone node

	saving sync.Mutex // is held while a file is written, so that the last writer has the newest users
}

func (x *users) init(catalog *acl.Catalog, inCluster bool) {
	var now func() int64
	if inCluster {
		now = func() int64 { return time.Now().UnixMicro() }
	}
	x.Users, x.catalog = acl.NewUsers(catalog, now), catalog
}

// UseACLFile loads the users from an ACL file, which ACL LOAD and ACL SAVE use from then on. It must be called
// before KeepUsers.
func (s *Server) UseACLFile(name string, f File) error {
	s.users.file, s.users.fileName = f, name
	_, err := s.loadUsers(false)
	return err
}

// UserLine is a user directive of the configuration.
type UserLine struct {
	Source string // where it is, for errors
	Name   string
	Rules  []string
}

// UseUsers replaces all users with those of the configuration. If that has no default user, it gets
// requirepass. UseUsers must be called before KeepUsers.
func (s *Server) UseUsers(lines []UserLine) error {
	x, set := &s.users, s.Settings()
	all := []*acl.User{x.catalog.DefaultUser(set.RequirePass)}
	var faults []error
	for _, l := range lines {
		switch u, err := x.catalog.ParseLine(append([]string{"user", l.Name}, l.Rules...), set.AllChannels); {
		case err != nil:
			faults = append(faults, fmt.Errorf("%s: %w", l.Source, err))
		case u.Name != acl.Default:
			all = append(all, u)
		case u.On && u.NoPass && set.RequirePass != "":
			faults = append(faults, fmt.Errorf("%s: default has nopass, which would turn requirepass off: remove one of them", l.Source))
		default:
			all[0] = u
		}
	}
	if len(faults) > 0 {
		return errors.Join(faults...)
	}
	_, err := x.Replace(all, false)
	return err
}

// KeepUsers loads the users that the members of a cluster share, and saves them after each change. It must be
// called before the first client connects.
func (s *Server) KeepUsers(f File) error {
	s.users.shared = f
	saved, err := f.Load()
	if err != nil {
		return err
	}
	configured := s.users.All()
	_, err = s.users.Merge(saved)
	if err != nil {
		return err
	}
	for _, u := range configured {
		a := s.users.Get(u.Name)
		if u.Name == acl.Default && !u.NoPass && s.users.Open() {
			return errors.New("its default user needs no password, but the settings give one: start without that, and set it with ACL SETUSER")
		}
		if a == nil || a.User().String() != u.String() && (s.users.file != nil || !u.NoPass) {
			s.log.Warn("the cluster has changed a user, so the settings do not count for it: use ACL LOAD or ACL SETUSER", "user", u.Name)
		}
	}
	return nil
}

// HasPassword reports whether a new client must log in.
func (s *Server) HasPassword() bool { return !s.users.Open() }

// loadUsers replaces all users with those of the ACL file. If that has no default user, it gets requirepass.
func (s *Server) loadUsers(share bool) (acl.Changes, error) {
	x, set := &s.users, s.Settings()
	data, err := x.file.Load()
	if err == nil && data == nil {
		err = errors.New("there is no such file")
	}
	if err != nil {
		return nil, fmt.Errorf("the ACL file %s cannot be read: %w", x.fileName, err)
	}
	all, err := x.catalog.ParseFile(x.fileName, data, set.AllChannels)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(all, func(u *acl.User) bool { return u.Name == acl.Default }) {
		all = append(all, x.catalog.DefaultUser(set.RequirePass))
		if set.RequirePass == "" {
			s.log.Warn("the ACL file has no default user, so every client may do everything without a password", "file", x.fileName)
		}
	}
	return x.Replace(all, share)
}

// save writes what text returns to a file.
func (x *users) save(f File, text func() []byte) error {
	x.saving.Lock()
	defer x.saving.Unlock()
	return f.Save(text())
}

// saveShared saves the users that a cluster shares.
func (x *users) saveShared() error {
	if x.shared == nil {
		return nil
	}
	return x.save(x.shared, func() []byte { return x.Shared() })
}

// usersChanged makes a change of users take effect everywhere. In a cluster it waits for the disk and for the
// other members. self is as in dropOutlaws.
func (s *Server) usersChanged(changes acl.Changes, self *client) error {
	s.dropOutlaws(self)
	if len(changes) == 0 {
		return nil
	}
	if err := errors.Join(s.users.saveShared(), s.cluster.ShareUsers(changes)); err != nil {
		return fmt.Errorf("the change has taken effect, but not everywhere and for good: %w", err)
	}
	return nil
}

// SharedUsers returns all users that this node shares with other members, for their MergeUsers.
func (s *Server) SharedUsers() []byte { return s.users.Shared() }

// MergeUsers takes the changes of users that another member has sent, and returns those that were new. It waits
// for the disk.
func (s *Server) MergeUsers(changes []byte) (news []byte, err error) {
	news, err = s.users.Merge(changes)
	if len(news) > 0 {
		s.dropOutlaws(nil)
		err = errors.Join(err, s.users.saveShared())
	}
	return news, err
}

// followPassword makes a new requirepass the password of the default user.
func (s *Server) followPassword(password string) {
	changes := s.users.SetPassword(password)
	if len(changes) == 0 {
		return
	}
	s.background.start(func() {
		if err := s.usersChanged(changes, nil); err != nil {
			s.log.Error("cannot share the new requirepass", "err", err)
		}
	})
}
