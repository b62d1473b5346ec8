package project

import (
	"context"
	"errors"
	"os"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/local"
	"pupil/internal/job/wire"
)

// ShortRuns returns the Train of a planner's config, which starts a local run for each.
func ShortRuns(c plan.Config) func(context.Context, plan.ShortRun) error {
	return func(ctx context.Context, t plan.ShortRun) error {
		_, err := local.Run(ctx, local.Config{
			Spec: t.Spec, Program: os.Args[0], LogLevel: "warn", Hint: "the same command", Storage: t.Folder, Workers: 1, MinWorkers: 1, Threads: t.Threads,
			WorkerBinary: c.WorkerBinary, Version: c.Version, Display: steps(t.Step), Logger: c.Logger, OnlySteps: true,
		}, t.Stop)
		if failure, ok := errors.AsType[*local.Failure](err); ok {
			return errors.New(failure.Reason)
		}
		return err
	}
}

// steps is a display that shows nothing, and passes the steps on.
type steps func(wire.Report)

func (s steps) Progress(r wire.Report) { s(r) }
func (steps) Notice(string)            {}
func (steps) Close()                   {}
