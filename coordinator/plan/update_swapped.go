package plan

import (
	"context"
	"fmt"
	"slices"

	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/plan/swap"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/assume"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/model/inference"
)

// This file stops an update whose labels seem to be swapped. Its comparison could not show that, since the new held-out images are swapped too.

// checkSwapped looks at the old images that have other labels now, and then asks the old student about the new ones.
func (v *surveyor) checkSwapped(ctx context.Context) error {
	if assumed, _ := assume.Parse(v.Assume); assumed.Intended { // Reading the images has checked it.
		return nil
	}
	if links := swap.Among(v.update.old.Moved, v.update.labels); links != nil {
		return swapped("old images come back with each other's labels", "%d that were %.80q are now %.80q", links)
	}
	p := v.update.parent
	whole := slices.DeleteFunc(p.Classes(), func(class string) bool { return len(p.Heirs[class]) > 1 }) // It cannot know the parts of a split class.
	given := sampleOf(whole, threshold.SwappedImages, v.labelled)
	if len(given) < 2 {
		return nil
	}
	old, err := lineage.NewMerge(ctx, p, p.Classes(), false) // These have the labels that the student has learned.
	if err != nil {
		return fmt.Errorf("read the old images: %w", err)
	}
	asked := slices.DeleteFunc(slices.Clone(whole), func(class string) bool { return given[class] == nil })
	usual := sampleOf(asked, 1, old.Test)
	for class, learned := range sampleOf(asked, 1, old.Train) { // It is surer of these, which makes the test more cautious.
		if len(usual[class]) < threshold.UsualAnswers {
			usual[class] = append(usual[class], subset.Spread(learned, threshold.UsualAnswers-len(usual[class]))...)
		}
	}
	m, err := inference.Open(ctx, v.Start)
	if err != nil {
		return usage.Errorf("the old student: %w", err)
	}
	answers, err := v.ask(ctx, m, given)
	if err != nil {
		return err
	}
	known, err := v.ask(ctx, m, usual)
	if links := swap.Against(answers, known); links != nil && err == nil {
		return swapped("the new labels contradict the old student", "%d that it takes for %.80q are labelled %.80q", links)
	}
	return err
}

func swapped(what, format string, links []swap.Link) error {
	var counts []string
	for _, l := range links {
		counts = append(counts, fmt.Sprintf(format, l.Images, l.Old, l.New))
	}
	return usage.Errorf("%s, as if classes were swapped: %s; correct the labels or, if they are right, pass --assume intended", what, some(counts))
}

// sampleOf returns an even sample of the images of each class that has at least so many.
func sampleOf(classes []string, least int, s *dataset.Source) map[string][]dataset.Image {
	const total, leastEach = 2000, 30
	all, sample := map[string][]dataset.Image{}, map[string][]dataset.Image{}
	for _, image := range s.Images {
		if image.Label >= 0 {
			all[s.Classes[image.Label]] = append(all[s.Classes[image.Label]], image)
		}
	}
	for _, class := range classes {
		if len(all[class]) >= least {
			sample[class] = subset.Spread(all[class], max(leastEach, total/len(classes)))
		}
	}
	return sample
}

// ask returns the old student's answers for the images of some labels, in the update's names. Packing reports the images that are broken.
func (v *surveyor) ask(ctx context.Context, m *model.Model, sample map[string][]dataset.Image) (answers []swap.Answer, err error) {
	var items []images.Item
	for label, some := range sample {
		for _, image := range some {
			items = append(items, images.Item{Name: label, Label: -1, Load: image.Read})
		}
	}
	bar := v.Progress("checking the labels", "images")
	defer bar.Close()
	c := model.StreamConfig{Threads: system.Threads(), SkipBroken: true, Progress: func(done int) { bar.Set(done, len(items)) }}
	err = m.Stream(ctx, images.FromItems(nil, items...), c, func(r model.Result) error {
		if order := subset.Order(r.Logits); len(order) > 1 && len(order) == len(m.Config.Classes) {
			first, second := order[len(order)-1], order[len(order)-2]
			guess := v.update.parent.Heirs.Of(m.Config.Classes[first])[0]
			answers = append(answers, swap.Answer{Label: r.Name, Guess: guess, Lead: float64(r.Logits[first] - r.Logits[second])})
		}
		return nil
	})
	return answers, err
}
