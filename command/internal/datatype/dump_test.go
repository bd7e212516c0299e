package datatype

import (
	"bytes"
	"errors"
	"testing"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/rdb"
)

// FuzzRestore checks that all values which package rdb accepts become intact collections.
func FuzzRestore(f *testing.F) {
	log := &rdb.Log{Entries: []rdb.Entry{{ID: rdb.ID{Ms: 1}, Fields: [][]byte{{'f'}, {'v'}}}}, Last: rdb.ID{Ms: 2}, Added: 1,
		Groups: []rdb.Group{{Name: []byte("g"), Consumers: []rdb.Consumer{{}}, Pending: []rdb.Pending{{ID: rdb.ID{Ms: 1}}}}}}
	for _, v := range []rdb.Value{{Type: rdb.Stream, Log: log}, {Type: rdb.SortedSet, Items: [][]byte{{'a'}}, Scores: []float64{1}}} {
		var file bytes.Buffer
		w := rdb.NewWriter(&file)
		if err := errors.Join(w.Key(0, nil, 0, rdb.Dump(&v)), w.Close()); err != nil {
			f.Fatal(err)
		}
		f.Add(file.Bytes())
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		parseOldDump(file)
		k, err := rdb.NewReader(bytes.NewReader(file), func() int64 { return 0 }).Next()
		if err != nil || k.Empty() || k.Type == rdb.String || k.Type > rdb.Stream {
			return
		}
		if kind, x := FillCollection(&k.Value, func(collection.Value) {}); !isWhole(kind, x.Append(nil)) {
			t.Errorf("%+v is damaged", k.Value)
		}
	})
}
