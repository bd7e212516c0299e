// Package system holds what a node needs from the operating system: open files, ports, a
// lock on the data directory, files that are replaced as a whole, a log that may be a slow
// pipe or a file, messages to systemd, and the socket for a container's health check.
//
// It owns the differences between operating systems. It must not know the configuration, nor
// what the node does with what it gets here.
//
// Invariant: logging never waits long for a reader, and a file that [ReplaceFile] writes has
// its old content or its new one, whenever the machine stops.
package system
