package newjob

import (
	"bytes"
	"context"
	"errors"
	"image"
	"image/png"
	"path/filepath"

	"pupil/coordinator/check"
	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/app/extract"
	"pupil/internal/models/stock"
	"pupil/internal/task/tasks"
	"pupil/storage/dataset"
)

// preloadFolder holds the one blank image of the trial that makes the workers load their teachers.
const preloadFolder = "preload"

// preload has a cluster's workers fetch and load the teachers while this machine reads the images. It does so only for jobs from words, whose large
// teachers follow from the flags. It reports no error, since the real trials will meet the same ones. Call wait before the cluster is used again.
func (p planner) preload(ctx context.Context) (wait func()) {
	fromWords := p.Classes != nil && p.Teacher == "" && !p.Faces
	if p.Preload == nil || !fromWords || p.Packed != nil || p.Update != nil {
		return func() {}
	}
	spec, err := p.blankTrial(ctx)
	if err != nil {
		return func() {}
	}
	return p.Preload(ctx, spec)
}

// blankTrial returns a job that shows one blank image to the teachers that read the Classes. All free workers open such a job, since only they can
// count its images.
func (p planner) blankTrial(ctx context.Context) (_ *job.Spec, err error) {
	w := recipe.Requirements{
		Task: p.Task, Head: true, Detects: tasks.Traits(p.Task).Detected, Prompt: stock.Prompt(p.About),
		Pictures: recipe.Pictures{Train: 2, Classes: make([]int, len(p.Classes)), Side: check.Side, Channels: 3},
	}
	first := stock.SigLIP
	if w.Detects {
		first = stock.OWLViT
	}
	if w.Teacher, w.Int8, err = p.downloaded(ctx, first); err == nil && w.Detects && len(p.Classes) > 1 {
		w.Second, w.SecondInt8, err = p.downloaded(ctx, stock.SigLIP)
	}
	if err != nil {
		return nil, err
	}
	r, err := recipe.Choose(w)
	if err != nil {
		return nil, err
	}
	o := extract.Options{Task: p.Task, Train: preloadFolder, DefaultSize: r.Summary().Size}
	o.Teacher, o.Views = r.Teacher()
	o.Folder, err = filepath.Abs(string(p.work))
	if err := errors.Join(err, p.packBlank(ctx)); err != nil {
		return nil, err
	}
	return o.Job(extract.TeachConfig{})
}

// downloaded opens a teacher that needs no download, which must wait until the images have been found to be in order.
func (p planner) downloaded(ctx context.Context, teacher stock.Model) (model *recipe.Model, quantized bool, err error) {
	if !teacher.Cached(ctx) {
		return nil, false, errors.New("the teacher is not on this machine")
	}
	model, err = p.models.fetch(ctx, "the teacher", teacher)
	return model, err == nil && p.site.quantizes(model), err
}

func (p planner) packBlank(ctx context.Context) error {
	var blank bytes.Buffer
	to, err := p.work.bucket(preloadFolder)
	if err := errors.Join(err, png.Encode(&blank, image.NewRGBA(image.Rect(0, 0, 64, 64)))); err != nil {
		return err
	}
	writer, err := dataset.NewWriter(to, dataset.WriterOptions{Task: p.Task, Classes: p.Classes})
	if err != nil {
		return err
	}
	if err := writer.Add(ctx, "blank.png", -1, blank.Bytes()); err != nil {
		return err
	}
	return writer.Close(ctx)
}
