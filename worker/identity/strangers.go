package identity

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
)

// mostStrangers bounds --strangers, whose features the gallery keeps.
const mostStrangers = 10000

// others are the images that help to choose the threshold: those of --strangers, else those that the student's run has held out. There may be none.
func (e *enrolment) others(ctx context.Context, m *model.Model, past *learned.Exposure) (gallery.Others, error) {
	if len(e.Strangers) > 0 {
		return e.strangerImages(ctx, m, past)
	}
	if past.Training == nil || past.Training.Test == nil || e.runner.Search != nil { // unnamed faces may be those of the gallery's people
		return gallery.Others{}, nil
	}
	const enough = 500
	test := past.Training.Test
	held, err := m.Collect(ctx, images.FromDataset(test, enough), e.runner.Aside())
	o := gallery.Others{Features: held, Names: test.Manifest().Classes}
	// Held-out images are of other identities only if both sides have names to decide by.
	if unseen := past.Unseen(held.Labelled(), o.Names); len(past.Training.Classes) > 0 && len(unseen.Labels) >= gallery.Needed(e.FalseAccept) {
		o.Features, o.Unseen = unseen, true
	}
	return o, err
}

// strangerImages are the images of --strangers, without those of identities that the student saw.
func (e *enrolment) strangerImages(ctx context.Context, m *model.Model, past *learned.Exposure) (gallery.Others, error) {
	set, err := e.runner.OpenImages(ctx, e.Strangers, inference.Labels{}, inference.EveryImage(false))
	if err != nil {
		return gallery.Others{}, err
	}
	defer set.Close()                             // temporary files only
	if named, err := set.ByFolder(); err == nil { // strangers need no names
		set = named
	}
	all, faceless := model.Features{Width: m.Network.Features()}, 0
	if _, err := e.runner.Stream(ctx, m, set, model.StreamConfig{}, func(r model.Result) error {
		e.folders.see(r, "", all.Width)
		if r.Logits = nil; len(r.Pooled) == 0 {
			faceless++
		}
		for row := range slices.Chunk(r.Pooled, all.Width) { // of each face, if those are wanted
			if len(all.Labels) == mostStrangers {
				return usage.Errorf("--strangers has more than %d images; give fewer", mostStrangers)
			}
			r.Pooled = row
			all.Add(r)
		}
		return nil
	}); err != nil {
		return gallery.Others{}, err
	}
	if faceless > 0 {
		e.runner.Note(plural.Count(faceless, "image") + " of --strangers left out: no face was found")
	}
	unseen := past.Unseen(all, set.Classes)
	switch seen := len(all.Labels) - len(unseen.Labels); {
	case len(all.Labels) == 0 && faceless > 0:
		return gallery.Others{}, usage.Errorf("--strangers has no image with a face")
	case len(all.Labels) == 0:
		return gallery.Others{}, usage.Errorf("--strangers has no image that can be decoded")
	case seen == len(all.Labels):
		return gallery.Others{}, usage.Errorf("--strangers: the student was trained on these images or their identities; use other identities, with one folder each")
	case seen > 0:
		fmt.Fprintf(e.runner.Err, "note: %s of --strangers left out: the student was trained on their identities\n", plural.Count(seen, "image"))
	}
	return gallery.Others{Features: unseen, Names: set.Classes, Unseen: true}, nil
}

// addUnknown takes an image from a folder of strangers among the identities' folders.
func (e *enrolment) addUnknown(r model.Result, s *Enrolled) {
	if e.folders.see(r, "", e.unknown.Width); len(r.Pooled) == 0 {
		s.Doubts = append(s.Doubts, Doubt{Image: r.Name, Problem: NoFace})
	}
	for r.Pooled = range slices.Chunk(r.Pooled, e.unknown.Width) {
		if len(e.unknown.Labels) < mostStrangers {
			e.unknown.Add(r)
		}
	}
}

// withUnknown adds the folders of strangers to the images of --strangers, or else to the strangers that the gallery keeps.
func (e *enrolment) withUnknown(o gallery.Others, past *learned.Exposure, classes []string) gallery.Others {
	all := e.unknown
	if len(all.Labels) == 0 {
		return o
	}
	labels := slices.Compact(slices.Sorted(slices.Values(all.Labels)))
	names := subset.Pick(classes, labels)
	e.runner.Note(plain.Text("the images in " + strings.Join(names, ", ") + " count as strangers; to enroll an identity of that name, use --name"))
	if len(all.Labels) == mostStrangers {
		e.runner.Note(fmt.Sprintf("only the first %d of these strangers are used", mostStrangers))
	}
	unseen := subset.Where(len(all.Labels), func(i int) bool { return !past.Saw("", all.Sums[i]) })
	if n := len(all.Labels) - len(unseen); n > 0 {
		e.runner.Note(plural.Count(n, "image") + " of these strangers left out: the student was trained on them")
	}
	if len(unseen) > 0 && len(e.Strangers) == 0 {
		o = gallery.Others{Features: model.Features{Width: all.Width}, Unseen: true, More: true}
	}
	given := model.NewKnown(o.Features.Sums)
	for _, i := range unseen {
		if !given.Has(all.Sums[i]) {
			o.Features.Add(model.Result{Name: all.Names[i], Label: len(o.Names) + slices.Index(labels, all.Labels[i]), Sum: all.Sums[i], Pooled: all.Row(i)})
		}
	}
	o.Names = slices.Concat(o.Names, names)
	return o
}
