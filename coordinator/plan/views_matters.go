package plan

import (
	"context"
	"fmt"
	"slices"

	"pupil/augment"
	"pupil/coordinator/plan/intent"
	"pupil/internal/base/plain"
	"pupil/internal/data/appearance"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/teach/dryrun"
)

// This file finds the augmentations that would change an image's label.

// findMatters returns the properties that the labels depend on: those that the user has named, and those that the classes' names or images show.
func (p planner) findMatters(ctx context.Context, d draft, sample appearance.Sample, found appearance.Findings) (_ matters.Set, err error) {
	known := p.Matters | d.asked.Overrides.Matters
	if !known.Any(matters.Orientation) && d.traits().Noun != "" && appearance.Sided(d.split.classes) {
		p.explain("the class names suggest that left and right matter, so flip augmentation is off")
		known |= matters.Orientation
	}
	d.views.Matters, d.teacher = known, teaching{}
	if sample, err = sample.Objects(ctx); err != nil {
		return known, err
	}
	if !sample.Labelled() || p.Faces || d.survey.replaces {
		return known, nil
	}
	var network *appearance.Network
	if start := d.student.start; start != nil {
		var release func()
		network, release, err = dryrun.Observer(ctx, p.work.place(start))
		defer release()
		if err != nil {
			return known, err
		}
	}
	test := func(of matters.Set) ([]appearance.Confusion, error) {
		view, err := p.plannedView(d)
		if err != nil { // a later stage says what the job lacks
			p.explain(fmt.Sprintf("the augmentations cannot be tested: %v", err))
			return nil, nil
		}
		return sample.Confusions(ctx, found, slices.DeleteFunc(changesOf(view), func(c appearance.Change) bool { return !of.Any(c.Of) }), network)
	}
	confusions, err := test(^known)
	if err == nil && slices.ContainsFunc(confusions, func(c appearance.Confusion) bool { return c.Of == matters.Edges }) {
		// A crop hides the edges too, so it says nothing about the size. The warp that takes its place does.
		d.views.Matters |= matters.Edges
		var bySize []appearance.Confusion
		bySize, err = test(matters.Size &^ known)
		confusions = append(slices.DeleteFunc(confusions, func(c appearance.Confusion) bool { return c.Of == matters.Size }), bySize...)
	}
	for _, c := range confusions {
		name := changeNames[c.Of]
		if c.Of == matters.Size && known.Any(matters.Edges) {
			name = "warps"
		}
		known |= c.Of
		p.notice(fmt.Sprintf("%s would confuse %s with %s (%.0f%% errors instead of %.0f%%), so training does without them, as with --matters %s",
			name, plain.Text(c.Classes[0]), plain.Text(c.Classes[1]), 100*c.Changed, 100*c.Plain, c.Of))
	}
	return known, err
}

// plannedView returns the student's augmentation in the job of a draft without a teacher.
func (p planner) plannedView(d draft) (job.View, error) {
	r, err := d.recipe()
	if err != nil {
		return job.View{}, err
	}
	data, err := r.Encode()
	if err != nil {
		return job.View{}, err
	}
	spec, err := job.Decode(data, p.jobFile(), []string{"name=views"})
	if err != nil {
		return job.View{}, err
	}
	return spec.Views.Student, nil
}

var changeNames = map[matters.Set]string{
	matters.Orientation: "flips", matters.Edges: "crops and shifts", matters.Size: "crops", matters.Colour: "changes of brightness and colour",
}

// changesOf takes a view apart into the augmentations that change each property.
func changesOf(v job.View) []appearance.Change {
	const cut = 0.25 // of a side. A shift by as much hides what a crop does, and enlarges nothing
	if v.Crop.Scale[0] > 0 && v.Crop.Scale[0] < 1 {
		v.Shift = cut
	}
	all := []appearance.Change{
		{Of: matters.Orientation, View: augment.Config{Flip: v.Flip}},
		{Of: matters.Edges, View: augment.Config{Shift: v.Shift}},
		{Of: matters.Size, View: augment.Config{Crop: augment.Crop{Scale: v.Crop.Scale, Ratio: v.Crop.Ratio}, Warp: v.Warp}},
		{Of: matters.Colour, View: augment.Config{Brightness: v.Brightness, Contrast: v.Contrast, Saturation: v.Saturation, Hue: v.Hue}},
	}
	return slices.DeleteFunc(all, func(c appearance.Change) bool { return intent.Preserved(v).Any(c.Of) })
}
