// Package delta encodes the difference between two values, so that a small change of a large value takes few bytes.
//
// An edit (edit.go) turns one value into another. A list (list.go) has the edits of several entries, as an engine logs
// them. The package is pure, and must not know what a value means. docs/internals/engines.md describes both formats.
package delta
