//go:build unix

package main

import (
	"os"
	"syscall"
)

// become replaces this process with a program, so that signals, terminals and exit codes need no forwarding. It returns only if that fails.
func become(program string, args []string) error { return syscall.Exec(program, args, os.Environ()) }
