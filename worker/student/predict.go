package student

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"image"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/augment"
	"pupil/internal/data/images"
	"pupil/internal/learn/face"
	"pupil/internal/model"
)

// The faults of an image, as opposed to those of its reader or the model. Test for them with errors.Is.
var (
	ErrImage  = errors.New("unusable image") // it is broken, too large, or not an image at all
	ErrNoFace = face.ErrNone                 // the FaceFinder has found none; such an error is an ErrImage too
)

// Predict returns the answer for an image's file: a JPEG, PNG, WebP, TIFF, BMP, GIF, PGM or PPM. It turns the image upright as its EXIF data say.
//
// When ctx ends, Predict stops waiting for the reader or for a thread. A network that has begun finishes its image or its tile first.
func (m *Model) Predict(ctx context.Context, file io.Reader) (Answer, error) {
	if m.predictor == nil {
		return Answer{}, m.noClassifier
	}
	var outputs model.Result
	err := m.compute(ctx, file, m.predictor.Prepare, func(e engine, data []byte, r model.Result) (err error) {
		if outputs = r; e.teacher != nil && m.cascade().Unsure(r.Logits) {
			outputs.Teacher, err = m.consult(ctx, e.teacher, data)
		}
		return err
	})
	if err != nil {
		return Answer{}, err
	}
	return answerOf(m.predictor.Predict(outputs))
}

// PredictImage returns the answer that a PNG file of an image would get.
func (m *Model) PredictImage(ctx context.Context, img image.Image) (Answer, error) {
	return m.Predict(ctx, Decoded(img))
}

// PredictAll predicts a batch on all threads, and returns the answers in its order. An image that fails does not stop the others: its answer is zero, and
// the error is a BatchError.
func (m *Model) PredictAll(ctx context.Context, files []io.Reader) ([]Answer, error) {
	answers, errs := make([]Answer, len(files)), make(BatchError, len(files))
	var group errgroup.Group
	group.SetLimit(cap(m.engines.turns))
	for i, file := range files {
		group.Go(func() error {
			answers[i], errs[i] = m.Predict(ctx, file)
			return errs[i]
		})
	}
	if group.Wait() != nil {
		return answers, errs
	}
	return answers, nil
}

// BatchError has an element for each image of a batch, which is nil for those that were answered.
type BatchError []error

// Error names the first image that has failed.
func (e BatchError) Error() string {
	first := slices.IndexFunc(e, func(err error) bool { return err != nil })
	if first < 0 {
		return "no image has failed"
	}
	return fmt.Sprintf("%d of %d images failed, first the one at index %d: %v", len(e.Unwrap()), len(e), first, e[first])
}

// Unwrap returns the errors that are not nil.
func (e BatchError) Unwrap() []error {
	return slices.DeleteFunc(slices.Clone(e), func(err error) bool { return err == nil })
}

// Features returns the vector that describes an image, as pupil extract does. It is not normalised. A cascade gives its student's, and a model for masks or
// boxes has none.
func (m *Model) Features(ctx context.Context, file io.Reader) (features []float32, err error) {
	if err := m.network.CheckFeatures(); err != nil {
		return nil, err
	}
	err = m.compute(ctx, file, m.network.Prepare, func(_ engine, _ []byte, r model.Result) error {
		features = r.Pooled
		return nil
	})
	return features, err
}

// compute reads an image, runs the network, and hands the outputs to take while it still has the engine. A slow reader keeps no engine waiting.
func (m *Model) compute(ctx context.Context, file io.Reader, whole preparer, take func(e engine, data []byte, r model.Result) error) error {
	data, err := m.read(ctx, file)
	if err != nil {
		return err
	}
	return m.engines.use(ctx, func(e engine) error {
		input, err := m.prepare(data, whole)
		if err != nil || ctx.Err() != nil {
			return cmp.Or(context.Cause(ctx), unusable(err))
		}
		r, err := only(e.student.Run(ctx, []model.Input{input}))
		if err != nil {
			return err
		}
		return take(e, data, *r)
	})
}

// preparer makes an input of an image that counts as a whole.
type preparer func(data []byte) (model.Input, error)

// prepare makes the network's input. Its errors are the image's.
func (m *Model) prepare(data []byte, whole preparer) (_ model.Input, err error) {
	defer survive(&err)
	if m.faces != nil {
		return m.network.PrepareFaces(data, m.faces), nil
	}
	if side := m.network.Config.Size; m.onlyAligned {
		if _, width, height, err := augment.Describe(data); err == nil && (width != side || height != side) {
			return model.Input{}, fmt.Errorf("the model expects an aligned face of %d x %[1]d pixels; open it with the option FaceFinder or AlignedFaces", side)
		}
	}
	return whole(data)
}

// consult returns the outputs of a cascade's teacher.
func (m *Model) consult(ctx context.Context, teacher *model.Consultant, data []byte) (*model.Result, error) {
	return only(teacher.Answer(ctx, []images.Item{images.Of("the image", -1, data)}, m.faces))
}

// only returns the result of a batch of one image, unless that is broken or has overflowed.
func only(results []model.Result, err error) (*model.Result, error) {
	if err != nil {
		return nil, err
	}
	r := &results[0]
	return r, cmp.Or(unusable(r.Broken), model.CheckFinite(r.Pooled, r.Logits))
}

// unusable marks an error as the image's. nil stays nil.
func unusable(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrImage, err)
}
