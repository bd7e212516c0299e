package datatype

// Flag is a property of a command.
type Flag uint64

// The flags that commands on values have. Package command has further ones, from NextFlag on.
const (
	// COMMAND shows these, as Redis does.
	Write Flag = 1 << iota
	ReadOnly
	DenyOOM
	Admin
	NoScript
	Blocking
	Fast
	Movable

	// MetaOnly says that the handler does not read old values, only whether they exist and when they expire.
	// Row.Reads lists exceptions.
	MetaOnly
	// MayReplicate says that the command is no write but has an effect on other nodes, so CLIENT PAUSE WRITE holds it
	// too. If it has keys (EVAL), it may change them.
	MayReplicate
	// Extension says that Redis 7.0 does not have the command.
	Extension
	// Typed says that the command works on collections, so it needs the log of its slot in a cluster.
	Typed
	// Batchable says that the handler is quick and uses nothing but the value of its only key, so it can run in a batch.
	Batchable
	// BatchableLocally is Batchable for a standalone node only. A member of version 0.2.0 would reject such a batch.
	BatchableLocally
	// Partial says that the handler uses only a part of the string under its only key. It changes it with edit.
	Partial
	// NoTouch says that the command does not count as an access to its keys.
	NoTouch

	// NextFlag is the first bit that this package does not use.
	NextFlag
)
