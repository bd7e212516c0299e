package engine

// This file keeps names of version 0.1.0 working.

// Blind is the mode of a write that needs no old value.
//
// Deprecated: Use [MetaOnly].
const Blind = MetaOnly

// Unmarked returns the error for a directory that has a file but no [MarkFile].
//
// Deprecated: Wrap [ErrDirectory].
func Unmarked(dir, file string) error { return unmarked(dir, file) }
