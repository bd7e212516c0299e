// Package vm is a register machine for Lua 5.1. It has the values, the tables and the meter, but no libraries.
//
// Errors are panics, which Machine.Run and Machine.ProtectedCall catch. A coroutine has its own stack, but no
// goroutine. docs/internals/lua.md explains the design.
//
// Invariant: all work and all allocations that a script causes are reported to the meter first, with Spend and Allocate.
package vm
