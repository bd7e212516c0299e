package integration

import "time"

// shrinkTimeout is for one mismatch.
const shrinkTimeout = 8 * time.Second

// flatten returns the steps of units.
func flatten(units []unit) []step {
	var steps []step
	for _, u := range units {
		steps = append(steps, u...)
	}
	return steps
}

// shrink looks for fewer units that end with a mismatch of the same command, by leaving out smaller and smaller
// parts. It returns the shortest list that it finds in time, and its mismatch.
func (p *pair) shrink(f family, units []unit, m *mismatch, proto int, seed uint64) ([]unit, *mismatch) {
	deadline := time.Now().Add(shrinkTimeout)
	units = cutAfter(units, m.at)
	fails := func(try []unit) *mismatch {
		again, err := p.run(f, flatten(try), proto, seed)
		if err != nil || again == nil || again.step.String() != m.step.String() {
			return nil
		}
		return again
	}
	best := m
	for part := len(units) / 2; part >= 1; {
		smaller := false
		for from := 0; from < len(units) && time.Now().Before(deadline); {
			to := min(from+part, len(units))
			try := append(append([]unit(nil), units[:from]...), units[to:]...)
			if again := fails(try); again != nil {
				units, best, smaller = cutAfter(try, again.at), again, true
			} else {
				from = to
			}
		}
		if !smaller || part > len(units) {
			part /= 2
		}
		if time.Now().After(deadline) {
			break
		}
	}
	return units, best
}

// cutAfter removes the units after the one with step number at.
func cutAfter(units []unit, at int) []unit {
	n := 0
	for i, u := range units {
		n += len(u)
		if n > at {
			return append([]unit(nil), units[:i+1]...)
		}
	}
	return append([]unit(nil), units...)
}
