package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"pupil/coordinator/recipe"
	"pupil/internal/app/dryrun"
	"pupil/internal/app/shrinker"
	"pupil/internal/base/usage"
	"pupil/storage"
	"pupil/storage/dataset"
)

// ShrinkAuto is the Shrink of a job that keeps as much of its teacher as MaxMilliseconds and MaxMegabytes allow, or else half.
const ShrinkAuto = -1

// Shares of a teacher's multiply-adds.
const (
	usualShare = 0.5
	mostShare  = 0.9 // that limits choose
)

// startFolder is in the job's folder, and has the student's initial weights.
const startFolder = "start"

// shrinkTeacher returns the cut teacher as the student. If the user has not asked for that and it fails, the student has no start, and the survey is ready
// for another choice.
func (p planner) shrinkTeacher(ctx context.Context, d draft) (student, error) {
	s := d.survey
	start, err := p.cut(ctx, s.uncut, *s.given.model, d.split.train.data)
	s.uncut = nil // which holds a sample of the images
	switch {
	case err == nil:
		p.notice(fmt.Sprintf("the student is the teacher, cut to %.0f%% of its multiply-adds", 100*float64(start.MultiplyAdds)/float64(s.given.model.MultiplyAdds)))
		return student{start: start}, nil
	case p.Shrink != 0 || ctx.Err() != nil:
		return student{}, fmt.Errorf("--shrink: %w", err)
	}
	p.reportUnshrunk(err)
	s.replaces = false
	if s.shortlist, err = p.withinLimits(s, 0); err != nil {
		return student{}, err
	}
	return student{}, p.work.remove(startFolder)
}

// reportUnshrunk says why a job for faces does without its best student.
func (p planner) reportUnshrunk(why error) {
	p.notice(fmt.Sprintf("the student starts from a general network, and cannot use the teacher's galleries, because the teacher is not shrunk: %v", why))
}

// cut saves the cut teacher in the workspace, and describes it.
func (p planner) cut(ctx context.Context, n *shrinker.Network, teacher recipe.Model, train *dataset.Dataset) (*recipe.Model, error) {
	bar := p.Progress("measuring the teacher's layers", "steps")
	least, err := n.Measure(ctx, train, bar.Set)
	if bar.Close(); err != nil {
		return nil, usage.Mark(err)
	}
	p.notice(n.Uncut())
	share, err := p.chooseShare(n, least)
	if err != nil {
		return nil, usage.Mark(err)
	}
	bar = p.Progress("cutting the teacher", "steps")
	err = p.work.write(ctx, startFolder, func(ctx context.Context, to storage.Bucket) error { return n.Save(ctx, share, to) })
	if bar.Close(); err != nil {
		return nil, err
	}
	start, err := p.models.open(ctx, "the cut teacher", p.work.path(startFolder), startFolder)
	if err == nil {
		start.Mean, start.Std = teacher.Mean, teacher.Std
	}
	return start, err
}

// chooseShare returns the share that the flags ask for, given the least one that the teacher can be cut to.
func (p planner) chooseShare(n *shrinker.Network, least float64) (float64, error) {
	share := cmp.Or(p.Shrink, usualShare)
	if share == ShrinkAuto && p.limited() {
		share = max(mostShare, least)
	} else if share == ShrinkAuto {
		share = max(usualShare, least)
	}
	if share < least {
		return 0, fmt.Errorf("the teacher cannot be cut to %g of its multiply-adds; the least is --shrink %g", share, least)
	}
	if !p.limited() && least == 1 {
		return 0, errors.New("no cut saves a hundredth of the teacher's multiply-adds; to cut its weights, add --max-mb")
	} else if !p.limited() {
		return share, nil
	}
	if p.MaxMegabytes > 0 {
		if err := n.Limit(p.MaxMegabytes); err != nil {
			return 0, err
		}
	}
	return limits{p.MaxMilliseconds, p.MaxMegabytes, dryrun.Student.Milliseconds}.largestShare(n.Sketch, least, share)
}

// largestShare finds, to a hundredth, the largest share in a range whose network is within the limits.
func (l limits) largestShare(sketch func(share float64) (dryrun.Student, error), least, most float64) (float64, error) {
	share := func(hundredths int) float64 { return min(float64(hundredths)/100, most) }
	found, c, err := l.largest(int(math.Round(100*least)), int(math.Round(100*most)), func(at int) (dryrun.Student, error) { return sketch(share(at)) })
	switch {
	case err != nil || l.allow(c):
		return share(found), err
	case exceeds(c.megabytes, l.megabytes):
		return 0, fmt.Errorf("--max-mb %g is too low: the deepest cut, to %g, needs --max-mb %g", l.megabytes, least, roundUp(c.megabytes))
	}
	return 0, fmt.Errorf("--max-ms %g is too low: the deepest cut, to %g, takes %g ms per image on this machine", l.milliseconds, least, roundUp(c.milliseconds))
}
