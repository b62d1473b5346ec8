package learned

import (
	"context"
	"errors"
	"slices"
	"strings"

	"pupil/internal/model"
)

// Exposure is what a model was trained on, as far as its files and its run reveal. They do not reveal an identity that it saw in other images under
// another name, or under none.
type Exposure struct {
	Training *Training // nil: not known
	Outside  bool      // it was published by others, so a user's images are new to it

	classes map[string]bool // in lower case
}

// ExposureOf finds that out.
func ExposureOf(ctx context.Context, m *model.Model, published bool) (*Exposure, error) {
	const imageNet = 1000
	t, err := TrainingOf(ctx, m)
	if err != nil && !errors.Is(err, ErrNoTraining) {
		return nil, err
	}
	e := &Exposure{Training: t, classes: map[string]bool{}}
	e.Outside = m.Config.Provenance == nil && (published || m.Config.Outputs == imageNet || m.Folder != nil && model.Foreign(ctx, m.Folder))
	classes := m.Config.Classes
	if t != nil {
		classes = slices.Concat(classes, t.Classes)
	} else if e.Outside && len(classes) == imageNet { // a dog called Beagle is none of them
		classes = nil
	}
	for _, name := range classes {
		e.classes[strings.ToLower(name)] = true
	}
	return e, nil
}

// Known says whether it is known what the model was trained on.
func (e *Exposure) Known() bool { return e.Training != nil || e.Outside }

// Saw says whether the model is known to have been trained on an image, or on its identity.
func (e *Exposure) Saw(identity, sum string) bool {
	return e.classes[strings.ToLower(identity)] || e.Training != nil && e.Training.Images.Has(sum)
}

// Unseen returns the images of the identities that the model has never seen. A single seen image rules out its whole identity. names has the name of each label.
func (e *Exposure) Unseen(f model.Features, names []string) model.Features {
	seen := map[int]bool{}
	saw := func(i int) bool {
		if f.Labels[i] < 0 {
			return e.Saw("", f.Sums[i])
		}
		return seen[f.Labels[i]] || e.Saw(names[f.Labels[i]], f.Sums[i])
	}
	for i, label := range f.Labels {
		seen[label] = saw(i)
	}
	var unseen []int
	for i := range f.Labels {
		if !saw(i) {
			unseen = append(unseen, i)
		}
	}
	return f.Pick(unseen)
}
