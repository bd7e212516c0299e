package repair

import (
	"context"
	"fmt"

	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// pullWorkers is the number of slots that one call of Pull compares at the same time.
const pullWorkers = 16

// Pull fetches the records of some slots that a member has and this node lacks, and waits for that. The slots must be
// ascending.
func (r *Repair) Pull(ctx context.Context, from ring.ID, slots []uint16) error {
	ctx, end := r.untilClose(ctx)
	defer end()
	x := r.exchangeWith(ctx, from)
	x.limit, x.pullOnly = r.entropyLimit, true
	apart, err := x.differing(slots)
	if err != nil {
		return err
	}
	return task.Each(ctx, r.o.Tasks, pullWorkers, apart, func(ctx context.Context, slot uint16) error {
		_, err := x.slot(ctx, slot) // a record that cannot be moved is logged, and must not hide all other keys
		if err != nil {
			return fmt.Errorf("cannot fetch slot %d from member %s: %w", slot, from.Short(), err)
		}
		return nil
	})
}
