package newjob

import (
	"context"
	"fmt"
	"time"

	"pupil/coordinator/job"
	"pupil/internal/app/dryrun"
	"pupil/internal/app/extract"
	"pupil/internal/base/system"
	"pupil/internal/kernel"
	"pupil/internal/kernel/transformer"
	"pupil/storage/diskcache"
)

// host is all that a plan takes from this machine. Tests replace it with a script.
var host = struct {
	now        func() time.Time
	cores      int
	memory     int64
	cache      func() int64
	teach      func(extract.Options, context.Context, extract.TeachConfig) (*extract.Result, error)
	step       func(*job.Spec, time.Duration) (seconds, teacher float64) // nil: a worker runs the job
	int8Pays   func(isTransformer bool) bool
	int8Change func(context.Context, extract.Options) (float64, error)
}{
	now: time.Now, cores: system.Cores(), memory: system.Memory(), teach: extract.Options.Teach,
	cache: func() int64 { return diskcache.New("", diskcache.DefaultSize, nil).Capacity() },
	int8Pays: func(isTransformer bool) bool {
		return isTransformer && transformer.QuantizingPays() || !isTransformer && kernel.QuantizingPays()
	},
	int8Change: func(ctx context.Context, o extract.Options) (float64, error) {
		j, err := o.Open(ctx)
		if err != nil {
			return 0, err
		}
		change, err := dryrun.Job{Job: j}.QuantizedChange(ctx)
		if err != nil {
			return 0, fmt.Errorf("measure the effect of int8 on the teacher: %w", err)
		}
		return change.Median, nil
	},
}
