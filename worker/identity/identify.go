package identity

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/worker/predict"
)

// IdentifyOptions say how images are matched.
type IdentifyOptions struct {
	Gallery   string   // file or URL
	Top       int      // most identities for each image
	Threshold *float64 // least cosine of a match; nil: the gallery's

	Output    predict.Options // see predict.RunWith
	FaceFlags []string        // the flags that the user has given, and that apply only to a gallery of faces
}

// Identify matches the images that the inputs name, writes the answers as o.Output says, and then says how many of the labelled ones were right.
func Identify(ctx context.Context, r *inference.Runner, m *model.Model, inputs []string, o IdentifyOptions) error {
	g, err := o.open(ctx, r.Console, m)
	if err != nil {
		return err
	}
	if g.Faces == nil && len(o.FaceFlags) > 0 {
		return usage.Errorf("--%s requires a gallery of faces; create one with pupil enroll --faces", o.FaceFlags[0])
	}
	if err := searchLike(ctx, r, m, g, o.Gallery); err != nil {
		return err
	}
	if fault := faultOf(g, false); fault != "" && o.Threshold == nil {
		r.Say("warning: " + fault)
	}
	o.Output.OnlyClasses = g.Faces == nil
	return predict.RunWith(ctx, r, m, inputs, o.Output, &matcher{r, m, g, g.People(), o.Top})
}

// matcher matches images, or their faces, against a gallery. It is a predict.Source.
type matcher struct {
	runner  *inference.Runner
	model   *model.Model
	gallery *gallery.Gallery
	people  []string // the gallery's, sorted
	top     int
}

func (m *matcher) Open(ctx context.Context, args []string) (*images.Set, error) {
	return m.runner.OpenImages(ctx, args, m.runner.Labels, inference.EveryImage(false))
}

func (m *matcher) Form() predict.Form {
	return predict.Form{Labels: m.people, Columns: columns(m.gallery.Faces == nil), Drawing: ".identified.jpg"}
}

func (m *matcher) match(r model.Result) (*company, error) {
	if m.gallery.Faces == nil {
		a, err := m.gallery.Identify(r.Pooled, m.top)
		return &company{Answer: a, Faces: []gallery.FaceAnswer{{Answer: a}}, whole: true}, err
	}
	answer, err := m.gallery.IdentifyFaces(r, m.top)
	return &company{FacesAnswer: answer, encoded: r.Encoded}, err
}

// Images counts a labelled photograph as right if any of its faces has that name, and one in a folder of strangers if none has a name.
func (m *matcher) Images(ctx context.Context, set *images.Set, c model.StreamConfig, take func(model.Result, task.Prediction) error) error {
	t := tally{left: inference.Unmeasured{}}
	skipped, err := m.runner.Stream(ctx, m.model, set, c, func(r model.Result) error {
		found, err := m.match(r)
		if err != nil {
			return err
		}
		label := inference.ClassName(set.Classes, r.Label)
		named := slices.ContainsFunc(found.Faces, func(a gallery.FaceAnswer) bool { return a.Identity == label })
		known := slices.ContainsFunc(found.Faces, func(a gallery.FaceAnswer) bool { return a.Known })
		if len(found.Faces) == 0 {
			t.faceless++
		} else {
			t.add(label, named || !known && classname.MeansStrangers(label), known)
		}
		return take(r, found)
	})
	if err == nil {
		t.print(m.runner.Console, m.gallery.Threshold, skipped)
	}
	return err
}

func (m *matcher) Frames(ctx context.Context, frames *images.Set, c model.StreamConfig, take func(model.Result, task.Prediction) error) error {
	return m.model.Stream(ctx, frames, c, func(r model.Result) error {
		found, err := m.match(r)
		if err != nil {
			return err
		}
		return take(r, found)
	})
}

// tally counts the answers for images.
type tally struct {
	labelled, right, unknown, faceless int
	left                               inference.Unmeasured
}

func (t *tally) add(label string, right, known bool) {
	if label == "" {
		t.left[label]++
	} else if t.labelled++; right {
		t.right++
	}
	if !known {
		t.unknown++
	}
}

func (t *tally) print(c inference.Console, threshold *gallery.Threshold, skipped int) {
	if t.labelled > 0 {
		c.Say(fmt.Sprintf("right: %d of %s whose identity is known, %d taken for unknown", t.right, plural.Count(t.labelled, "image"), t.unknown))
	}
	t.left.Print(c.Say, t.labelled, "")
	if t.labelled > 0 && t.faceless > 0 {
		c.Say("left out of the accuracy: " + plural.Count(t.faceless, "image") + " without a face")
	}
	if threshold.Cautious && t.unknown > 0 {
		c.Note("the gallery's threshold is a conservative default; calibrate it with pupil enroll --strangers")
	}
	if skipped > 0 {
		c.Say(plural.Count(skipped, "image") + " left out: decoding failed")
	}
}

// open reads the gallery, with the user's threshold if there is one.
func (o IdentifyOptions) open(ctx context.Context, c inference.Console, m *model.Model) (*gallery.Gallery, error) {
	b, key, err := inference.OpenObject(ctx, o.Gallery)
	if err != nil {
		return nil, err
	}
	g, err := c.LoadGallery(ctx, b, key, m)
	if err != nil {
		return nil, err
	}
	if o.Threshold != nil {
		g.Threshold = &gallery.Threshold{Cosine: *o.Threshold, Margin: cmp.Or(g.Threshold, new(gallery.Threshold)).Margin}
	}
	return g, usage.Mark(g.Ready())
}
