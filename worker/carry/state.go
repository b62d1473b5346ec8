package carry

import (
	"context"

	"pupil/allreduce"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/net/graph"
	"pupil/worker/optim"
	"pupil/worker/train"
)

// FirstState returns the state before a job's first step.
func FirstState(ctx context.Context, j *setup.Job) (*train.State, error) {
	weights, err := j.FirstWeights(ctx)
	if err != nil {
		return nil, err
	}
	s := &train.State{Network: j.Student, Model: weights}
	if s.Loss, err = j.Loss.NewState(); err != nil {
		return nil, err
	}
	if s.Optimizer, err = optimizerOf(j, s.Model.Params); err != nil {
		return nil, err
	}
	if s.Average, err = averageOf(j, s.Model); err != nil {
		return nil, err
	}
	if err := s.SetWire(formats[j.Spec.Wire], j.Spec.Lanes); err != nil {
		return nil, err
	}
	if rank := j.Spec.GradientRank; rank > 0 {
		if err := s.Compress(rank, j.Spec.ProjectionRank, j.Spec.Student.Freeze, j.Spec.Seed); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// formats are those of the job's wire.
var formats = map[string]allreduce.Format{job.WireInt32: allreduce.Fixed32, job.WireInt16: allreduce.Fixed16}

// averageOf is that of the job, begun at the initial weights, or nil.
func averageOf(j *setup.Job, s *graph.State) (*optim.Average, error) {
	if a := j.Spec.Average; a.Decay > 0 {
		return optim.NewAverage(optim.AverageConfig{Decay: a.Decay, Warmup: a.Warmup}, s.Params, s.Buffers)
	}
	return nil, nil
}
