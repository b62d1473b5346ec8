package plan

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/task/scene"
	"pupil/internal/zoo/stock"
)

// choosePatches gives the unlabelled images of a job for masks or boxes a teacher with a head on its patches. A default teacher must have the time for them, and
// be of use on the annotated images. If all images are annotated, a teacher has nothing to give.
func (s *selector) choosePatches(ctx context.Context, d draft) (_ teaching, err error) {
	const share, tried = 0.25, 20 // of the minutes, and labelled images
	t := teaching{network: d.teacher.network, trials: d.teacher.trials, head: true, inRun: true}
	without := func(format string, args ...any) (teaching, error) {
		s.explain("no teacher, so the student labels the other images by itself: " + fmt.Sprintf(format, args...))
		return t.dismissed(), ctx.Err()
	}
	if d.split.unlabelled == 0 || s.Teacher == None {
		return t.dismissed(), nil
	}
	if s.Teacher == "" {
		if t.model, err = s.fetchOptional(ctx, d, "the teacher", stock.DINOv2); ctx.Err() != nil {
			return t, ctx.Err()
		} else if err != nil {
			s.fallBack("no teacher, so the student labels the other images by itself: %v%s", err, orCopy(err, "--teacher", stock.DINOv2))
			return t.dismissed(), nil
		}
	}
	sizes := teacherSizes(t.model, d.split.train.images, len(d.split.classes)+1)
	if len(sizes) == 0 {
		return without("its answers for so many images and classes would not fit in memory")
	}
	t.size = sizes[len(sizes)-1] // where int8 is quickly tried
	if t.network, err = s.quantize(ctx, d.with(t)); err != nil {
		return t, err
	}
	t.size, t.labelled = sizes[0], scene.HeadImages
	trial, err := s.try(ctx, d.with(t), tried, 0)
	switch {
	case err != nil:
		return t, err
	case trial.Tried > 0 && trial.Accuracy < threshold.UsefulPatches && s.Teacher == "":
		return without("cross-validated on the annotated images, %s reaches only %s", t.model.Architecture, trial.Figure)
	case d.traits().Uniform > 0 && trial.Accuracy >= d.traits().Uniform && s.Teacher == "":
		s.notice(fmt.Sprintf("cross-validated on the annotated images, %s already reaches %s; with images so alike, the student does better without the "+
			"unlabelled ones, so they are not used (to use them, give --teacher %s)", t.model.Architecture, trial.Figure, stock.DINOv2.Address()))
		return teaching{trials: t.trials, uniform: true}, nil
	case trial.Tried > 0:
		s.explain(fmt.Sprintf("cross-validated on %s, the teacher reaches %s", plural.Count(trial.Tried, "image"), trial.Figure))
	}
	run, images := allowance{s.budget.share(share), s.executor.speed().speedup}, d.split.unlabelled+min(d.split.targets, scene.HeadImages)
	if t.fitSize(sizes, pace(trial), images, run) || s.Teacher != "" {
		return t, nil
	}
	return without("%s would need --minutes %.0f or more", t.model.Architecture, math.Ceil(t.before/share))
}

// fitSize gives the teacher the first of some sizes at which it has time for the images, given its pace at its present size. If there is none, the teacher
// gets the last size, and the result is false.
func (t *teaching) fitSize(sizes []int, pace float64, images int, run allowance) bool {
	timed := t.size
	for _, t.size = range sizes {
		each := pace * math.Pow(float64(t.size)/float64(timed), 2.3) // attention grows faster than the pixels
		if _, t.before = run.afford(each, images); t.before <= run.minutes {
			return true
		}
	}
	return false
}

// teacherSizes lists the teacher's inputs whose answers fit in memory, the largest first.
func teacherSizes(teacher *recipe.Model, images, channels int) (sizes []int) {
	patch := cmp.Or(teacher.Patch, 32)
	for _, size := range []int{448, 336, 224} {
		grid := size / patch
		if 4*float64(images)*float64(grid*grid*channels) <= scene.MaxAnswers {
			sizes = append(sizes, grid*patch)
		}
	}
	return sizes
}
