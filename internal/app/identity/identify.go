package identity

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/app/inference"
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
}

// Identified is the match for an image, as --json prints it.
type Identified struct {
	Name  string `json:"name"`
	Label string `json:"label,omitempty"` // the image's true identity, if that is known
	gallery.Answer
}

// Identify hands take the match for each image that the inputs name, and then says how many of the labelled ones were right.
func Identify(ctx context.Context, r *inference.Runner, m *student.Model, inputs []string, o IdentifyOptions, take func(Identified) error) error {
	g, err := o.open(ctx, r.Console, m)
	if err != nil {
		return err
	}
	set, err := r.OpenImages(ctx, inputs, r.Labels, inference.EveryImage(false))
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	labelled, right, unknown, left := 0, 0, 0, inference.Unmeasured{}
	skipped, err := r.Stream(ctx, m, set, student.StreamConfig{}, func(result student.Result) error {
		answer, err := g.Identify(result.Pooled, o.Top)
		if err != nil {
			return err
		}
		label := inference.ClassName(set.Classes, result.Label)
		if label == "" {
			left[label]++
		} else if labelled++; answer.Identity == label {
			right++
		}
		if !answer.Known {
			unknown++
		}
		return take(Identified{result.Name, label, answer})
	})
	if err != nil {
		return err
	}
	if labelled > 0 {
		r.Say(fmt.Sprintf("right: %d of %s whose identity is known, %d taken for unknown", right, plural.Count(labelled, "image"), unknown))
	}
	left.Print(r.Say, labelled, "")
	if g.Threshold.Cautious && unknown > 0 {
		r.Note("the gallery's threshold is a conservative default; calibrate it with worker enroll --strangers")
	}
	if skipped > 0 {
		r.Say(plural.Count(skipped, "image") + " left out: decoding failed")
	}
	return nil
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
