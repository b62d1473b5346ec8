package plan

import (
	"context"
	"errors"
	"fmt"

	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/shrinker"
	"pupil/internal/base/usage"
	"pupil/internal/teach/dryrun"
	"pupil/storage"
)

// cutToLimit returns the stock student as --max-mb allows it, and what it then costs. One that is too large is cut, and saved in the workspace.
func (p planner) cutToLimit(ctx context.Context, d draft, whole *recipe.Model, c candidate) (*recipe.Model, candidate, error) {
	if !exceeds(c.megabytes, p.MaxMegabytes) {
		return whole, c, nil
	}
	bar := p.Progress("cutting the student", "steps")
	defer bar.Close()
	surveyed, err := shrinker.SurveyStart(ctx, p.work.place(whole), d.split.train.data, bar.Set)
	if err != nil {
		return nil, c, err
	}
	size, n := limits{megabytes: p.MaxMegabytes}, c.network
	n.Size = leastInput
	percent, c, err := size.largest(1, 99, func(percent int) (dryrun.Student, error) {
		surveyed.KeepWeights(float64(percent) / 100)
		cut, err := surveyed.Sketch(1)
		n.Widths = cut.Widths
		return n, err
	})
	if err != nil {
		return nil, c, err
	} else if !size.allow(c) {
		return nil, c, usage.Errorf("--max-mb %g is too low: the deepest cut needs --max-mb %g", p.MaxMegabytes, roundUp(c.megabytes))
	}
	surveyed.KeepWeights(float64(percent) / 100)
	save := func(ctx context.Context, to storage.Bucket) error { return surveyed.Save(ctx, 1, to) }
	if err := errors.Join(p.work.write(ctx, cutFolder, save), p.work.writeHistory(ctx, cutFolder, p.models.history(whole))); err != nil {
		return nil, c, err
	}
	start, err := p.models.openCut(ctx, "the cut student", cutFolder, whole)
	if err != nil {
		return nil, c, err
	}
	start.Stock, start.Licence = true, whole.Licence
	p.notice(fmt.Sprintf("the student is %s, cut to %d%% of its weights", whole.Architecture, percent))
	c, err = limits{milliseconds: p.MaxMilliseconds, time: dryrun.Student.Milliseconds}.resized(c.network, mostInput)
	return start, c, err
}
