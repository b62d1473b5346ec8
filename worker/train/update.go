package train

import (
	"fmt"
	"slices"

	"pupil/internal/net/graph"
	"pupil/loss"
	"pupil/worker/optim"
)

// update applies the sums of the step to the state. It returns the gradient's norm and the number of saturated values.
func (t *Trainer) update(result *loss.Result, rate float64) (norm float64, saturated int, err error) {
	s := t.state
	t.places <- struct{}{} // no lane computes
	defer func() { <-t.places }()
	defer t.workspace.Join()
	threads := optim.Threads(t.workspace.Divide)
	t.exchange.result(t.sent, t.statistics, t.largest, t.saturated, threads)
	if s.compressor != nil {
		s.compressor.Expand(t.sent, t.gradients, &t.workspace)
	}
	for i := range t.statistics { // the mean over lanes
		t.statistics[i] = float32(float64(t.statistics[i]) / float64(t.config.Lanes))
	}
	norm = threads.ClipNorm(t.gradients, t.config.ClipNorm)
	if d := t.directions; d != nil {
		d.optimizer.StepAlong(threads, s.Model.Params, t.gradients, d.values, s.Step, rate)
	} else {
		threads.Step(s.Optimizer, s.Model.Params, t.gradients, s.Step, rate)
	}
	if !t.config.FreezeNorms {
		t.updateRunning()
	}
	s.Model.Batches++
	if err := t.checkUpdated(threads); err != nil {
		return 0, 0, err
	}
	threads.Average(s.Average, s.Model.Params, s.Model.Buffers, s.Step)
	s.Loss = result.State
	scaled := len(t.layout.tensors) - t.layout.remainders
	if err := s.Scales.update(t.largest[:scaled], t.saturated[:scaled], t.layout.params); err != nil {
		return 0, 0, err
	}
	s.Feedback.commit()
	s.Step++
	for _, n := range t.saturated {
		saturated += n
	}
	return norm, saturated, nil
}

// updateRunning moves the batch norms' running statistics towards those of the batch. The statistics of steady stages come first, and keep their bits.
func (t *Trainer) updateRunning() {
	buffers, steady := t.state.Model.Buffers, 0
	if g := t.config.Student.Graph(); g.SteadyStages {
		frozen, _ := g.Stages(t.config.Freeze) // the lanes have been built with them
		for _, o := range frozen {
			if o.Norm != nil {
				steady += o.Norm.Mean.Len + o.Norm.Variance.Len
			}
		}
	}
	kept := slices.Clone(buffers[:steady])
	t.config.Student.UpdateRunning(buffers, t.statistics[:len(buffers)])
	copy(buffers, kept)
}

// checkUpdated looks for the first value of the state that is not finite after an update.
func (t *Trainer) checkUpdated(threads optim.Threads) error {
	m := t.state.Model
	for _, x := range []struct {
		what    string
		values  []float32
		tensors []*graph.Param
	}{{"weight", m.Params, t.config.Student.Params()}, {"running statistic", m.Buffers, t.config.Student.Buffers()}} {
		if norm := threads.Norm(x.values); norm-norm == 0 {
			continue
		}
		k := nonFinite(x.values)
		for _, tensor := range x.tensors {
			if k < tensor.Offset+tensor.Len {
				return fmt.Errorf("%w: %s %s, element %d, after the update; lower optimizer.learning_rate, or look at the images",
					errNonFinite, x.what, tensor.Name, k-tensor.Offset)
			}
		}
	}
	return nil
}
