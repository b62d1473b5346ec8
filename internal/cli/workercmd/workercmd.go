// Package workercmd runs a whole command of the worker, such as eval or export, for the coordinator. The result is the JSON on its standard output.
// Its notes and its error come as JSON lines on standard error.
package workercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/pause"
	"pupil/internal/base/system"
)

// Find returns the path of the worker's executable: the given one, or else the one next to this program. PATH is not searched, since other
// programs have that name too.
func Find(given string) (string, error) {
	if given != "" {
		return given, nil
	}
	self, err := system.Executable()
	if err != nil {
		return "", fmt.Errorf("find the worker binary: %w; set its path with --worker-binary", err)
	}
	path := filepath.Join(filepath.Dir(self), "worker"+system.ProgramEnding)
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("there is no worker next to %s; install it there, or set its path with --worker-binary", self)
	}
	return path, nil
}

// Environment is this process's environment without the name of its configuration file, whose keys a worker does not know.
func Environment() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "PUPIL_CONFIG=") })
}

// Command is one call of the worker.
type Command struct {
	Binary   string // as Find takes it
	Args     []string
	Env      []string          // added to Environment
	Detached bool              // Ctrl-C in the terminal does not reach it, but Ctrl-Z does
	Out      io.Writer         // may be nil, like Note
	Note     func(text string) // gets the worker's notes
}

// Refusal is the error of a worker that has ended by itself, with a message.
type Refusal struct {
	Message string
	Code    int // of its exit
}

func (r *Refusal) Error() string { return r.Message }

// Run waits for the command to end.
func (c Command) Run(ctx context.Context) error {
	binary, err := Find(c.Binary)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, binary, c.Args...)
	cmd.Env, cmd.Stdout = slices.Concat(Environment(), c.Env, []string{callerVariable + "=coordinator"}), c.Out
	if c.Detached {
		cmd.SysProcAttr = system.OwnGroup()
	}
	kills := system.CountKills()
	messages, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("start %s: %w; set the worker's path with --worker-binary", binary, err))
	}
	if c.Detached {
		defer pause.Include(cmd.Process.Pid)()
	}
	said := c.listen(messages)
	err = cmd.Wait()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && ctx.Err() == nil {
		if how := kills.Explain(exit, said); how != "" {
			return fmt.Errorf("the worker %s; give it more, or set GOMAXPROCS=1 so that it works on fewer images at once", how)
		} else if exit.Exited() {
			return &Refusal{cmp.Or(said, err.Error()), exit.ExitCode()}
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}
