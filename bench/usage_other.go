//go:build !linux

package main

import "time"

// exactTime returns 0: the benchmark runs only on Linux.
func exactTime(int) time.Duration { return 0 }
