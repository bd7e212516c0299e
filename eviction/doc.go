// Package eviction decides which keys a node removes at its memory limit, by Redis's policies. It is pure: it
// must not know engines, commands or nodes.
//
// Each key has a [Use] of three bytes: the time of its last access, or a counter of accesses that grows
// logarithmically and decays. The caller samples some keys, a [Policy] scores them, and a [Pool] keeps the best
// candidates from one sample to the next.
package eviction
