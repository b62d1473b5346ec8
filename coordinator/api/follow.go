package api

import (
	"context"
	"errors"
	"math"

	"pupil/internal/job/wire"
)

// Find is the run of a name; nil: there is none.
func (s *Status) Find(run string) *Run {
	for i := range s.Runs {
		if s.Runs[i].Run == run {
			return &s.Runs[i]
		}
	}
	return nil
}

// Report is the run's newest step, as its workers report it.
func (r *Run) Report() wire.Report {
	return wire.Report{
		Step: r.Step, Total: r.Total, Loss: r.Loss, MutualInformation: r.MutualInformation, Seconds: r.StepSeconds,
		Images: int(math.Round(r.ImagesPerSecond * r.StepSeconds)),
	}
}

// Follow calls show with a run, now and after each change, until the run is over, and returns how it stands then. Of a run that is not there it returns nil.
func (c *Client) Follow(ctx context.Context, run string, show func(*Run)) (last *Run, err error) {
	over := errors.New("the run is over")
	err = c.Watch(ctx, func(s *Status) error {
		if last = s.Find(run); last == nil {
			return over
		}
		show(last)
		if last.Phase.Over() {
			return over
		}
		return nil
	})
	if !errors.Is(err, over) {
		return nil, err
	}
	return last, nil
}
