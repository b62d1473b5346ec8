package identity

import (
	"context"
	"slices"

	"pupil/internal/app/inference"
	"pupil/internal/app/predict"
	"pupil/internal/learn/face"
	"pupil/internal/task"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
	"pupil/worker/student/images"
)

// faceMatcher matches the faces of photographs and frames against a gallery. It is a predict.Answerer.
type faceMatcher struct {
	runner  *inference.Runner
	model   *student.Model
	gallery *gallery.Gallery
	finder  *face.Finder
	top     int
}

// identifyFaces prints and draws who is in each photograph and video.
func identifyFaces(ctx context.Context, r *inference.Runner, m *student.Model, g *gallery.Gallery, inputs []string, o IdentifyOptions) error {
	finder, err := r.OpenFinder(ctx, o.FaceFinder, g.Faces)
	if err != nil {
		return err
	}
	return predict.RunWith(ctx, r, m, inputs, o.Output, &faceMatcher{r, m, g, finder, o.Top}, ".identified.jpg")
}

func (f *faceMatcher) Open(ctx context.Context, args []string) (*images.Set, error) {
	return f.runner.OpenImages(ctx, args, f.runner.Labels, inference.EveryImage(false))
}

func (f *faceMatcher) InPixels() bool { return true }

func (f *faceMatcher) match(r student.Result) (*company, error) {
	answer, err := f.gallery.IdentifyFaces(r, f.top)
	return &company{answer, r.Encoded}, err
}

// Images counts a labelled photograph as right if any of its faces has that name.
func (f *faceMatcher) Images(ctx context.Context, set *images.Set, c student.StreamConfig, take func(student.Result, task.Prediction) error) error {
	c.Faces = &face.Search{Finder: f.finder, Landmarks: f.gallery.Faces.Landmarks}
	t := tally{left: inference.Unmeasured{}}
	skipped, err := f.runner.Stream(ctx, f.model, set, c, func(r student.Result) error {
		found, err := f.match(r)
		if err != nil {
			return err
		}
		if label := inference.ClassName(set.Classes, r.Label); len(found.Faces) == 0 {
			t.faceless++
		} else {
			t.add(label, slices.ContainsFunc(found.Faces, func(a gallery.FaceAnswer) bool { return a.Identity == label }),
				slices.ContainsFunc(found.Faces, func(a gallery.FaceAnswer) bool { return a.Known }))
		}
		return take(r, found)
	})
	if err == nil {
		t.print(f.runner.Console, f.gallery.Threshold, skipped)
	}
	return err
}

// Frames trusts ffmpeg to have set them upright.
func (f *faceMatcher) Frames(ctx context.Context, frames *images.Set, c student.StreamConfig, take func(student.Result, task.Prediction) error) error {
	c.Faces = &face.Search{Finder: f.finder, Landmarks: f.gallery.Faces.Landmarks, Upright: true}
	return f.model.Stream(ctx, frames, c, func(r student.Result) error {
		found, err := f.match(r)
		if err != nil {
			return err
		}
		return take(r, found)
	})
}
