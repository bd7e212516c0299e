package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"github.com/rldb/rldb/transfer"
)

// Kind says how a back-up was made.
type Kind string

// The kinds of back-ups.
const (
	Scheduled   Kind = "scheduled"
	Manual      Kind = "manual"
	Stopped     Kind = "stopped"     // from the directory of a stopped node
	Incremental Kind = "incremental" // it needs the files before it in a Series
)

// Backup describes a back-up.
type Backup struct {
	ID        string    `json:"id"`
	Kind      Kind      `json:"kind"`
	Began     time.Time `json:"began"`
	Completed time.Time `json:"completed"` // no later write is in it
	Keys      int64     `json:"keys"`      // -1 if only reading it would tell
	Bytes     int64     `json:"bytes"`     // in the storage
	Damage    string    `json:"damage,omitempty"`

	parts []part
}

// Catalog is a place with back-ups.
type Catalog interface {
	// List returns the back-ups, the oldest first. It notes the damage that it sees without reading their keys.
	List(ctx context.Context) ([]Backup, error)
	// Read checks all of a back-up that List has returned, and returns its contents.
	Read(ctx context.Context, b Backup) (*transfer.Contents, error)
}

// ErrDamaged is wrapped by errors that say that a back-up is damaged, and not merely out of reach.
var ErrDamaged = errors.New("the back-up is damaged")

// TimeFormat shows a time so exactly that Choose finds a back-up by its own.
const TimeFormat = "2006-01-02T15:04:05.000Z07:00"

// Choose returns the back-up with an ID, or else the last one that was complete at a time, or else the last one. It
// does not pass over a damaged one, because the caller would get older data than expected. The directory of a stopped
// node may be old or have only some slots, so its back-up needs its ID unless there is no other kind.
func Choose(all []Backup, id string, at time.Time) (Backup, error) {
	if len(all) == 0 {
		return Backup{}, errors.New("there is no back-up")
	}
	all = slices.Clone(all)
	if id == "" && slices.ContainsFunc(all, func(b Backup) bool { return b.Kind != Stopped }) {
		all = slices.DeleteFunc(all, func(b Backup) bool { return b.Kind == Stopped })
	}
	slices.SortStableFunc(all, func(a, b Backup) int { return a.Completed.Compare(b.Completed) })
	for _, b := range slices.Backward(all) {
		if id == b.ID || id == "" && (at.IsZero() || !b.Completed.After(at)) {
			return b, nil
		}
	}
	if id != "" {
		return Backup{}, fmt.Errorf("there is no back-up %q; rldb backup list shows the IDs", id)
	}
	return Backup{}, fmt.Errorf("no back-up was complete at %s; the first one was at %s",
		at.UTC().Format(TimeFormat), all[0].Completed.UTC().Format(TimeFormat))
}

// roundUp returns the first whole millisecond that is not before t, in UTC.
func roundUp(t time.Time) time.Time {
	return t.Add(time.Millisecond - 1).Truncate(time.Millisecond).UTC()
}

// Series is the Catalog of a directory that transfer.BackupTo has written. The IDs are the numbers of its files.
type Series string

// List implements Catalog. A back-up was complete when its file was last modified.
func (dir Series) List(context.Context) ([]Backup, error) {
	files, err := transfer.SeriesFiles(string(dir))
	if err != nil {
		return nil, err
	}
	var all []Backup
	completed := time.Time{}
	for i, f := range files {
		if f.Modified.After(completed) { // a copy of the directory may have its times in any order
			completed = roundUp(f.Modified)
		}
		b := Backup{ID: strconv.Itoa(i + 1), Kind: Incremental, Began: f.Began.UTC(), Completed: completed, Keys: -1, Bytes: f.Size}
		if i == 0 {
			b.Kind = Manual
		}
		all = append(all, b)
	}
	return all, nil
}

// Read implements Catalog.
func (dir Series) Read(_ context.Context, b Backup) (*transfer.Contents, error) {
	last, err := strconv.Atoi(b.ID)
	if err != nil {
		return nil, err
	}
	contents, err := transfer.ReadSeries(string(dir), last)
	if err != nil && !errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return contents, err
}
