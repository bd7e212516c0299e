// Package overview gathers the state of a cluster, or of a standalone node, as a Redis client of each member.
// "rldb status", "rldb top" and the console show what it returns.
//
// It must not know how a node works, or how the state is shown. It keeps these invariants:
//
//   - A figure that a member does not report is nil, and is never taken for a good value.
//   - Members are asked in parallel, and none delays the result by more than Options.Timeout.
//   - It changes nothing on the members, except through Client.Do.
//
// All strings come from the members or from their clients. They may have any bytes, so escape them for display.
package overview
