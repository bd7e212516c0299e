package transfer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/rldb/rldb/rdb"
)

// Save writes the keys and libraries of a source as an RDB file. info are further names and values of the file.
func Save(ctx context.Context, from Source, to io.Writer, r *Report, info ...string) error {
	file := rdb.NewWriter(to, append(info, "ctime", strconv.FormatInt(now()/1000, 10))...)
	err := from(func(k *rdb.Key) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		payload := rdb.Dump(&k.Value)
		if k.Type == rdb.Library {
			return file.Libraries(payload)
		}
		r.count("saved", len(k.Name)+len(payload))
		return file.Key(k.Database, k.Name, k.ExpireAt, payload)
	})
	if err == nil {
		err = file.Close()
	}
	if err == nil {
		r.say("saved %s", r.totals())
	}
	return err
}

// SaveTo saves a source as the only back-up in a directory, which it creates if necessary. It writes no index, so no
// back-up can follow. Otherwise the keys that the source lacks would count as deleted in a series.
func SaveTo(ctx context.Context, from Source, dir string, r *Report) error {
	d, last, err := openBackups(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	if last > 0 {
		return fmt.Errorf("%s has back-ups, and this one cannot continue them: use a new directory", dir)
	}
	path := backupPath(dir, 1, "rdb")
	f, err := os.OpenFile(path+".part", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	err = Save(ctx, from, f, r, seriesInfo, rand.Text()+"/1")
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		return err
	}
	if err := os.Remove(backupPath(dir, 1, "index")); err != nil && !errors.Is(err, os.ErrNotExist) { // of a failed back-up
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return d.Sync()
}
