package newjob

import (
	"cmp"
	"context"
	"time"

	"pupil/coordinator/recipe"
	"pupil/internal/app/extract"
)

// machine is where the long computations of planning run, unless a cluster takes them.
type machine interface {
	// extract runs the draft's teacher on the training images in the workspace, or on a sample of them.
	extract(ctx context.Context, d draft, o extract.Options, c extract.TeachConfig) (pass, error)

	// quantizes reports whether a network is faster in int8.
	quantizes(model *recipe.Model) bool

	// int8Change returns by what share of their length int8 changes a teacher's features, or 0 if that is known to be little.
	int8Change(ctx context.Context, o extract.Options) (float64, error)

	// timeSteps trains the probe's job for a short while, with some overrides.
	timeSteps(ctx context.Context, p probe, overrides []string) (stepTime, error)

	now() time.Time
}

// pass is the result of a teacher's pass over images.
type pass struct {
	*extract.Result
	sample bool // the teacher was given only a sample of the job's images
}

// speed is what a plan must know of its site.
type speed struct {
	machines recipe.Requirements // with only the fields that describe those that will run the job
	power    float64             // the threads of all of them, over this machine's cores
	others   bool                // they are not just this machine, so they lack its cached features

	cores   int     // of this machine, in whose minutes all paces are given
	speedup float64 // how many times as fast as this machine a teacher runs

	deferred bool // planning extracts features only from a sample, and leaves the rest to the run
	uploads  bool // a model must be sent to the site before it can be tried
	outdated bool // the cluster takes no part in the trials, and only the workers that train extract features
	measured bool // the run's own machines have been timed
}

// speedOf is the speed of a machine with some cores and some bytes of memory and cache, which plans for the machines of a Config.
func speedOf(c Config, cores int, memory, cache int64) speed {
	m := recipe.Requirements{Workers: max(1, c.Workers), Threads: cmp.Or(c.Cores, cores), Cores: c.Threads, Network: c.Network, Memory: c.Memory, Cache: cache}
	if m.Measuring = min(m.Threads, cores); c.Cores == 0 {
		m.Memory = cmp.Or(c.Memory, memory)
	}
	return speed{machines: m, power: float64(m.Workers*m.Threads) / float64(cores), others: m.Workers > 1 || c.Cores > 0, cores: cores, speedup: 1}
}
