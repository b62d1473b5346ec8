package plan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"pupil/coordinator/plan/check"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/splitname"
	"pupil/internal/job/wire"
	"pupil/internal/learn/review"
	"pupil/internal/teach/extract"
	"pupil/storage"
)

// review checks the images as `pupil check` does, with the features that the teacher has computed anyway. If the teacher has seen all images, the series
// that its features show join the survey's groups. Otherwise another split would leave the run more features to extract.
func (p planner) review(ctx context.Context, d draft) (*check.Result, error) {
	s := d.survey
	t, err := p.reviewer(ctx, d)
	if err != nil {
		return nil, err
	}
	found, err := s.check(ctx, t.features)
	if err != nil {
		return nil, err
	}
	if t.model != d.teacher.model { // an untrained student is no judge of what an image shows
		found.Findings = slices.DeleteFunc(found.Findings, func(f check.Finding) bool { return f.Kind == review.Label || f.Kind == review.Outlier })
	} else if a := found.Accuracy; a != nil && (t.weak || a.Alike < review.Trusted) {
		if n := len(found.Of(review.Label)); n > 0 {
			p.explain(fmt.Sprintf("the teacher doubts %s, but is too weak on these images to judge them", plural.Count(n, "label")))
		}
		found.Findings = slices.DeleteFunc(found.Findings, func(f check.Finding) bool { return f.Kind == review.Label })
	}
	if s.autoSplit && t.look != nil && t.look.Seen == t.look.Images && t.labelled == 0 && t.omitted == 0 {
		s.join(found)
	}
	return found, p.work.remove(wire.FeaturesFolder, trialFolder)
}

// reviewer returns the teaching whose features the review gets. Pixels do not show that two photographs are of one object, so a job without a teacher lets
// its untrained student see the images, if that takes little of the time.
func (p planner) reviewer(ctx context.Context, d draft) (teaching, error) {
	const share, faster = 0.06, 5 // of the minutes, and how many times as fast as the default teacher the default student is
	s, start, speed := d.survey, d.student.start, p.executor.speed()
	drawn := s.autoSplit && s.update == nil && s.holdOut >= 0 && s.grouping == "" && d.traits().Raced
	if d.teacher.model != nil || !drawn || start == nil || !start.Stock || speed.uploads || speed.deferred {
		return d.teacher, nil
	}
	if !(allowance{p.budget.share(share), 1}).covers(bestPace(d.views.Side, speed.whole())/faster, d.split.train.images+d.split.test.images) {
		return d.teacher, nil
	}
	t, looking := teaching{model: start, head: true}, &selector{planner: p, checked: true}
	result, err := looking.extract(ctx, d.with(t), "looking for series", extract.TeachConfig{Minutes: p.budget.share(2 * share), HeldOut: true})
	if err != nil {
		return t, err
	}
	t.look, t.features = &result.Look, result.Features
	return t, nil
}

// check reviews the images that have features, or else all images by their pixels. features may be nil.
func (s *survey) check(ctx context.Context, features featureStream) (*check.Result, error) {
	if features != nil {
		seen, matrix, err := s.all.With(atMost(features, len(s.all.Pictures)))
		if err != nil {
			return nil, fmt.Errorf("read the teacher's features: %w", err)
		}
		if len(seen.Pictures) > 0 {
			if s.ownSplit && len(seen.Pictures) < len(s.all.Pictures) { // leaks are sought among all images
				if err := s.comparePixels(ctx); err != nil {
					return nil, err
				}
			}
			return seen.Review(ctx, matrix, 0, s.meter)
		}
	}
	if s.pixels != nil && s.pixels.Pictures == len(s.all.Pictures) {
		return s.pixels, nil
	}
	return s.all.Review(ctx, nil, 0, s.meter)
}

// atMost streams the features of so many images, or an even part of them if all would take much memory.
func atMost(features featureStream, images int) featureStream {
	const most = 512 << 20 // bytes
	return func(take func(string, []float32) error) error {
		passed := 0
		return features(func(sum string, row []float32) error {
			if passed++; (passed-1)%(1+4*len(row)*images/most) != 0 {
				return nil
			}
			return take(sum, row)
		})
	}
}

// recordLeaks stores what may flatter the student's accuracy with the training images, where the run finds it.
func (p planner) recordLeaks(ctx context.Context, d draft) (known dataset.Review, err error) {
	r, pixels, tested := d.findings, d.survey.pixels, d.split.test.place != ""
	known.InSeries = r.InSeries || pixels != nil && pixels.InSeries
	if r.Accuracy != nil && r.InSeries {
		known.Alike, known.Scenes = r.Accuracy.Alike, r.Accuracy.Scenes
	}
	known.ChoseTeacher = len(d.teacher.trials) > 1 && (!tested || d.split.changed)
	known.NoGroups = d.survey.noGroups
	if tested && !d.survey.sample {
		copies, err := p.recordCopies(ctx, d)
		if err == nil {
			err = d.relateHeldOut(ctx, copies, &known)
		}
		if err != nil {
			return known, err
		}
	}
	return known, p.work.write(ctx, splitname.Train, known.Write)
}

// relateHeldOut notes which held-out images are copies, which others have the same scene among those to train on, and which belong together.
func (d draft) relateHeldOut(ctx context.Context, copies map[string]bool, known *dataset.Review) error {
	held, err := d.split.test.data.Sums(ctx)
	if err != nil {
		return err
	}
	train, err := d.split.train.data.Sums(ctx)
	if err != nil {
		return err
	}
	all, isHeld := len(held), map[string]bool{}
	held = slices.DeleteFunc(held, func(sum string) bool { return copies[sum] })
	for _, sum := range held {
		isHeld[sum] = true
	}
	earlier, err := d.earlierReview(ctx)
	if err != nil {
		return err
	}
	familiar, groups := earlier.Familiar, earlier.Series
	for _, found := range d.reviews() {
		familiar, groups = append(familiar, found.Leaks(review.Series, train, held)...), append(groups, found.Groups()...)
	}
	heldOf := func(sums []string) []string {
		return slices.DeleteFunc(sums, func(sum string) bool { return !isHeld[sum] })
	}
	for _, series := range groups {
		if series = heldOf(series); len(series) > 1 {
			known.Series = append(known.Series, series)
		}
	}
	known.Familiar = subset.Without(heldOf(familiar), nil)
	known.InSeries = known.InSeries || earlier.InSeries
	known.Test, known.Leaked, known.Copies = d.split.test.data.Digest(), len(known.Familiar), all-len(held)
	return nil
}

// earlierReview returns what the run before an update has found. The update's own review may have seen fewer of the old images, or only their pixels.
func (d draft) earlierReview(ctx context.Context) (dataset.Review, error) {
	if u := d.survey.update; u != nil && u.parent.Train != nil {
		return u.parent.Train.Review(ctx, u.parent.Test)
	}
	return dataset.Review{}, nil
}

// recordCopies finds the held-out images that are copies of learned ones, and stores their checksums so that no score counts them.
func (p planner) recordCopies(ctx context.Context, d draft) (map[string]bool, error) {
	train, err := d.split.train.data.Sums(ctx)
	if err != nil {
		return nil, err
	}
	copies := map[string]bool{}
	for _, data := range []*dataset.Dataset{d.split.validation.data, d.split.test.data} {
		if data == nil {
			continue
		}
		held, err := data.Sums(ctx)
		originals, unread := data.Originals(ctx)
		if err := cmp.Or(err, unread); err != nil {
			return nil, err
		}
		found := slices.DeleteFunc(slices.Clone(held), func(sum string) bool { return !d.survey.copies[sum] })
		for _, r := range d.reviews() {
			found = append(found, r.Leaks(review.Duplicate, train, held)...)
		}
		for _, sum := range found {
			copies[sum] = true
		}
		for original, sum := range originals {
			if copies[sum] {
				copies[original] = true
			}
		}
	}
	return copies, p.work.write(ctx, splitname.Train, func(ctx context.Context, b storage.Bucket) error {
		return dataset.WriteCopies(ctx, b, slices.Collect(maps.Keys(copies)))
	})
}

// reviews returns the findings, and those by the pixels alone if they are others.
func (d draft) reviews() []*check.Result {
	return slices.Compact([]*check.Result{d.findings, cmp.Or(d.survey.pixels, d.findings)})
}
