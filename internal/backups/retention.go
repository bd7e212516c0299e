package backups

import (
	"context"
	"slices"
	"time"
)

// expired returns the back-ups that retention deletes after newest was made, the latest first. all are in the order of
// their IDs. The last keep scheduled back-ups without damage stay, and so do those of beforeLosses. spared are those that
// stay only for that reason.
func expired(all []Backup, newest string, keep int) (old []Backup, spared []string) {
	var own, intact []Backup // the latest first
	for _, b := range slices.Backward(all) {
		if b.Kind != Scheduled || b.ID > newest {
			continue
		}
		own = append(own, b)
		if b.Damage == "" {
			intact = append(intact, b)
		}
	}
	if len(intact) < keep || intact[0].ID != newest {
		return nil, nil
	}
	precious := beforeLosses(intact[:keep], intact[keep:])
	for _, b := range own {
		switch {
		case b.ID >= intact[keep-1].ID:
		case slices.Contains(precious, b.ID):
			spared = append(spared, b.ID)
		default:
			old = append(old, b)
		}
	}
	return old, spared
}

// beforeLosses returns the IDs of the last two older back-ups before each loss of keys, so that the back-ups after a
// FLUSHALL do not displace all before it. One is not enough, because it may have run during the loss. Both lists have the
// latest back-up first.
//
// A loss follows a back-up that has more than twice as many keys as the smallest kept one and as each one between. So
// their number grows only with the logarithm of the keys. The smallest counts, because a restore may be under way.
func beforeLosses(kept, older []Backup) (ids []string) {
	later := kept[0].Keys
	for _, b := range kept {
		later = min(later, b.Keys)
	}
	for i, b := range older {
		if b.Keys > 2*later {
			ids = append(ids, b.ID)
			if i+1 < len(older) {
				ids = append(ids, older[i+1].ID)
			}
		}
		later = max(later, b.Keys)
	}
	return ids
}

// abandonedAfter is the time without a write after which the objects of an incomplete back-up are deleted.
const abandonedAfter = 24 * time.Hour

// prune deletes the back-ups that have expired after newest was made, and the remains of interrupted ones. keep is
// at least 1.
func (p *Place) prune(ctx context.Context, newest string, keep int) (deleted int, spared []string, _ error) {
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
