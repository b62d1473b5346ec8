package carry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/setup"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/worker/optim"
	"pupil/worker/train"
)

// validator scores a student on the held-out images during training.
type validator struct {
	job     *setup.Job
	data    *dataset.Dataset
	numbers []int // of the images that are looked at
	labels  []int // of those images, if the job aims at the mean recall; else nil
	foreign bool  // see refit.Foreign
}

// validationImages is the number of held-out images that are looked at: enough for 1.5 points, and soon done.
const validationImages = 1000

// newValidator returns nil for a job that does not ask for it (checkpoint.metric, plateau, cooldown), or has nothing to measure.
func newValidator(ctx context.Context, j *setup.Job) (*validator, error) {
	ends := j.Spec.Plateau.Patience > 0
	if !ends && j.Spec.Cooldown.Patience == 0 && j.Spec.Checkpoint.Metric != job.MetricHeldOut {
		return nil, nil
	}
	if len(j.StudentConfig.Classes) == 0 {
		if ends {
			return nil, errors.New("plateau.patience: the student has no classifier to measure, or the images have no classes; remove plateau")
		}
		return nil, nil
	}
	open, separate := j.OpenTest, j.Spec.Dataset.Validation != ""
	if separate {
		open = j.OpenValidation
	}
	d, err := open(ctx)
	if d == nil || err != nil {
		return nil, err
	}
	v := &validator{job: j, data: d}
	if v.numbers, err = d.Spread(ctx, validationImages); err != nil {
		return nil, err
	}
	if j.Spec.AimsAtRecall() {
		labels, err := d.Labels(ctx)
		if err != nil {
			return nil, err
		}
		v.labels = subset.Pick(labels, v.numbers)
	}
	if j.Spec.Cooldown.Patience > 0 && !separate {
		checksum, err := refit.Checksum(ctx, d)
		if err != nil {
			return nil, err
		}
		v.foreign = refit.Foreign(j.Spec, checksum)
	}
	return v, nil
}

// score is how a student does on the held-out images. If the job aims at the mean recall, they are weighted so that all classes count alike.
type score struct {
	of    int     // images
	right float64 // the sum of their task.Grade.Right
	loss  float64 // the mean of their task.Grade.Loss
}

func (s score) accuracy() float64 { return s.right / float64(s.of) }

// score measures a student. The same weights give the same bits on any worker.
func (j *validator) score(ctx context.Context, weights *graph.State) (score, error) {
	marks := make([]int64, marksPerImage*len(j.numbers))
	if err := j.mark(ctx, weights, j.numbers, marks); err != nil {
		return score{}, err
	}
	return j.total(marks)
}

// scoreShared gives the same bits as score, but measures only the images of some lanes, and gets the other workers' marks from sum.
func (j *validator) scoreShared(ctx context.Context, weights *graph.State, lanes []int, sum func([]int64) error) (score, error) {
	marks := make([]int64, marksPerImage*len(j.numbers))
	var places, numbers []int
	for i, number := range j.numbers {
		if slices.Contains(lanes, i%j.job.Spec.Lanes) {
			places, numbers = append(places, i), append(numbers, number)
		}
	}
	own := make([]int64, marksPerImage*len(numbers))
	if err := j.mark(ctx, weights, numbers, own); err != nil {
		return score{}, err
	}
	for k, i := range places {
		copy(marks[marksPerImage*i:], own[marksPerImage*k:][:marksPerImage])
	}
	if err := sum(marks); err != nil {
		return score{}, err
	}
	return j.total(marks)
}

// An image has three marks: 1 if it counts, its grade in units, and the bits of its loss. All are 0 on the workers that did not measure it.
const marksPerImage = 3

// unit is the mark of an image that is all right. That of a class is 1, as workers of all releases count it; other answers can be right in
// part, and weighted images count in part.
func (j *validator) unit() float64 {
	if j.job.Task.Traits().ByClass && j.labels == nil {
		return 1
	}
	return 1000
}

// mark writes the marks of some images.
func (j *validator) mark(ctx context.Context, weights *graph.State, numbers []int, marks []int64) error {
	if len(numbers) == 0 {
		return nil
	}
	m, err := model.NewModel(j.job.Student, weights, j.job.StudentConfig)
	if err != nil {
		return err
	}
	p := &model.Predictor{Model: m}
	if p.Classifier, err = m.Classifier(nil); err != nil {
		return err
	}
	config := model.StreamConfig{SkipBroken: j.job.Spec.Dataset.Broken == job.BrokenSkip, Threads: j.job.Threads}
	_, err = p.Score(p.Results(ctx, images.FromNumbers(j.data, numbers), config), func(a model.Answer) error {
		if a.Given == (task.Truth{}) {
			return nil
		}
		g, err := p.Grade(a)
		copy(marks[marksPerImage*a.Index:], []int64{1, int64(math.Round(g.Right * j.unit())), int64(math.Float64bits(g.Loss))})
		return err
	})
	return err
}

// total adds up the marks of all images, in their order.
func (j *validator) total(marks []int64) (s score, err error) {
	counted := subset.Where(len(j.numbers), func(i int) bool { return marks[marksPerImage*i] != 0 })
	if s.of = len(counted); s.of == 0 {
		return s, errors.New("the held-out images have no labels")
	}
	weights := slices.Repeat([]float64{1}, s.of)
	if j.labels != nil {
		weights = frequency.Weights(subset.Pick(j.labels, counted))
	}
	for at, i := range counted {
		m := marks[marksPerImage*i:]
		s.right += float64(weights[at]*float64(m[1])) / j.unit()
		s.loss += float64(weights[at]*math.Float64frombits(uint64(m[2]))) / float64(s.of)
	}
	return s, nil
}

// checkpoints judges those of a run alongside its training; nil: the job does not ask for it.
func (r *run) checkpoints(ctx context.Context, j *validator) (func(context.Context, train.Snapshot) (map[string]float64, error), error) {
	if j == nil || r.job.Spec.Checkpoint.Metric != job.MetricHeldOut {
		return nil, nil
	}
	state, err := FirstState(ctx, r.job) // that checkpoints are read into
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, s train.Snapshot) (map[string]float64, error) {
		if refitted(r.job, s) {
			return nil, nil
		}
		if err := state.Restore(s); err != nil {
			return nil, err
		}
		found, err := j.score(ctx, state.Student())
		if err != nil {
			return nil, err
		}
		return map[string]float64{job.MetricHeldOut: r.report(s.Step, found)}, nil
	}, nil
}

// plateau is when the run ends early.
func (r *run) plateau(j *validator) train.Plateau {
	p := r.job.Spec.Plateau
	if p.Patience == 0 {
		return train.Plateau{}
	}
	const measurements = 20
	if p.Every == 0 {
		p.Every = max(1, r.job.Steps/measurements)
	}
	return train.Plateau{Patience: p.Patience, Every: p.Every, Right: func(ctx context.Context, step int, weights *graph.State) (int, error) {
		found, err := j.score(ctx, weights)
		if now := r.control.now.Load(); err == nil && now.rank == 0 {
			r.report(step, found)
		}
		return int(math.Round(found.right * j.unit())), err
	}}
}

// cooldown is how the run ends once it stops gaining. Without validation images, or with a plateau, there is none.
func (r *run) cooldown(j *validator) train.Cooldown {
	const (
		scores = 40 // in a run, at most
		ratio  = 12 // images trained on for each one that is scored, at least
	)
	s := r.job.Spec
	if s.Cooldown.Patience == 0 || s.Plateau.Patience > 0 || j == nil || j.foreign {
		return train.Cooldown{}
	}
	logged := func(step int, found score, err error) (accuracy, loss float64, _ error) {
		if err != nil {
			return 0, 0, err
		}
		r.logger.Info("validated", "step", step, "accuracy", found.accuracy(), "loss", found.loss)
		return found.accuracy(), found.loss, nil
	}
	c := train.Cooldown{
		Patience: s.Cooldown.Patience,
		Every:    cmp.Or(s.Cooldown.Every, max(1, r.job.Steps/scores, ratio*len(j.numbers)/s.Batch)),
		Refit:    func(total int) optim.Schedule { return refitScheduleOf(r.job, total) },
		Score: func(ctx context.Context, step int, weights *graph.State) (accuracy, loss float64, err error) {
			found, err := j.score(ctx, weights)
			return logged(step, found, err)
		},
	}
	if s.Cooldown.Shared {
		c.Shared = func(ctx context.Context, step int, weights *graph.State, lanes []int, sum func([]int64) error) (accuracy, loss float64, err error) {
			found, err := j.scoreShared(ctx, weights, lanes, sum)
			if now := r.control.now.Load(); err == nil && now.rank == 0 {
				r.report(step, found)
			}
			return logged(step, found, err)
		}
	}
	return c
}

// report shows what was found at a step, and returns the share.
func (r *run) report(step int, s score) float64 {
	accuracy := s.accuracy()
	r.control.heldOut.Store(&accuracy)
	what := "the answers for the held-out images are %.1f%% right"
	if r.job.Spec.AimsAtRecall() {
		what = "the mean recall on the held-out images is %.1f%%"
	} else if r.job.Task.Traits().ByClass {
		what = "%.1f%% of the held-out images are classified correctly"
	}
	r.control.now.Load().session.Notice(fmt.Sprintf("after step %d: "+what, step, 100*accuracy))
	return accuracy
}
