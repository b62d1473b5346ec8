package evaluate

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/images"
	"pupil/internal/data/site"
	"pupil/internal/model"
	"pupil/internal/task"
)

// This file measures a student at its job's sites. Their held-out images are in dataset.test, and count for no other figure.

// findSites notes where each held-out image is from.
func (e *evaluation) findSites(ctx context.Context) (err error) {
	if names := e.job.Spec.Dataset.SiteNames(); len(names) > 0 && e.test != nil {
		e.sites, err = site.Numbers(ctx, e.test, names)
	}
	return err
}

// atHome reports whether a held-out image is from no site.
func (e *evaluation) atHome(number int) bool { return e.sites == nil || e.sites[number] == site.Home }

// homeImages counts the held-out images from home.
func (e *evaluation) homeImages() int {
	if e.test == nil {
		return 0
	}
	return len(subset.Where(e.test.Count(), e.atHome))
}

// awayFeatures returns a network's features of the sites' held-out images that the student has not learned, with labels or without.
func (e *evaluation) awayFeatures(ctx context.Context, m *model.Model) (model.Features, error) {
	numbers := subset.Where(len(e.sites), func(i int) bool { return !e.atHome(i) })
	if len(numbers) == 0 {
		return model.Features{}, nil
	}
	f, err := e.collect(ctx, m, images.FromNumbers(e.test, numbers).As(e.classes), func(done int) { e.report("%d of %d images from the sites", done, len(numbers)) })
	return f.Pick(e.unknown(f)), err
}

// featuresBySite divides awayFeatures among the sites.
func (e *evaluation) featuresBySite(ctx context.Context, m *model.Model) ([][]float32, error) {
	f, err := e.awayFeatures(ctx, m)
	sites := make([][]float32, len(e.job.Spec.Dataset.SiteNames()))
	for i, sum := range f.Sums {
		if number := e.sites[e.numbers[sum]]; number != site.Home {
			sites[number-1] = append(sites[number-1], f.Row(i)...)
		}
	}
	return sites, err
}

// scoreSites measures a student at each site, and adds the figures to a report and its verdict.
func (e *evaluation) scoreSites(ctx context.Context, m *model.Model, r *Report) error {
	names := e.job.Spec.Dataset.SiteNames()
	if len(names) == 0 || len(m.Config.Classes) == 0 {
		return nil
	}
	trained, err := site.Numbers(ctx, e.job.Data, names)
	if err != nil {
		return err
	}
	taught, err := e.teacherAtSites(ctx)
	if err != nil {
		return fmt.Errorf("evaluate the teacher: %w", err)
	}
	e.network = "the student"
	p := &model.Predictor{Model: m}
	if p.Classifier, err = m.Classifier(nil); err == nil {
		err = m.Calibrate(ctx, p.Classifier)
	}
	var all task.Sites
	for i := 0; err == nil && i < len(names); i++ {
		s := task.Site{Name: names[i], Trained: len(slices.DeleteFunc(slices.Clone(trained), func(number int) bool { return number != i+1 }))}
		err = e.scoreSite(ctx, p, i+1, taught, &s)
		all = append(all, s)
	}
	if r.Sites = all; r.Verdict != nil {
		r.Verdict.Findings = slices.Concat(r.Verdict.Findings, all.Findings())
	}
	return err
}

// teacherAtSites returns the classes that the teacher gives the sites' held-out images, by their checksums. It is empty unless the teacher's head adapts to sites.
func (e *evaluation) teacherAtSites(ctx context.Context) (map[string]string, error) {
	if !e.job.Task.Traits().SemiSupervised || !e.job.Spec.FitsHead() || e.sites == nil {
		return nil, nil
	}
	e.network = "the teacher"
	teacher, err := e.openTeacher()
	if err != nil {
		return nil, err
	}
	f, err := e.awayFeatures(ctx, teacher)
	if err != nil {
		return nil, err
	}
	head, err := e.soleHead(ctx)
	if err != nil {
		return nil, err
	}
	taught := map[string]string{}
	for i, guess := range head.Guesses(f) {
		taught[f.Sums[i]] = guess.Class
	}
	return taught, nil
}

// scoreSite adds the figures of one site's held-out images.
func (e *evaluation) scoreSite(ctx context.Context, p *model.Predictor, number int, taught map[string]string, s *task.Site) error {
	if !slices.Contains(e.sites, number) {
		return nil
	}
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return err
	}
	var agreed, judged, teacherRight float64
	held := subset.Where(len(sums), func(i int) bool { return e.sites[i] == number && !e.seen[sums[i]] })
	results := e.heldOut(ctx, p, held)
	results.Groups = e.groups
	scoring, err := p.Score(results, func(a model.Answer) error {
		switch theirs, known := taught[a.Sum]; {
		case known && a.Truth.Class == "":
			if s.Compared++; model.GuessOf(a.Prediction).Class == theirs {
				agreed++
			}
		case known:
			if judged++; a.Truth.Class == theirs {
				teacherRight++
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("evaluate the student at %s: %w", s.Name, err)
	}
	if score := scoring.Score(); score.Images > 0 {
		s.Score = &score
	}
	if s.Agreement = agreed / float64(max(1, s.Compared)); judged > 0 {
		s.Teacher = new(teacherRight / judged)
	}
	return nil
}
