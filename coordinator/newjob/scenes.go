package newjob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/app/dryrun"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/models/stock"
	"pupil/internal/task/overlay"
	"pupil/internal/task/scene"
	"pupil/internal/task/tasks"
	"pupil/storage/dataset"
)

// This file holds what making a job for masks or boxes does differently.

// labelsFile is in the job's folder, and shows some images with their masks or boxes.
const labelsFile = "labels.png"

// measureObjects finds out how large the objects of a source are, if its labels mark any, and so how large its images must stay.
func (m *maker) measureObjects(s *dataset.Source) {
	var targets []string
	for _, image := range s.Images {
		if image.Target != "" {
			targets = append(targets, image.Target)
		}
	}
	m.measureTargets(s.Task, targets)
}

func (m *maker) measureTargets(task string, targets []string) {
	const sample, zoomed = 200, 1.25
	if sizes := tasks.Traits(task).ObjectSizes; sizes != nil && len(targets) > 0 {
		m.frame.Small, m.frame.Large = sizes(subset.Spread(targets, sample))
		m.detail = max(m.detail, int(zoomed*float64(m.frame.Detail(task))))
	}
}

// side is the shorter side of a packed image, in pixels.
func (m *maker) side() int { return max(enough, m.detail) }

// checkDense refuses the flags that mean nothing for a task.
func (m *maker) checkDense(task string) error {
	switch {
	case m.Classes != nil && !m.traits().Detected:
		return usage.Mark(fmt.Errorf("%s cannot be learned from names; leave out --classes, and annotate a few images", task))
	case m.limited():
		return usage.Mark(fmt.Errorf("--max-ms and --max-mb do not apply to %s; for a smaller student use --small", task))
	}
	return nil
}

// makeDense finishes the job of packed images with masks or boxes.
func (m *maker) makeDense(ctx context.Context, w recipe.Requirements) (err error) {
	if w.Pictures.Targets == 0 && m.Classes == nil {
		return usage.Mark(fmt.Errorf("no image has %s; annotate a few, or name their file or folder with --labels", w.Task))
	}
	train, err := m.packed(ctx, dataset.SplitTrain)
	if err != nil {
		return err
	}
	if m.Start == "" {
		if err := m.chooseStudent(ctx, &w); err != nil {
			return err
		}
	}
	if w.Pictures.Targets > 0 {
		if err := m.drawLabels(ctx, train); err != nil {
			return err
		}
	}
	if w.Start != nil && w.Start.Patch == 0 {
		if m.frame.Topless, err = dryrun.Topless(ctx, m.place(w.Start), train); err != nil {
			return fmt.Errorf("analyse the images: %w", err)
		}
	}
	if m.frame.Topless && !w.Pictures.Sided {
		m.explain("the images look the same upside down, so training rotates them by right angles (views.turn)")
	}
	w.Pictures.Frame = m.frame
	before, err := m.teachDense(ctx, &w)
	if err != nil {
		return err
	}
	if !m.Inclusive {
		w.Reserved += before
	}
	if err := errors.Join(os.RemoveAll(filepath.Join(m.work, wire.FeaturesFolder)), m.review(ctx, &w)); err != nil {
		return err
	}
	return m.plan(ctx, w, before)
}

func (m *maker) drawLabels(ctx context.Context, d *dataset.Dataset) error {
	const most = 12
	m.result.Sheet = filepath.Join(m.Folder, labelsFile)
	return disk.Write(filepath.Join(m.work, labelsFile), 0o644, func(w io.Writer) error { return overlay.WriteSheet(ctx, w, d, most) })
}

// teachDense chooses between a detector, a head on a teacher's patches, and no teacher. It returns the minutes that the run needs for it.
func (m *maker) teachDense(ctx context.Context, w *recipe.Requirements) (minutes float64, err error) {
	if m.traits().Detected {
		if minutes, err = m.teachObjects(ctx, w); w.Detects || err != nil {
			return minutes, err
		}
	}
	w.Prompt = ""
	return m.teachPatches(ctx, w)
}

// teachPatches gives the unlabelled images a teacher, if that has the time for them and is of use on the labelled ones. It returns the minutes that
// the run needs for it.
func (m *maker) teachPatches(ctx context.Context, w *recipe.Requirements) (minutes float64, err error) {
	const (
		share  = 0.25 // of the minutes
		tried  = 20   // labelled images
		useful = 0.2  // mIoU
	)
	without := func(format string, args ...any) (float64, error) {
		m.explain("no teacher, so the student labels the other images by itself: " + fmt.Sprintf(format, args...))
		w.Teacher, w.Head, w.Int8 = nil, false, false
		return 0, ctx.Err()
	}
	if w.Head = m.result.Unlabelled > 0 && m.Teacher != None; !w.Head {
		if w.Teacher != nil {
			m.warn("--teacher has no effect, because all images are annotated")
		}
		w.Teacher = nil
		return 0, nil
	}
	if m.Teacher == "" {
		if w.Teacher, err = m.fetch(ctx, "the teacher", stock.DINOv2); err != nil {
			return without("%v; to use one, %s", err, offlineAdvice("--teacher", stock.DINOv2))
		}
	}
	sizes, seen := teacherSizes(w), m.result.Unlabelled+min(w.Pictures.Targets, scene.HeadImages)
	if len(sizes) == 0 {
		return without("its answers for so many images and classes would not fit in memory")
	}
	w.Pictures.Frame.TeacherSize = sizes[len(sizes)-1] // where int8 is quickly tried
	if err := m.quantize(ctx, w); err != nil {
		return 0, err
	}
	w.Pictures.Frame.TeacherSize, w.Labelled = sizes[0], scene.HeadImages
	trial, err := m.try(ctx, *w, tried, 0)
	switch {
	case err != nil:
		return 0, err
	case trial.Tried > 0 && trial.Accuracy < useful && m.Teacher == "":
		return without("cross-validated on the annotated images, %s reaches only %s", w.Teacher.Architecture, trial.Figure)
	case m.traits().Uniform > 0 && trial.Accuracy >= m.traits().Uniform && m.Teacher == "":
		m.Notice(fmt.Sprintf("cross-validated on the annotated images, %s already reaches %s; with images so alike, the student does better without the "+
			"unlabelled ones, so they are not used (to use them, give --teacher %s)", w.Teacher.Architecture, trial.Figure, stock.DINOv2.Address()))
		w.Teacher, w.Head, w.Int8, w.Pictures.Frame.Uniform = nil, false, false, true
		return 0, nil
	case trial.Tried > 0:
		m.explain(fmt.Sprintf("cross-validated on %s, the teacher reaches %s", plural.Count(trial.Tried, "image"), trial.Figure))
	}
	for _, size := range sizes {
		minutes = pace(trial) * math.Pow(float64(size)/float64(sizes[0]), 2.3) * float64(seen) / m.speedup() // attention grows faster than the pixels
		if w.Pictures.Frame.TeacherSize = size; minutes <= share*m.Minutes {
			return minutes, nil
		}
	}
	if m.Teacher != "" {
		return minutes, nil
	}
	return without("%s would need --minutes %.0f or more", w.Teacher.Architecture, math.Ceil(minutes/share))
}

// teacherSizes lists the teacher's inputs whose answers fit in memory, the largest first.
func teacherSizes(w *recipe.Requirements) (sizes []int) {
	patch := w.Teacher.Patch
	if patch == 0 {
		patch = 32
	}
	for _, size := range []int{448, 336, 224} {
		grid := size / patch
		if 4*float64(w.Pictures.Train)*float64(grid*grid*(len(w.Pictures.Classes)+1)) <= scene.MaxAnswers {
			sizes = append(sizes, grid*patch)
		}
	}
	return sizes
}
