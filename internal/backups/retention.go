package backups

import (
	"context"
	"slices"
	"time"
)

// expired returns the back-ups that retention deletes after newest was made. all are in the order of their IDs.
//
// The last keep scheduled back-ups without damage stay. So does the last one with more than twice as many keys as each of
// those, unless an earlier one has twice as many again. Otherwise the back-ups after a FLUSHALL would displace all
// before it.
func expired(all []Backup, newest string, keep int) (old []Backup, spared *Backup) {
	if !slices.ContainsFunc(all, func(b Backup) bool { return b.ID == newest && b.Damage == "" }) {
		return nil, nil
	}
	var mostKept int64
	for _, b := range slices.Backward(all) {
		switch {
		case b.Kind != Scheduled || b.ID > newest:
		case keep <= 0:
			old = append(old, b)
		case b.Damage == "":
			keep--
			mostKept = max(mostKept, b.Keys)
		}
	}
	for _, b := range old {
		if b.Damage == "" && b.Keys > 2*mostKept && (spared == nil || b.Keys > 2*spared.Keys) {
			spared = &b
		}
	}
	return slices.DeleteFunc(old, func(b Backup) bool { return spared != nil && b.ID == spared.ID }), spared
}

// abandonedAfter is the time without a write after which the objects of an incomplete back-up are deleted.
const abandonedAfter = 24 * time.Hour

// prune deletes the back-ups that have expired after newest was made, and the remains of interrupted ones.
func (p *Place) prune(ctx context.Context, newest string, keep int) (deleted int, spared *Backup, _ error) {
	groups, err := p.groups(ctx, "")
	if err != nil {
		return 0, nil, err
	}
	all, err := p.describeAll(ctx, groups)
	if err != nil {
		return 0, nil, err
	}
	old, spared := expired(all, newest, keep)
	for _, b := range slices.Backward(old) {
		if err := p.remove(ctx, b); err != nil {
			return deleted, spared, err
		}
		deleted++
	}
	return deleted, spared, p.sweep(ctx, groups, newest)
}

// sweep deletes abandoned groups. The time of the newest manifest stands for now, so only the storage's clock counts.
func (p *Place) sweep(ctx context.Context, groups []group, newest string) error {
	i := slices.IndexFunc(groups, func(g group) bool { return g.id == newest })
	if i < 0 {
		return nil
	}
	limit := groups[i].byEnding[manifestEnding].Modified.Add(-abandonedAfter)
	for _, g := range groups[:i] {
		if g.writtenSince(limit) {
			continue
		}
		for ending, o := range g.byEnding {
			if g.has(manifestEnding) && ending != claimEnding {
				continue
			}
			if err := p.delete(ctx, o.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

func (g group) writtenSince(t time.Time) bool {
	for _, o := range g.byEnding {
		if !o.Modified.Before(t) {
			return true
		}
	}
	return false
}
