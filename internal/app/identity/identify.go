package identity

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/app/inference"
	"pupil/internal/app/predict"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
)

// IdentifyOptions say how images are matched.
type IdentifyOptions struct {
	Gallery   string   // file or URL
	Top       int      // most identities for each image
	Threshold *float64 // least cosine of a match; nil: the gallery's

	// For a gallery of faces:
	FaceFinder string          // file or URL; "": the default
	Output     predict.Options // see predict.RunWith
	FaceFlags  []string        // those that the user has given, and that apply to no other gallery
}

// Identified is the match for an image, as --json prints it.
type Identified struct {
	Name  string `json:"name"`
	Label string `json:"label,omitempty"` // the image's true identity, if that is known
	gallery.Answer
}

// Identify hands take the match for each image that the inputs name, and then says how many of the labelled ones were right. With a gallery of
// faces it writes the answers itself, as o.Output says.
func Identify(ctx context.Context, r *inference.Runner, m *student.Model, inputs []string, o IdentifyOptions, take func(Identified) error) error {
	g, err := o.open(ctx, r.Console, m)
	if err != nil {
		return err
	}
	if g.Faces != nil {
		return identifyFaces(ctx, r, m, g, inputs, o)
	}
	if len(o.FaceFlags) > 0 {
		return usage.Errorf("--%s requires a gallery of faces; create one with worker enroll --faces", o.FaceFlags[0])
	}
	set, err := r.OpenImages(ctx, inputs, r.Labels, inference.EveryImage(false))
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	t := tally{left: inference.Unmeasured{}}
	skipped, err := r.Stream(ctx, m, set, student.StreamConfig{}, func(result student.Result) error {
		answer, err := g.Identify(result.Pooled, o.Top)
		if err != nil {
			return err
		}
		label := inference.ClassName(set.Classes, result.Label)
		t.add(label, answer.Identity == label, answer.Known)
		return take(Identified{result.Name, label, answer})
	})
	if err != nil {
		return err
	}
	t.print(r.Console, g.Threshold, skipped)
	return nil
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
		c.Note("the gallery's threshold is a conservative default; calibrate it with worker enroll --strangers")
	}
	if skipped > 0 {
		c.Say(plural.Count(skipped, "image") + " left out: decoding failed")
	}
}

// open reads the gallery, with the user's threshold if there is one.
func (o IdentifyOptions) open(ctx context.Context, c inference.Console, m *student.Model) (*gallery.Gallery, error) {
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
