package backups

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/rldb/rldb/transfer"
)

// Read implements Catalog. It reads all parts, and the keys of its result read them again. So it needs no scratch space.
func (p *Place) Read(ctx context.Context, b Backup) (*transfer.Contents, error) {
	if b.Damage != "" {
		return nil, fmt.Errorf("%w: %s", ErrDamaged, b.Damage)
	}
	var parts *partReader
	contents, err := transfer.ReadStream(func() (io.Reader, error) {
		parts = &partReader{ctx: ctx, place: p, backup: b}
		return gzip.NewReader(parts)
	})
	switch {
	case parts.err != nil:
		return nil, parts.err
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	case contents.Count != b.Keys:
		return nil, fmt.Errorf("%w: it has %d keys, and its manifest says %d", ErrDamaged, contents.Count, b.Keys)
	}
	return contents, nil
}

// partReader reads the parts of a back-up as one stream. It returns no byte of a part before it has checked all.
type partReader struct {
	ctx    context.Context
	place  *Place
	backup Backup
	next   int    // the index of the next part
	rest   []byte // of the current part
	err    error
}

func (r *partReader) Read(b []byte) (int, error) {
	if len(r.rest) == 0 && r.err == nil {
		if r.next == len(r.backup.parts) {
			return 0, io.EOF
		}
		r.err = r.place.retry(r.ctx, func() (err error) {
			r.rest, err = r.place.getChecked(r.ctx, nameOf(r.backup.ID, partEnding(r.next)), r.backup.parts[r.next])
			return err
		})
		r.next++
	}
	if r.err != nil {
		return 0, r.err
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// getChecked makes one try to read an object with a known size and checksum.
func (p *Place) getChecked(ctx context.Context, name string, want part) ([]byte, error) {
	data, err := p.store.Get(ctx, name, want.Size+1)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: %s is missing", ErrDamaged, name)
	case err != nil:
		return nil, err
	case partOf(data) != want:
		return nil, fmt.Errorf("%w: %s does not match its checksum", ErrDamaged, name)
	}
	return data, nil
}
