package plan

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurefile"
	"pupil/internal/learn/lowrank"
	"pupil/internal/teach/dryrun"
)

// probeShare is the share of an inclusive budget for each timing of the steps, of which there are usually two.
const probeShare = 0.01

// pace is the minutes that a teacher took for an image. It is 0 if too many features came from the cache to tell.
func pace(look *wire.Look) float64 {
	if computed := look.Seen - look.Cached; computed > look.Cached/10 {
		return look.Seconds / 60 / float64(computed)
	}
	return 0
}

// bestPace is the pace of the default teacher on so many fast cores, for images with a shorter side of so many pixels.
func bestPace(side int, cores float64) float64 {
	const size, patch, seconds = 224, 14, 0.03 // DINOv2 in int8 on one core
	scale := float64(feature.InputSize(size, patch, side)) / size
	return seconds / 60 * scale * scale / cores
}

// stepTime is how long a training step takes.
type stepTime struct {
	seconds float64
	teacher float64 // the teacher's share of the seconds
}

// timing is a job that has been fitted to its minutes and machines.
type timing struct {
	recipe     *recipe.Recipe
	summary    recipe.Summary // whose minutes include what the run does before its first step
	maxWorkers int
	sooner     float64 // as in Result
	forecasts  []recipe.Forecast
}

// time measures the job's steps, and gives it as many as its minutes allow.
func (p planner) time(ctx context.Context, d draft) (timing, error) {
	const ending = 0.15 // minutes to start the run, and to evaluate the student
	d.asked.Disk = p.executor.disk()
	r, err := d.recipe()
	if err != nil {
		return timing{}, err
	}
	if err := p.fit(ctx, probe{p.request, r, d}); err != nil {
		return timing{}, err
	}
	speed := p.executor.speed()
	t := timing{recipe: r, summary: r.Summary()}
	if t.summary.Machines < min(d.asked.Workers, t.summary.Lanes) { // else the run may take a worker for each lane, as it does by default
		t.maxWorkers = t.summary.Machines
	}
	before, head := d.teacher.before, d.requirements().HeadMinutes()
	fixed := ending + head // minutes that more machines do not shorten
	if look := d.teacher.look; p.Inclusive {
		fixed += p.budget.spent()
	} else if look != nil && !speed.deferred && speed.others { // which compute all features again
		before = max(before, pace(look)*float64(look.Images)) * float64(speed.cores) / float64(t.summary.Machines*t.summary.Cores)
	}
	t.summary.Minutes += before + head
	t.sooner = r.Sooner(fixed, before)
	own := p.budget.extracted
	t.forecasts = r.Forecasts(head+p.budget.spent()-own, own/speed.power+d.teacher.before+d.teacher.after)
	p.reportTiming(t, d.asked.Overrides)
	return t, nil
}

// reportTiming says where the job does not suit its minutes or its machines.
func (p planner) reportTiming(t timing, overrides intent.Overrides) {
	if t.recipe.Saturated() {
		p.notice(fmt.Sprintf("the job ends early: it is limited to %g epochs, since longer runs tend to learn the images by heart; --set epochs=N lifts that limit", t.summary.Epochs))
	}
	for _, text := range t.recipe.Warnings() {
		p.warn("%s", text)
	}
	if late := t.summary.Minutes - p.budget.remaining(); p.Inclusive && !overrides.SetLength() && late > p.budget.share(0.1) {
		p.warn("%v is too short for these images; expect to wait at least %.0f seconds longer", p.budget, math.Ceil(60*late))
	}
}

// fit shares the job among the machines, and gives it the best rung of its ladder and its length. Once the probes have used up their time, a lower rung's
// speed is estimated instead of measured. So is that of a near rung on a cluster, where a probe takes long and the run's length makes up for a small error.
func (p planner) fit(ctx context.Context, trial probe) (err error) {
	const near = 0.7 // of the seconds that were timed
	r, began, step := trial.recipe, p.budget.spent(), stepTime{}
	allowed := p.budget.share(2 * probeShare)
	if p.ForCluster { // whose batch and exchange stay as they are, however wrong the estimate
		allowed *= 2
	}
	hurried := func() bool {
		return p.Inclusive && step.teacher == 0 && p.budget.spent()-began > allowed
	}
	for first, retime := true, true; retime && ctx.Err() == nil; first = false {
		for smaller := true; smaller; {
			if r.Needs, err = trial.needs(ctx); err != nil {
				return fmt.Errorf("estimate the job's memory use: %w", err)
			}
			r.Allow(trial.draft.left())
			if smaller = r.Economise(); smaller {
				step.seconds = 0
			}
		}
		if step.seconds == 0 || !hurried() {
			if step, err = p.measure(ctx, trial, hurried); err != nil {
				return fmt.Errorf("measure the training speed: %w", err)
			}
		}
		if first {
			p.executor.calibrate(ctx, trial, step)
		}
		r.Allow(trial.draft.left())
		timed := step.seconds
		step.seconds, retime = r.Descend(timed, step.teacher)
		if p.executor.speed().measured && p.retimes(trial.draft) && step.seconds > near*timed {
			break
		}
	}
	return ctx.Err()
}

// measure times the recipe's network and fits the job to it. If that changes the lanes, it times the new ones too, unless it is hurried.
func (p planner) measure(ctx context.Context, trial probe, hurried func() bool) (step stepTime, err error) {
	r := trial.recipe
	guess := p.executor.guessStep(r.Summary())
	if guess > 0 {
		r.Fit(guess, 0)
	}
	for round := 0; round == 0 || round == 1 && !hurried(); round++ {
		overrides, fresh := r.Probe()
		if round > 0 && !fresh {
			break
		}
		if step, err = p.executor.timeSteps(ctx, trial, overrides); err != nil {
			return step, err
		}
		r.Allow(trial.draft.left())
		if enough := r.Fit(step.seconds, step.teacher); !enough && guess > 0 { // so costly a timing is better spent on the next rung
			break
		}
	}
	return step, nil
}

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
		"evaluate.exemplars=0", "student.integer=0", "student.half_every=0", "student.choose_size=false", "student.solve=0", "student.compare_start=", "student.origin=",
	}
}

// duration returns for how long the training steps are timed.
func (p probe) duration() time.Duration {
	const enough = 10 * time.Second
	if p.budget.open() { // no deadline depends on it
		return 0
	}
	if !p.Inclusive {
		return enough
	}
	return min(enough, time.Duration(p.budget.share(probeShare)*float64(time.Minute)))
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
		spec.Dataset.Train, spec.Dataset.Validation, spec.Dataset.Test = splitname.Train, "", ""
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
	spared, err := j.Spared()
	if err != nil {
		return needs, err
	}
	needs.Picture = -spared / int64(spec.Batch/spec.Lanes)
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
