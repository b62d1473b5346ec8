package train

import (
	"fmt"

	"pupil/allreduce"
)

// Scales choose the exponents of a step's fixed-point sums.
type Scales struct {
	Gradients  *allreduce.Scaler `json:"gradients"`  // in the job's wire format
	Statistics *allreduce.Scaler `json:"statistics"` // of the norms: they are few, and always have 32 bits
}

// SetWire gives a state before the first step its scales, and for sums of 16 bits the lanes' error feedback. The error
// reports too many lanes for the format.
func (s *State) SetWire(f allreduce.Format, lanes int) error {
	params, buffers := len(s.Network.Params()), len(s.Network.Buffers())
	// A few batch means saturate in the first steps: they are almost 0 until the shifts before them have moved. That does no harm: only
	// the running statistics read them, and forget them within 100 steps. A floor under their range would change every student's bits.
	s.Scales.Statistics = allreduce.NewScaler(buffers, lanes)
	s.Feedback = nil
	if f == allreduce.Fixed32 {
		s.Scales.Gradients = allreduce.NewScaler(params, lanes)
		return nil
	}
	gradients, err := allreduce.NewScaler16(params, lanes)
	if err != nil {
		return fmt.Errorf("wire: %w", err)
	}
	s.Scales.Gradients, s.Feedback = gradients, newFeedback(len(s.Model.Params), lanes)
	return nil
}

// exponents are those of the next step, by tensor of the layout.
func (s Scales) exponents() []int {
	return append(s.Gradients.Exponents(), s.Statistics.Exponents()...)
}

// exponents are those of the state's scales, but coarser for Config.GradientBits. The ring sends small integers in fewer bits.
// Small tensors would save nothing, and the first step's range is only a guess.
func (t *Trainer) exponents() []int {
	const large = 4096 // elements
	all, bits := t.state.Scales.exponents(), t.config.GradientBits
	if bits == 0 || t.state.Step == 0 {
		return all
	}
	spare := max(0, t.state.Scales.Gradients.Bits()-bits)
	for i, tensor := range t.layout.tensors[:t.layout.params] {
		if tensor.length >= large {
			all[i] = min(all[i]+spare, allreduce.MaxExponent)
		}
	}
	return all
}

// update takes what a step has reduced, by tensor of the layout.
func (s Scales) update(largest []float64, saturated []int, params int) error {
	if err := s.Gradients.Update(largest[:params], saturated[:params]); err != nil {
		return err
	}
	return s.Statistics.Update(largest[params:], saturated[params:])
}
