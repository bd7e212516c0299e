// Package conf is the configuration of a node: which keys there are, where their values come from, and
// what they are now.
//
// It owns the table of keys (table.go). Flags, environment variables, the config file, the help,
// CONFIG GET and CONFIG SET all derive from its rows. [Load] reads defaults, file, environment and
// flags, in this order, and reports all faults at once. While the node runs, [Live] holds the
// configuration as snapshots, which are replaced and never changed.
//
// The config file is JSON or a redis.conf. Flags and the lines of a redis.conf are directives. Those that
// are not keys are ignored or refused (redis_names.go), and a few get their meaning only together
// (redis_meaning.go).
//
// It must not know the rest of the program. It opens no port, reads no certificate and logs nothing.
// Its caller passes in arguments, environment, files and the size of the machine.
//
// Invariant: a [Config] that this package returns has passed all checks, and never changes.
package conf
