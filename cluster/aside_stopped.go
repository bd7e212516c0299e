package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// SetAsideFiles returns the paths of the files with keys that the node of a data directory has set aside. Those in
// unmerged may have the only copy of keys. Those in oldCopies have what it held before it was filled from the others.
func SetAsideFiles(dir string) (unmerged, oldCopies []string, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, asideDir))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil, nil
	}
	for _, e := range entries {
		path := filepath.Join(dir, asideDir, e.Name())
		switch {
		case !strings.HasSuffix(e.Name(), ".rdb"): // an unfinished file, whose keys the node still has
		case strings.HasPrefix(e.Name(), oldCopyPrefix):
			oldCopies = append(oldCopies, path)
		default:
			unmerged = append(unmerged, path)
		}
	}
	return unmerged, oldCopies, err
}
