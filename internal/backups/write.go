package backups

import (
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"time"
)

// SaveFunc writes an RDB file, and returns the number of its keys.
type SaveFunc func(ctx context.Context, to io.Writer) (keys int64, err error)

// Add adds a back-up. If it fails, it removes what it has written, as far as the storage lets it.
func (p *Place) Add(ctx context.Context, kind Kind, save SaveFunc) (Backup, error) {
	return p.add(ctx, newID(time.Now()), kind, save)
}

func (p *Place) add(ctx context.Context, id string, kind Kind, save SaveFunc) (Backup, error) {
	w := &partWriter{ctx: ctx, place: p, backup: Backup{ID: id, Kind: kind, Began: timeOf(id)}}
	err := w.writeAll(save)
	if err == nil {
		err = w.commit()
	}
	if err != nil {
		w.discard()
		return Backup{}, err
	}
	return w.backup, nil
}

// partWriter writes a stream as the parts of a back-up.
type partWriter struct {
	ctx    context.Context
	place  *Place
	backup Backup
	buffer []byte // the beginning of the next part
}

func (w *partWriter) writeAll(save SaveFunc) (err error) {
	compressor, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	w.backup.Keys, err = save(w.ctx, compressor)
	if err != nil {
		return err
	}
	if err := compressor.Close(); err != nil {
		return err
	}
	return w.flush()
}

func (w *partWriter) Write(b []byte) (written int, _ error) {
	for written < len(b) {
		if len(w.buffer) == w.place.partSize {
			if err := w.flush(); err != nil {
				return written, err
			}
		}
		n := min(len(b)-written, w.place.partSize-len(w.buffer))
		w.buffer = append(w.buffer, b[written:written+n]...)
		written += n
	}
	return written, nil
}

// flush writes the buffer as a part.
func (w *partWriter) flush() error {
	b, data := &w.backup, w.buffer
	if len(b.parts) == mostParts {
		return fmt.Errorf("a back-up has at most %d parts of %d MB", mostParts, partBytes>>20)
	}
	name := nameOf(b.ID, partEnding(len(b.parts)))
	b.parts = append(b.parts, partOf(data))
	b.Bytes += int64(len(data))
	w.buffer = make([]byte, 0, len(data)) // a request that has failed may still read the previous one
	return w.put(name, data)
}

// put writes an object and reads it back, because older back-ups are deleted on the strength of this one.
func (w *partWriter) put(name string, data []byte) error {
	return w.place.retry(w.ctx, func() error {
		if err := w.place.store.Put(w.ctx, name, data); err != nil {
			return err
		}
		_, err := w.place.getChecked(w.ctx, name, partOf(data))
		return err
	})
}

// commit writes the manifest, if all parts are still there.
func (w *partWriter) commit() error {
	groups, err := w.place.groups(w.ctx, w.backup.ID)
	if err != nil {
		return err
	}
	var own group
	if len(groups) > 0 {
		own = groups[0]
	}
	if lack := own.lack(w.backup); lack != "" {
		return fmt.Errorf("%w: %s", ErrDamaged, lack)
	}
	w.backup.Completed = roundUp(time.Now())
	data, err := encodeManifest(w.backup)
	if err != nil {
		return err
	}
	return w.put(nameOf(w.backup.ID, manifestEnding), data)
}

// tidyTime is the time for deleting what is no longer needed, even if the caller is stopping.
const tidyTime = 2 * time.Second

// discard removes a back-up that has failed. Place.prune removes what it leaves.
func (w *partWriter) discard() {
	if len(w.backup.parts) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.ctx), tidyTime)
	defer cancel()
	_ = w.place.remove(ctx, w.backup)
}

// remove deletes a back-up.
func (p *Place) remove(ctx context.Context, b Backup) error {
	err := p.delete(ctx, nameOf(b.ID, manifestEnding))
	for i := 0; i < len(b.parts) && err == nil; i++ {
		err = p.delete(ctx, nameOf(b.ID, partEnding(i)))
	}
	return err
}
