package newjob

import (
	"context"
	"fmt"
	"slices"

	"pupil/augment"
	"pupil/coordinator/internal/intent"
	"pupil/coordinator/job"
	"pupil/internal/app/dryrun"
	"pupil/internal/base/plain"
	"pupil/internal/data/appearance"
	"pupil/internal/data/matters"
)

// findMatters returns the properties that the labels depend on: those that the user has named, and those that the classes' names or images show.
func (p planner) findMatters(ctx context.Context, d draft, sample appearance.Sample, found appearance.Findings) (matters.Set, error) {
	known := p.Matters | d.asked.Overrides.Matters
	if !known.Any(matters.Orientation) && d.traits().Noun != "" && appearance.Sided(d.split.classes) {
		p.explain("the class names suggest that left and right matter, so flip augmentation is off")
		known |= matters.Orientation
	}
	d.views.Matters, d.teacher = known, teaching{}
	if !sample.Labelled() || p.Faces || d.survey.replaces {
		return known, nil
	}
	view, err := p.plannedView(d)
	if err != nil { // a later stage says what the job lacks
		p.explain(fmt.Sprintf("the augmentations cannot be tested: %v", err))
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
	confusions, err := sample.Confusions(ctx, found, changesOf(view), network)
	for i, c := range confusions {
		if c.Of == matters.Edges && i+1 < len(confusions) && confusions[i+1].Of == matters.Size { // a crop changes both, and the test cannot tell which counts
			confusions[i+1].Of = intent.Uncropped
			continue
		}
		known |= c.Of
		p.notice(fmt.Sprintf("%s would confuse %s with %s (%.0f%% errors instead of %.0f%%), so training does without them, as with --matters %s",
			changeNames[c.Of], plain.Text(c.Classes[0]), plain.Text(c.Classes[1]), 100*c.Changed, 100*c.Plain, c.Of))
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
	matters.Orientation: "flips", matters.Edges: "crops and shifts", matters.Size: "crops", intent.Uncropped: "crops",
	matters.Colour: "changes of brightness and colour",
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
		{Of: matters.Size, View: augment.Config{Crop: augment.Crop{Scale: v.Crop.Scale, Ratio: v.Crop.Ratio}}},
		{Of: matters.Colour, View: augment.Config{Brightness: v.Brightness, Contrast: v.Contrast, Saturation: v.Saturation, Hue: v.Hue}},
	}
	return slices.DeleteFunc(all, func(c appearance.Change) bool { return intent.Preserved(v).Any(c.Of) })
}
