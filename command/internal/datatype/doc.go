// Package datatype implements the commands on values: strings, bitmaps, HyperLogLogs, hashes, lists, sets, sorted sets,
// geo indexes and streams, and those on keys of any type, such as DEL, EXPIRE, SORT and DUMP.
//
// A handler only replies and decides. It runs while its keys are locked, reads their values and sets new ones. It gets a
// [Call], which leads to no client, connection, server or other node. So the same handler serves a standalone node, a
// cluster, a transaction, a script and a batch. Package command may run it again and drop the results of the first run.
// Keyspace events and waits are therefore results in the Call too, and the caller carries them out.
//
// A new command needs a [Row] in the file of its type, and a handler:
//
//	{Name: "getrange", Arity: 4, Flags: ReadOnly, Access: "RO access", Run: cmdGetRange, …}
//
//	func cmdGetRange(c *Call) {
//		start, end := c.IntArg(2), c.IntArg(3)
//		if c.Failed {
//			return
//		}
//		v, _ := c.Get(0)
//		c.W.Bulk(substring(v, start, end))
//	}
//
// args.go reads arguments and options, collections.go opens and stores collections, events.go collects keyspace events,
// and blocking.go explains commands that wait. Tests of whole commands are in package command.
//
// Invariant: a handler writes exactly one reply, or asks for a wait.
package datatype
