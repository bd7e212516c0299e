package transfer

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/system"
)

// A directory of back-ups has the RDB files 000001.rdb, 000002.rdb and so on. The first has all keys, and each other one
// what has changed since the one before. Each names its series and its number. The last one has an index beside it.

const seriesInfo = "rldb-backup"

var backupName = regexp.MustCompile(`^\d{6}\.rdb$`)

func backupPath(dir string, number int, extension string) string {
	return filepath.Join(dir, fmt.Sprintf("%06d.%s", number, extension))
}

// countBackups returns the number of back-ups in a directory.
func countBackups(dir string) (n int, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !backupName.MatchString(e.Name()) {
			continue
		}
		n++
		if filepath.Join(dir, e.Name()) != backupPath(dir, n, "rdb") {
			return 0, fmt.Errorf("%s is missing, and the later back-ups need it", backupPath(dir, n, "rdb"))
		}
	}
	return n, err
}

// infoOf returns what a file says of itself.
func infoOf(path string) (map[string]string, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r := rdb.NewReader(bufio.NewReader(f), now)
	_, _ = r.Next() // what it says of itself comes first
	return r.Info, nil
}

// seriesOf returns the series that a file belongs to.
func seriesOf(path string) (string, error) {
	info, err := infoOf(path)
	if err != nil {
		return "", err
	}
	series, _, ok := strings.Cut(info[seriesInfo], "/")
	if !ok {
		return "", fmt.Errorf("%s is not a back-up of rldb", path)
	}
	return series, nil
}

// openBackups creates a directory if necessary, and locks it until d is closed. It returns the number of its back-ups.
func openBackups(dir string) (d *os.File, count int, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, 0, err
	}
	d, err = os.Open(dir)
	if err != nil {
		return nil, 0, err
	}
	if system.Taken(d) {
		err = fmt.Errorf("another back-up is being written to %s", dir)
	} else {
		count, err = countBackups(dir)
	}
	if err != nil {
		d.Close()
		return nil, 0, err
	}
	return d, count, nil
}

// BackupTo adds a back-up to a directory, which it creates if necessary. If it fails, the earlier ones stay as they are.
func BackupTo(ctx context.Context, from *Server, dir string, r *Report) error {
	d, last, err := openBackups(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	b, series := &backup{ctx: ctx, dumper: dumper{from: from}, report: r, earlier: new(indexReader)}, rand.Text()
	if last > 0 {
		index, err := os.Open(backupPath(dir, last, "index"))
		if err == nil {
			defer index.Close()
			b.earlier, err = newIndexReader(bufio.NewReader(index))
		}
		if err == nil {
			series, err = seriesOf(backupPath(dir, last, "rdb"))
		}
		if err != nil {
			return fmt.Errorf("cannot continue the back-ups in %s; use a new directory: %w", dir, err)
		}
	}
	if err := b.writeFiles(d, series, last+1); err != nil {
		return err
	}
	_ = os.Remove(backupPath(dir, last, "index")) // there may be none
	r.say("%s has %d back-ups now", dir, last+1)
	return nil
}

// writeFiles writes a back-up and its index. The back-up gets its name last, so that it counts only with the index.
func (b *backup) writeFiles(dir *os.File, series string, number int) (err error) {
	var files [2]*os.File
	paths := [...]string{backupPath(dir.Name(), number, "index"), backupPath(dir.Name(), number, "rdb")}
	for i, path := range paths {
		files[i], err = os.OpenFile(path+".part", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		defer os.Remove(files[i].Name())
		defer files[i].Close()
	}
	buffer := bufio.NewWriterSize(files[0], readBytes)
	index, _ := gzip.NewWriterLevel(buffer, gzip.BestSpeed)
	b.index = index
	if err := b.write(files[1], seriesInfo, fmt.Sprint(series, "/", number)); err != nil {
		return err
	}
	err = errors.Join(index.Close(), buffer.Flush(), files[0].Sync(), files[1].Sync())
	for i := 0; i < len(paths) && err == nil; i++ {
		err = cmp.Or(os.Rename(files[i].Name(), paths[i]), dir.Sync())
	}
	return err
}

// SeriesFile describes a back-up in a directory.
type SeriesFile struct {
	Began, Modified time.Time // Began is zero if the file does not tell
	Size            int64
}

// SeriesFiles describes the back-ups that BackupTo has written to a directory, the first one first.
func SeriesFiles(dir string) ([]SeriesFile, error) {
	last, err := countBackups(dir)
	if err != nil {
		return nil, err
	}
	files := make([]SeriesFile, last)
	for i := range files {
		path := backupPath(dir, i+1, "rdb")
		stat, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		files[i] = SeriesFile{Modified: stat.ModTime(), Size: stat.Size()}
		info, _ := infoOf(path) // ReadSeries reports damage
		if seconds, err := strconv.ParseInt(info["ctime"], 10, 33); err == nil {
			files[i].Began = time.Unix(seconds, 0)
		}
	}
	return files, nil
}

// Backups returns the keys of the last back-up in a directory. It checks all files first.
func Backups(dir string) (_ Source, err error) {
	last, err := countBackups(dir)
	if err != nil {
		return nil, err
	}
	return keysOf(ReadSeries(dir, last))
}

// ReadSeries returns the contents of the back-up with the number last in a directory. It checks all files up to that one.
func ReadSeries(dir string, last int) (*Contents, error) {
	if last < 1 {
		return nil, fmt.Errorf("%s has no back-up: there is no file 000001.rdb", dir)
	}
	series, err := seriesOf(backupPath(dir, 1, "rdb"))
	if err != nil {
		return nil, err
	}
	c := &Contents{Keys: func(visit func(*rdb.Key) error) error { return readSeries(dir, last, visit) }}
	for n := 1; n <= last; n++ {
		path := backupPath(dir, n, "rdb")
		info, err := readFile(path, c.count)
		if err != nil {
			return nil, err
		}
		if info[seriesInfo] != fmt.Sprint(series, "/", n) {
			return nil, fmt.Errorf("%s does not follow the back-ups before it", path)
		}
		c.Users = usersIn(info)
	}
	if last > 1 { // a key may be in several files
		c.Count = 0
	}
	return c, nil
}

// readSeries visits each key as the latest file has it. Each file has all libraries.
func readSeries(dir string, last int, visit func(*rdb.Key) error) (err error) {
	later := map[place]bool{}
	for n := last; n > 0 && err == nil; n-- {
		_, err = readFile(backupPath(dir, n, "rdb"), func(k *rdb.Key) error {
			p := place{k.Database, string(k.Name)}
			switch library := k.Type == rdb.Library; {
			case library && n < last, !library && later[p]:
				return nil
			case !library && n > 1:
				later[p] = true
			}
			return visit(k)
		})
	}
	return err
}
