package replica

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// TestReadStoppedFinishesCommittedGroups stops a node whose slots have intents: these change a value, and move one with pages.
func TestReadStoppedFinishesCommittedGroups(t *testing.T) {
	short, long := randomBytes(2000), randomBytes(300_000)
	for name, test := range map[string]struct {
		value    []byte
		step     stepFunc
		database uint8
		want     []byte
	}{
		"change": {short, func(x *Txn) { x.Edit(0, x.Size(0), []byte("!")) }, 1, append(bytes.Clone(short), '!')},
		"move":   {long, func(x *Txn) { x.Move(0, 1) }, 2, long},
	} {
		o := openOwners(t, true)
		o.write("k", func(x *Txn) { x.Edit(0, 0, test.value) })
		d := o.newDraft(1 << 20)
		if err := d.run(test.step); err != nil {
			t.Fatal(err)
		}
		d.prepare()
		want := func(database uint8, value []byte, fault string) {
			t.Helper()
			keys, faults := 0, ""
			err := ReadStopped(o.leader.plain.Reader(true), 1e12, func(k *StoppedKey) error {
				keys++
				if k.Database != database || !bytes.Equal(k.String, value) {
					t.Errorf("%s: database %d has %d bytes, want %d in %d", name, k.Database, len(k.String), len(value), database)
				}
				return nil
			}, func(line string) { faults += fmt.Sprintln(line) })
			if err != nil || keys != 1 || !strings.Contains(faults, fault) || fault == "" && faults != "" {
				t.Errorf("%s: %d keys, faults %q, %v", name, keys, faults, err)
			}
		}
		want(1, test.value, "being committed")
		commit := slotlog.Commit{Slots: []uint16{KeyIn(1, nil).Slot}}
		o.leader.Commit(someGroup, commit, &Journal{Version: o.state.Version}, func(engine.Position, error) {})
		want(test.database, test.want, "")
	}
}
