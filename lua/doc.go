// Package lua runs scripts in Lua 5.1, with the libraries and the restrictions of Redis 7.0.
//
// Compile makes a Script, which any number of States can run at the same time. A State is an
// interpreter, and runs one script after another. The script calls commands by means of a Host. The
// package is pure: it must not know what commands do, what a key is, or who reads the result.
//
// This package has the libraries. The language is in the internal packages syntax, compile and vm:
// see docs/internals/lua.md.
//
// Invariant: no script can end the process, or use time, memory or stack without a bound. Each library
// function reports its work to the machine with Spend, and its memory with Allocate.
package lua
