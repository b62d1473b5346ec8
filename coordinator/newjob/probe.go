package newjob

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/app/dryrun"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/learn/featurefile"
	"pupil/internal/learn/lowrank"
	"pupil/storage/dataset"
)

// probeFolder holds the images of a probe that cannot use the job's.
const probeFolder = "probe"

// probe makes variants of a job that run only to be measured. Whoever asks for one removes the probeFolder afterwards.
type probe struct {
	request
	recipe *recipe.Recipe
	draft  draft
}

// withoutSaving returns the overrides with which a job takes some steps, and neither saves nor evaluates anything.
func withoutSaving(steps int) []string {
	return []string{
		fmt.Sprintf("steps=%d", steps), "dataset.test=", "dataset.validation=", "checkpoint.every=1000000", "student.continues=false", "student.replaces=false",
		"evaluate.exemplars=0", "student.integer=0", "student.compare_start=",
	}
}

// duration returns for how long the training steps are timed.
func (p probe) duration() time.Duration {
	const enough = 10 * time.Second
	if p.Update != nil && p.Minutes == unlimited { // no deadline depends on it
		return 0
	}
	if !p.Inclusive {
		return enough
	}
	return min(enough, time.Duration(probeShare*p.Minutes*float64(time.Minute)))
}

// madeUp reports whether the probe learns made-up features. It must if the job has neither labels nor a head to learn in place of its teacher.
func (p probe) madeUp() bool { return p.recipe.StoredFeatures() > 0 && !p.draft.teacher.head }

// runsTeacher reports whether the teacher computes in the probe's steps.
func (p probe) runsTeacher() bool {
	return p.draft.teacher.model != nil && !p.draft.teacher.head && !p.madeUp()
}

// job returns the job with some overrides, on the images in the workspace.
func (p probe) job(ctx context.Context, overrides []string) (*job.Spec, error) {
	if p.draft.teacher.detects || p.madeUp() { // without the teacher, the images may have no labels
		return p.smallJob(ctx, overrides)
	}
	spec, err := p.decode(p.recipe, overrides)
	if err != nil {
		return nil, err
	}
	if sampled := p.draft.split.sampled; sampled > 0 {
		spec.Dataset.Train, spec.Dataset.Validation, spec.Dataset.Test = dataset.SplitTrain, "", ""
		if spec.Batch > sampled {
			spec.Batch, spec.Lanes = spec.Batch/spec.Lanes, 1
		}
	}
	return spec, p.work.resolve(spec)
}

// smallJob is job with a dataset of its own, which has the images of one batch and so is quick to upload.
func (p probe) smallJob(ctx context.Context, overrides []string) (*job.Spec, error) {
	const features = probeFolder + "/features.npy"
	if p.madeUp() {
		overrides = append(slices.Clip(overrides), "teacher={model: "+features+", once: true}", "dataset.faces=false", "student.replaces=false")
	}
	spec, err := p.decode(p.recipe, append(slices.Clip(overrides), "dataset.train="+probeFolder, "dataset.test="))
	if err != nil {
		return nil, err
	}
	from := p.draft.split.train.data
	images := make([]int, spec.Batch)
	for i := range images {
		images[i] = i * from.Count() / spec.Batch
	}
	err = p.work.copyImages(ctx, from, probeFolder, images, func(i int, s *dataset.Sample) {
		s.Name = fmt.Sprint(i, filepath.Ext(s.Name))
		if p.draft.teacher.detects { // any box takes about as long as the teacher's
			s.Target = target.Objects{Boxes: []target.Box{{Class: from.Manifest().Classes[0], Box: target.Rect{0.3, 0.3, 0.7, 0.7}}}}.Encode()
		}
	})
	if err == nil && p.madeUp() {
		var sums []string
		if sums, err = from.Sums(ctx); err == nil {
			err = featurefile.MakeUp(p.work.path(features), subset.Pick(sums, images), p.recipe.StoredFeatures())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("pack a sample of the images: %w", err)
	}
	return spec, p.work.resolve(spec)
}

// needs finds out how much memory and traffic the job's steps take.
func (p probe) needs(ctx context.Context) (needs recipe.Needs, err error) {
	r := p.recipe
	defer p.work.remove(probeFolder)
	spec, err := p.job(ctx, r.WithoutTeacher())
	if err != nil {
		return needs, err
	}
	j, err := dryrun.Open(ctx, spec)
	if err != nil {
		return needs, err
	}
	networks, err := j.Networks(0, "")
	if err != nil {
		return needs, err
	}
	for _, n := range networks {
		activations, gradients := n.Inference.Activations, int64(0)
		if t := n.Training; t != nil {
			activations, gradients = t.Activations, t.Gradients
		}
		needs.Shared += n.Peak.Lane - activations - gradients
		needs.Lane += gradients
		needs.Picture += activations / int64(max(1, n.Batch))
		needs.Gradients += gradients
	}
	if needs.Projections, err = j.Sketch(lowrank.Ranks{Backbone: recipe.GradientRank}, r.StoredFeatures()); err != nil {
		return needs, err
	}
	needs.Lean, err = j.Sketch(lowrank.Ranks{Backbone: recipe.GradientRank, Projection: recipe.ProjectionRank}, r.StoredFeatures())
	return needs, err
}
