package local

import (
	"context"
	"runtime/debug"

	"pupil/internal/job"
	"pupil/internal/teach/dryrun"
)

// Refusal says why a worker would not take a job whose data and weights can be reached from here, or returns "" if it would.
func Refusal(ctx context.Context, jobFile string, overrides []string) (string, error) {
	spec, err := job.Load(jobFile, overrides)
	if err != nil {
		return err.Error(), nil
	}
	return dryRun(ctx, spec)
}

func dryRun(ctx context.Context, spec *job.Spec) (refusal string, err error) {
	defer debug.FreeOSMemory() // the workers need it for their own copies of the networks
	j, err := dryrun.Open(ctx, spec)
	if err == nil {
		_, err = j.Networks(0, "")
	}
	if err != nil && ctx.Err() == nil {
		return err.Error(), nil
	}
	return "", context.Cause(ctx)
}
