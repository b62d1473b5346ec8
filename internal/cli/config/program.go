package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/base/version"
	"pupil/internal/task/comparison"
)

// The programs' exit codes, which scripts may rely on.
const (
	ExitDone   = 0
	ExitFailed = 1
	ExitUsage  = 2

	ExitCancelled = 3 // see ErrCancelled
	ExitKeep      = 4 // see ErrKeep
	ExitShort     = 5 // see ErrShort
	ExitUnjudged  = 6 // see ErrUnjudged
)

// Program is the coordinator or the worker.
type Program struct {
	Root *cobra.Command

	// Run executes a tree of commands in the way that the program's own need, and returns the exit code. The tree is Root, or that of pupil.
	Run func(root *cobra.Command) int
}

// Main runs the program under its own name.
func (p Program) Main() int { return p.Run(p.Root) }

// Usage marks an error as wrong use, for the exit code. nil stays nil.
func Usage(err error) error { return usage.Mark(err) }

// Usagef formats a new usage error.
func Usagef(format string, args ...any) error { return usage.Mark(fmt.Errorf(format, args...)) }

// Args requires n arguments. what describes them in the error.
func Args(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return Usagef("%s needs %s; see %s --help", cmd.CommandPath(), what, cmd.CommandPath())
		}
		return nil
	}
}

// OutlivePipes turns a broken pipe into a write error instead of a fatal signal. Ctrl-C also ends a tee that reads the output, and the command still needs
// time to save its work.
func OutlivePipes() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }

// KeepAwake keeps the machine from sleeping while one of the named commands runs. Commands that mostly wait, such as servers, should let it sleep.
func KeepAwake(parent *cobra.Command, names ...string) {
	for _, cmd := range parent.Commands() {
		KeepAwake(cmd, names...)
		if run := cmd.RunE; run != nil && slices.Contains(names, cmd.Name()) {
			cmd.RunE = func(cmd *cobra.Command, args []string) error {
				defer system.KeepAwake()()
				return run(cmd, args)
			}
		}
	}
}

// Execute runs a program's root command and returns its exit code. It adds the flags that all programs have, applies
// environment and file to a command's flags, then calls ready, which may be nil, and then the command.
func Execute(ctx context.Context, root *cobra.Command, ready func() error) int {
	system.Prepare()
	root.Version = version.Line()
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	root.SilenceUsage, root.SilenceErrors = true, true
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		if err := Apply(cmd); err != nil {
			return Usage(err)
		}
		keepPrivate(cmd, args)
		if ready != nil {
			return ready()
		}
		return nil
	}
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if name := cmd.Flags().Arg(0); cmd == root && root.HasSubCommands() && name != "" && child(root, name) == nil {
			return unknownCommand(root, name) // the flag belongs to that command
		}
		return withNamesake(cmd, Usagef("%w; see %s --help", err, cmd.CommandPath()))
	})
	AddFlags(root)
	if root.HasSubCommands() {
		root.AddCommand(manCommand(root))
	}
	refuseUnknown(root)
	serveParent(root)
	guard(root)
	var helpErr error
	setHelp(root, &helpErr)
	stop := mindMemory(ctx, root.ErrOrStderr())
	err := root.ExecuteContext(ctx)
	stop()
	err = cmp.Or(err, helpErr)
	if err == nil {
		return ExitDone
	}
	message := plain.Short(paths(err.Error()))
	if caller, ok := root.ErrOrStderr().(interface{ Fail(message string) }); ok { // another program, which takes the error apart from other text
		caller.Fail(message)
	} else {
		fmt.Fprintf(root.ErrOrStderr(), "%s: %s\n", root.Name(), message)
	}
	switch {
	case errors.Is(err, ErrCancelled):
		return ExitCancelled
	case errors.Is(err, ErrKeep):
		return ExitKeep
	case errors.Is(err, ErrUnjudged):
		return ExitUnjudged
	case errors.Is(err, ErrShort):
		return ExitShort
	case errors.Is(err, usage.Err):
		return ExitUsage
	}
	return ExitFailed
}

// ErrCancelled marks an error after which a supervisor must not start the command again.
var ErrCancelled = errors.New("--keep-cancelled leaves it so; to continue it, repeat the command without that flag")

// ErrKeep ends a comparison that advises keeping the old model, so that a script can tell this from a failure.
var ErrKeep = errors.New("the old model should be kept")

// ErrUnjudged ends a comparison that cannot say whether the new model is good enough.
var ErrUnjudged = errors.New("the new model could not be judged, so it should not be shipped")

// Decided returns the error with which a comparison ends. It is nil only if the decision is to ship.
func Decided(decision string) error {
	switch decision {
	case comparison.Ship:
		return nil
	case comparison.Keep:
		return ErrKeep
	}
	return ErrUnjudged
}

// ErrShort ends a command that has delivered a model without the accuracy that was asked for, or beyond a limit.
var ErrShort = errors.New("the model was delivered")

// Short returns an ErrShort that says how a model falls short, or nil for "".
func Short(shortfall string) error {
	if shortfall == "" {
		return nil
	}
	return fmt.Errorf("%w, but %s", ErrShort, shortfall)
}

var escaped = regexp.MustCompile(`file://(/\S*%[0-9A-F]{2}\S*)`)

// paths rewrites escaped file URLs as paths: file:///my%20photos/100%25 becomes /my photos/100%.
func paths(message string) string {
	return escaped.ReplaceAllStringFunc(message, func(address string) string {
		path, err := url.PathUnescape(strings.TrimPrefix(address, "file://"))
		if err != nil {
			return address
		}
		return system.FilePath(path)
	})
}
