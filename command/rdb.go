package command

import (
	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/rdb"
)

// ExportCollection returns a collection as an RDB file has it. The result refers to the collection's memory.
func ExportCollection(x collection.Value) *rdb.Value { return datatype.ExportCollection(x) }

// SavedLibraries returns the texts of the libraries in the file that a server has kept with KeepFunctions.
func SavedLibraries(f File) ([]string, error) {
	saved, err := f.Load()
	if err != nil || len(saved) == 0 {
		return nil, err
	}
	return parseLibraries(saved)
}
