package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"

	"pupil/internal/base/progress"
	"pupil/internal/base/usage"
	"pupil/internal/evaluate"
	"pupil/internal/kernel"
	"pupil/internal/learn/featurecache"
)

// evaluate measures the finished student, and says how to go on if that fails.
func (e *execution) evaluate(ctx context.Context, s *evaluate.Summary) error {
	s.Student = e.place.student()
	tested := e.config.Spec.Dataset.Test != ""
	if tested {
		detail(e.config.Display, "evaluating on the held-out images")
	} else {
		detail(e.config.Display, "there are no held-out images to evaluate on (dataset.test)")
	}
	report, err := e.report(ctx, s.Kernel)
	switch {
	case err == nil:
		s.Report = *report
	case ctx.Err() != nil:
		return fmt.Errorf("training finished, but the evaluation was interrupted; run it with: %s", e.hint())
	case !tested: // Nobody has asked for an evaluation.
		e.config.Display.Notice("no classifier was fitted: " + err.Error())
	case errors.Is(err, usage.Err): // The same command would meet it again.
		return fmt.Errorf("training finished, but %s", err.Error())
	default:
		return fmt.Errorf("training finished, but the evaluation failed: %w\nretry it with: %s", err, e.hint())
	}
	return nil
}

// report concludes the run on the cores that its workers have left. class is that of the run's kernels.
func (e *execution) report(ctx context.Context, class string) (*evaluate.Report, error) {
	defer debug.FreeOSMemory()
	// The run's stored features and answers are of its class. Without these kernels, the evaluation would compute them again.
	if class == "generic" && kernel.Class() != class && !e.config.SharesProcess {
		if err := kernel.Select(class); err != nil {
			return nil, err
		}
	}
	cache, err := featurecache.FromEnvironment(os.Getenv)
	if err != nil {
		return nil, usage.Mark(err)
	}
	run, err := evaluate.Open(ctx, e.place.bucket, e.place.where, "")
	if err != nil {
		return nil, err
	}
	show := e.config.Display.Notice
	if d, ok := e.config.Display.(interface{ Status(text string) }); ok {
		show = d.Status
	}
	status, stop := progress.ReportStatus(show)
	defer stop()
	return run.Conclude(ctx, evaluate.Config{Threads: e.config.Workers * e.config.Threads, Cache: cache, Progress: status})
}
