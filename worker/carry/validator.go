package carry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/coordinator/job"
	"pupil/internal/base/random/elementary"
	"pupil/internal/data/refit"
	"pupil/storage/dataset"
	"pupil/worker/nn"
	"pupil/worker/setup"
	"pupil/worker/student"
	"pupil/worker/student/images"
	"pupil/worker/train"
)

// validator scores a student on the held-out images during training.
type validator struct {
	job     *setup.Job
	data    *dataset.Dataset
	numbers []int // of the images that are looked at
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
	if j.Spec.Task != "" {
		return nil, fmt.Errorf("plateau, cooldown and checkpoint.metric %s measure classes, and the task is %s; remove them", job.MetricHeldOut, j.Spec.Task)
	}
	if len(j.StudentConfig.Classes) == 0 {
		if ends {
			return nil, errors.New("plateau.patience: the student has no classifier to measure, or the images have no classes; remove plateau")
		}
		return nil, nil
	}
	d, err := j.OpenTest(ctx)
	if d == nil || err != nil {
		return nil, err
	}
	v := &validator{job: j, data: d}
	if v.numbers, err = d.Spread(ctx, validationImages); err != nil {
		return nil, err
	}
	if j.Spec.Cooldown.Patience > 0 {
		checksum, err := refit.Checksum(ctx, d)
		if err != nil {
			return nil, err
		}
		v.foreign = refit.Foreign(j.Spec, checksum)
	}
	return v, nil
}

// score is how a student does on the held-out images.
type score struct {
	right, of int
	loss      float64 // the mean of brier
}

func (s score) accuracy() float64 { return float64(s.right) / float64(s.of) }

// score measures a student. The same weights give the same bits on any worker.
func (j *validator) score(ctx context.Context, weights *nn.State) (score, error) {
	marks := make([]int64, marksPerImage*len(j.numbers))
	if err := j.mark(ctx, weights, j.numbers, marks); err != nil {
		return score{}, err
	}
	return total(marks)
}

// scoreShared gives the same bits as score, but measures only the images of some lanes, and gets the other workers' marks from sum.
func (j *validator) scoreShared(ctx context.Context, weights *nn.State, lanes []int, sum func([]int64) error) (score, error) {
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
	return total(marks)
}

// An image has three marks: 1 if it counts, 1 if the guess is right, and the bits of its loss. All are 0 on the workers that did not measure it.
const marksPerImage = 3

// mark writes the marks of some images.
func (j *validator) mark(ctx context.Context, weights *nn.State, numbers []int, marks []int64) error {
	if len(numbers) == 0 {
		return nil
	}
	m, err := student.NewModel(j.job.Student, weights, j.job.StudentConfig)
	if err != nil {
		return err
	}
	c, err := m.Classifier(nil)
	if err != nil {
		return err
	}
	classes := j.data.Manifest().Classes
	outputs := images.Match(classes, c.Classes)
	config := student.StreamConfig{SkipBroken: j.job.Spec.Dataset.Broken == job.BrokenSkip, Threads: j.job.Threads}
	return m.Stream(ctx, images.FromNumbers(j.data, numbers), config, func(r student.Result) error {
		if r.Broken == nil && r.Label >= 0 {
			f := student.Features{Width: m.Network.Features(), Outputs: m.Config.Outputs}
			f.Add(r)
			copy(marks, []int64{1, int64(student.Right(c.Guesses(f), f, classes)), int64(math.Float64bits(brier(r.Logits, outputs[r.Label])))})
		}
		marks = marks[marksPerImage:]
		return nil
	})
}

// total adds up the marks of all images, in their order.
func total(marks []int64) (s score, err error) {
	for m := range slices.Chunk(marks, marksPerImage) {
		s.of, s.right = s.of+int(m[0]), s.right+int(m[1])
	}
	if s.of == 0 {
		return s, errors.New("the held-out images have no labels")
	}
	for m := range slices.Chunk(marks, marksPerImage) {
		s.loss += math.Float64frombits(uint64(m[2])) / float64(s.of)
	}
	return s, nil
}

// brier returns the squared distance between the softmax of the logits and the one-hot label, which is -1 for a class without a logit. It is at most 2,
// whereas cross entropy lets a few wrong labels outweigh all progress as the student grows confident.
func brier(logits []float32, label int) float64 {
	var sum, squares, own float64
	largest := slices.Max(logits)
	for i, z := range logits {
		e := elementary.Exp(float64(z - largest)) // math.Exp differs between processors
		sum, squares = sum+e, squares+float64(e*e)
		if i == label {
			own = e
		}
	}
	if math.IsNaN(sum) {
		return 2
	}
	return 1 - 2*own/sum + squares/(sum*sum)
}

// checkpoints judges those of a run alongside its training; nil: the job does not ask for it.
func (r *run) checkpoints(ctx context.Context, j *validator) (func(context.Context, train.Snapshot) (map[string]float64, error), error) {
	if j == nil || r.job.Spec.Checkpoint.Metric != job.MetricHeldOut {
		return nil, nil
	}
	state, err := r.job.State(ctx) // that checkpoints are read into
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
	return train.Plateau{Patience: p.Patience, Every: p.Every, Right: func(ctx context.Context, step int, weights *nn.State) (int, error) {
		found, err := j.score(ctx, weights)
		if now := r.control.now.Load(); err == nil && now.rank == 0 {
			r.report(step, found)
		}
		return found.right, err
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
		Refit:    r.job.RefitScheduleOf,
		Score: func(ctx context.Context, step int, weights *nn.State) (accuracy, loss float64, err error) {
			found, err := j.score(ctx, weights)
			return logged(step, found, err)
		},
	}
	if s.Cooldown.Shared {
		c.Shared = func(ctx context.Context, step int, weights *nn.State, lanes []int, sum func([]int64) error) (accuracy, loss float64, err error) {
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
	r.control.now.Load().session.Notice(fmt.Sprintf("after step %d: %.1f%% of the held-out images are classified correctly", step, 100*accuracy))
	return accuracy
}
