package exact

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// TestALeaderLacksAParkedValue checks that the leader gives way to an owner that may have the value, once for each job.
func TestALeaderLacksAParkedValue(t *testing.T) {
	for name, again := range map[string]bool{"first time": false, "again": true} {
		onRig(t, name, func(t *testing.T, r *rig) {
			k := engine.Key{Hash: engine.Hash([]byte("k")), Name: []byte("k")}
			value := record.NewValue([]byte("v"), 0)
			value.Dot = record.Dot{Actor: 7, HLC: 7}
			claim := replica.AppendClaim(nil, k, &slotlog.Claim{Moving: true, Parked: true, Value: &value}, r.log.now(), 0)
			r.log.logged.Apply(&replica.Sent{Changes: claim, Done: applied(func(replica.Applied, error) {})})
			l, j := r.leads(), r.job("job")
			j.damaged = again
			r.s.own.push(j)
			r.s.acquired = true // so nothing follows
			r.s.move(l, j, []engine.Key{k}).begin()
			synctest.Wait()
			err, ended := r.ended["job"]
			if ended != again || again && !errors.Is(err, engine.ErrCorrupt) || l.ended == again || r.s.state.Incomplete == again {
				t.Errorf("the job has ended: %v, with %v; the term has ended: %v; the state is %+v", ended, err, l.ended, r.s.state)
			}
		})
	}
}
