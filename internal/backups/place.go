package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/internal/objects"
)

// Place is the Catalog of the back-ups in a store. Any goroutine may call its methods.
type Place struct {
	store    objects.Store
	partSize int           // at most partBytes
	pause    time.Duration // before the second try of a request
}

// Open returns the place at s3://BUCKET/PREFIX, file:///PATH or PATH. It makes no request.
func Open(place string, o objects.S3Options) (*Place, error) {
	store, err := objects.Open(place, o)
	if err != nil {
		return nil, err
	}
	return &Place{store: store, partSize: partBytes, pause: 100 * time.Millisecond}, nil
}

// Close closes the connections to the storage.
func (p *Place) Close() { p.store.Close() }

// String returns the URL or path of the place.
func (p *Place) String() string { return p.store.String() }

// The tries of a request. The pause between them doubles each time.
const (
	mostTries   = 8
	damageTries = 3 // if wrong bytes arrive, because the network may have changed them
)

// retry calls f until it succeeds, or fails for good.
func (p *Place) retry(ctx context.Context, f func() error) error {
	for try := 1; ctx.Err() == nil; try++ {
		err := f()
		switch {
		case errors.Is(err, ErrDamaged) && try < damageTries:
		case !errors.Is(err, objects.ErrTemporary):
			return err
		case try == mostTries:
			return fmt.Errorf("after %d tries: %w", try, err)
		}
		sleep(ctx, p.pause<<(try-1))
	}
	return ctx.Err()
}

// sleep waits for a time, or until ctx is done.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// get returns an object, but at most limit bytes of it.
func (p *Place) get(ctx context.Context, name string, limit int64) (data []byte, _ error) {
	err := p.retry(ctx, func() (err error) {
		data, err = p.store.Get(ctx, name, limit)
		return err
	})
	return data, err
}

func (p *Place) delete(ctx context.Context, name string) error {
	return p.retry(ctx, func() error { return p.store.Delete(ctx, name) })
}

// group is the objects with one ID. They need not be a complete back-up.
type group struct {
	id       string
	byEnding map[string]objects.Object
}

func (g group) has(ending string) bool {
	_, found := g.byEnding[ending]
	return found
}

// lack returns "" if the group has all parts of a back-up with their sizes, and otherwise what is wrong.
func (g group) lack(b Backup) string {
	for i, want := range b.parts {
		o, found := g.byEnding[partEnding(i)]
		if !found {
			return nameOf(b.ID, partEnding(i)) + " is missing"
		}
		if o.Size != want.Size {
			return fmt.Sprintf("%s has %d bytes, not %d", o.Name, o.Size, want.Size)
		}
	}
	return ""
}

// groups returns the objects whose ID begins with a prefix, in the order of their IDs.
func (p *Place) groups(ctx context.Context, idPrefix string) ([]group, error) {
	var listed []objects.Object
	err := p.retry(ctx, func() (err error) {
		listed, err = p.store.List(ctx, namePrefix+idPrefix)
		return err
	})
	if err != nil {
		return nil, err
	}
	byID := map[string]map[string]objects.Object{}
	for _, o := range listed {
		m := objectName.FindStringSubmatch(o.Name)
		if m == nil {
			continue
		}
		if byID[m[1]] == nil {
			byID[m[1]] = map[string]objects.Object{}
		}
		byID[m[1]][m[2]] = o
	}
	var all []group
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		all = append(all, group{id, byID[id]})
	}
	return all, nil
}

// describe returns the back-up of a group, or nil if it has no manifest. If that is damaged, the back-up has no kind,
// and the earliest time at which it can have been complete.
func (p *Place) describe(ctx context.Context, g group) (*Backup, error) {
	if !g.has(manifestEnding) {
		return nil, nil
	}
	data, err := p.get(ctx, nameOf(g.id, manifestEnding), manifestBytes)
	if errors.Is(err, fs.ErrNotExist) { // it was just deleted
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	b, err := decodeManifest(g.id, data)
	if err != nil {
		return &Backup{ID: g.id, Began: timeOf(g.id), Completed: timeOf(g.id), Keys: -1, Damage: err.Error()}, nil
	}
	b.Damage = g.lack(b)
	return &b, nil
}

// List implements Catalog.
func (p *Place) List(ctx context.Context) ([]Backup, error) {
	groups, err := p.groups(ctx, "")
	if err != nil {
		return nil, err
	}
	return p.describeAll(ctx, groups)
}

func (p *Place) describeAll(ctx context.Context, groups []group) ([]Backup, error) {
	var all []Backup
	for _, g := range groups {
		b, err := p.describe(ctx, g)
		if err != nil {
			return nil, err
		}
		if b != nil {
			all = append(all, *b)
		}
	}
	return all, nil
}
