package exact

import (
	"slices"
	"strings"

	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// Version 0.2.0 has the logs, but cannot read all that this version can write into them: see replica.Store.Advance. A
// cluster advances to the new formats in three steps.
//
//  1. A survey finds that the logs are on, and that every member knows versionAdvanced. The answers must be those of one
//     survey, because a member may have gone back since an earlier one.
//  2. The node gives its directory the new format, and saves the stage advanced. So does each node that hears of that stage.
//  3. The node uses the new formats when the members that it reaches have saved the stage, too. It also does so after a
//     restart, and after the first request of a node that uses them.
//
// From step 3 on, all requests of the node have versionAdvanced. Version 0.2.0 rejects these, and this version rejects
// them before step 2. So a node never stores what it cannot read, whatever the sender believes about it.

var errOlder = &Error{"CLUSTERDOWN this node runs version 0.2.0, which cannot read the data of its cluster: upgrade it; " +
	"nothing was applied"}

// rejectsVersion reports whether an error is the answer of version 0.2.0 to a message of versionAdvanced.
func rejectsVersion(err error) bool {
	return err != nil && strings.Contains(err.Error(), slotlog.ErrFormat.Error())
}

// requestVersion returns the version for a message with requests. It must be called after they were encoded.
func (l *Log) requestVersion() byte {
	if l.advanced.Load() {
		return versionAdvanced
	}
	return version
}

// heardVersion notes whether a member runs version 0.2.0.
func (l *Log) heardVersion(id ring.ID, older bool) {
	l.mu.Lock()
	changed := l.older[id] != older
	l.older[id] = older
	l.mu.Unlock()
	if !changed {
		return
	}
	l.agree()
	if older && l.Excludes(id) {
		l.o.Log.Error("a member runs version 0.2.0, which cannot read this cluster's data, and gets none: upgrade it", "id", id.String())
	}
}

// knows reports whether a node is a member of the cluster that the saved stage belongs to. A node that is joining a
// cluster must not bring the stage of its former one along.
func (l *Log) knows(id ring.ID) bool {
	v := l.view.Load()
	return v != nil && l.ready.Load() && slices.Contains(v.Members, id)
}

// stageFor returns the stage that this node reports to another one in a message of a version.
func (l *Log) stageFor(id ring.ID, messageVersion byte) byte {
	reached := l.saved.Load().stage
	if messageVersion != versionAdvanced || !l.knows(id) {
		reached = min(reached, on)
	}
	return byte(reached)
}

// allUpgraded reports whether all members have answered a survey of versionAdvanced.
func allUpgraded(v *View, reports []*report) bool {
	for _, id := range v.Members {
		upgraded := slices.ContainsFunc(reports, func(r *report) bool { return r.id == id && r.upgraded })
		if !upgraded && id != v.Self && !slices.Contains(v.Gone, id) {
			return false
		}
	}
	return true
}

// wantAdvance makes the next tick take step 2.
func (l *Log) wantAdvance() {
	if l.saved.Load().stage != advanced {
		l.wantsAdvance.Store(true)
		l.tickNow.Set()
	}
}

// takesAdvanced reports whether this node may store the requests of a message of versionAdvanced. If it may not, it
// prepares for that.
func (l *Log) takesAdvanced(from ring.ID) bool {
	if !l.advanced.Load() && l.knows(from) {
		l.wantAdvance()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.advance()
	}
	return l.advanced.Load()
}

// advancing reports whether this node is between steps 2 and 3.
func (l *Log) advancing() bool { return l.saved.Load().stage == advanced && !l.advanced.Load() }

// othersAdvanced reports whether the members that can be reached have taken step 2, or never will. The caller must hold mu.
func (l *Log) othersAdvanced(v *View) bool {
	return !slices.ContainsFunc(v.Members, func(id ring.ID) bool {
		return id != v.Self && l.up(v, id) && l.stages[id] != advanced && l.stages[id] != absent && !l.older[id]
	})
}

// advance takes step 3, if step 2 is done. The caller must hold mu.
func (l *Log) advance() {
	if l.saved.Load().stage == advanced {
		l.advanced.Store(true) // before any value has a new format
		l.o.Store.Advance()
	}
}

// retreat ends the use of the new formats, because this node has dropped its logs and joined another cluster.
func (l *Log) retreat() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.o.Store.Retreat()
	l.advanced.Store(false)
}
