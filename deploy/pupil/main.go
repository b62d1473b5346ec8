// Pupil is the program for one machine. It hands each command to coordinator or worker, which must be in its folder; see package front.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"

	"pupil/internal/base/front"
	"pupil/internal/base/system"
)

func main() {
	err := become(front.Program(os.Args[1:]))
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(exit.ExitCode())
	} else if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", front.Name, err)
		os.Exit(1)
	}
}

// become replaces this process with a program, so that signals, terminals and exit codes need no forwarding. It does not search PATH, where worker may be
// somebody else's program.
func become(program string) error {
	self, err := system.Executable()
	if err != nil {
		return err
	}
	path := filepath.Join(filepath.Dir(self), program+system.ProgramEnding)
	if _, err := os.Stat(path); err != nil {
		return fmt.Errorf("%w; keep pupil, coordinator and worker in one folder, and link to pupil if you need it elsewhere", err)
	}
	environment := append(os.Environ(), front.Variable+"=1")
	if runtime.GOOS != "windows" {
		return fmt.Errorf("start %s: %w", path, syscall.Exec(path, os.Args, environment))
	}
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM) // the child gets these too, and needs time to save its work
	return (&exec.Cmd{Path: path, Args: os.Args, Env: environment, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}).Run()
}
