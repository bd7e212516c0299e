package lsm

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// misedit adds an edit to a key that does not fit its value.
func misedit(t *testing.T, e *Engine, k engine.Key) {
	t.Helper()
	must(t, e.Sync())
	must(t, e.db.Merge(appendKey(nil, &k), appendEdit(nil, nil, []byte("other")), pebble.Sync))
	e.values.forget(&k)
}

// TestDamagedEditIsHealed: a transaction that needs no value can replace or delete a key whose edit does not fit. All
// others fail, and change nothing.
func TestDamagedEditIsHealed(t *testing.T) {
	k, other := enginetest.Key(1, "damaged"), enginetest.Key(2, "other")
	replace := engine.Change{Action: engine.Put, Body: []byte("new")}
	for what, test := range map[string]struct {
		mode   engine.Mode
		change engine.Change
		late   bool // More adds the key
		heals  bool
	}{
		"a put":                  {engine.MetaOnly, replace, false, true},
		"a delete":               {engine.MetaOnly, engine.Change{Action: engine.Delete}, false, true},
		"a put of an added key":  {engine.MetaOnly, replace, true, true},
		"a look":                 {engine.MetaOnly, engine.Change{}, false, false},
		"a look at an added key": {engine.MetaOnly, engine.Change{}, true, false},
		"a put after a read":     {engine.Write, replace, false, false},
	} {
		t.Run(what, func(t *testing.T) {
			fs := vfs.NewCrashableMem()
			e := editing(t, fs, engine.FsyncAlways)
			must(t, putKey(e, k, noise(1, 200)))
			misedit(t, e, k)
			fs = crashed(fs, false)
			must(t, e.Close())
			e = editing(t, fs, engine.FsyncAlways)
			defer func() { must(t, e.Close()) }()

			keys := []engine.Key{other, k}
			if test.late {
				keys = keys[:1]
			}
			done := make(chan struct{})
			txn := &engine.Txn{Keys: keys, Mode: test.mode, Step: &deciding{done: done, decide: func(x *engine.Txn) {
				if test.late {
					if _, ok := x.More(k); !ok {
						return
					}
				}
				x.New[0], x.New[1] = replace, test.change
			}}}
			e.Start(txn)
			<-done
			if !test.heals {
				wantErr(t, "the transaction", txn.Err, engine.ErrCorrupt)
				wantValue(t, e, 2, "other", "")
				return
			}
			must(t, txn.Err)
			want := model{"other": "new", "damaged": string(test.change.Body)}
			maps.DeleteFunc(want, func(_, value string) bool { return value == "" })
			live := int64(0)
			for name, value := range want {
				live += liveBytes(len(name), len(value))
			}
			if got, st := scanned(t, e), e.Stats(); !maps.Equal(got, want) || st.Keys != int64(len(want)) || st.LiveBytes != live {
				t.Errorf("a scan finds %q, and Stats %d keys with %d bytes; want %q with %d", got, st.Keys, st.LiveBytes, want, live)
			}
		})
	}
}

// deciding is the step of a started transaction.
type deciding struct {
	decide func(*engine.Txn)
	done   chan struct{}
}

func (s *deciding) Decide(t *engine.Txn) { s.decide(t) }
func (s *deciding) Done(*engine.Txn)     { close(s.done) }

// TestSalvageWithEdits: Salvage applies edits in tables and in the log. An edit that does not fit costs only its key.
func TestSalvageWithEdits(t *testing.T) {
	fs := vfs.NewCrashableMem()
	e, m := editing(t, fs, engine.FsyncAlways), model{}
	for i := range 20 {
		m.change(t, e, engine.Write, model{"0" + strings.Repeat("k", i): noise(i, 300)})
	}
	for range 2 {
		must(t, e.Sync())
		must(t, e.db.Flush())
		for name, value := range m {
			m.change(t, e, engine.Write, model{name: value + "more"})
		}
	}
	records, err := enginetest.ScanAll(e, enginetest.Place{}, 0, 1000, false)
	must(t, err)
	damaged := records[0].Name
	misedit(t, e, modelKey(damaged))
	delete(m, damaged)
	if edits := e.committer.edits.Load(); edits < 20 {
		t.Fatalf("there are only %d edits", edits)
	}
	dir := t.TempDir()
	_, err = vfs.Clone(crashed(fs, false), vfs.Default, "dir", dir)
	must(t, errors.Join(err, e.Close()))

	var reported string
	got := model{}
	must(t, Salvage(dir, func(_ string, err error) { reported += err.Error() }, func(r engine.Reader) error {
		var names []string
		if r.Each(0, 0, func(k engine.Key, _ engine.Meta) { names = append(names, string(k.Name)) }) == nil {
			t.Error("Each reports no damage")
		}
		for _, name := range names {
			entry, err := r.Get(modelKey(name))
			must(t, err)
			got[name] = string(entry.Value)
		}
		return nil
	}))
	if !maps.Equal(got, m) || !strings.Contains(reported, `an edit of key "`+damaged+`"`) {
		t.Errorf("Salvage finds %d of %d sound keys, and reports %q", len(got), len(m), reported)
	}
}
