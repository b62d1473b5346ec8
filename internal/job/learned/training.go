package learned

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/data/dataset"
	"pupil/internal/model"
)

// Training is what a student learned from.
type Training struct {
	Images  model.Known      // with those of the students that it started from or was taught by
	Classes []string         // of its own images
	Train   *dataset.Dataset // these images themselves; nil: they are gone, or the student has left its run's folder
	Test    *dataset.Dataset // the held-out images of its job; nil: likewise, or there are none, or it has learned them too

	Incomplete bool // it has also learned images of which there is no record
}

// ErrNoTraining says that it is not known which images a student was trained on. Test for it with errors.Is.
var ErrNoTraining = errors.New("the student's training images are unknown")

// TrainingOf finds out which images a student was trained on. It returns ErrNoTraining if the student has no record of them, and they cannot be found
// from its run's folder either.
func TrainingOf(ctx context.Context, m *model.Model) (*Training, error) {
	if m.Folder == nil || m.Config.Provenance == nil {
		return nil, fmt.Errorf("%w: its config.json does not name them", ErrNoTraining)
	}
	h, err := HistoryOf(ctx, m)
	if err != nil {
		return nil, err
	}
	if len(h.Images) == 0 {
		return nil, fmt.Errorf("%w: it has no record of them, and is not in a run's folder that leads to them", ErrNoTraining)
	}
	t := &Training{Images: make(model.Known, len(h.Images)), Classes: h.Classes, Incomplete: h.Incomplete}
	for _, key := range h.Images {
		t.Images[fmt.Sprintf("%0*x", Digits, key)] = true
	}
	p := Provenance{Dataset: m.Config.Provenance.Dataset}
	_, record, err := RunOf(ctx, m.Folder)
	if record == nil {
		return t, err
	}
	if t.Train, t.Test = Datasets(ctx, record.Spec, p); m.Refitted() || t.Train == nil {
		t.Test = nil
	}
	return t, nil
}

// History returns what the model's folder says it has learned.
func HistoryOf(ctx context.Context, m *model.Model) (History, error) {
	if m.Folder == nil {
		return History{}, nil
	}
	return Read(ctx, m.Folder)
}
