package train

import (
	"errors"
	"fmt"

	"pupil/internal/learn/lowrank"
)

// Compress makes a state before the first step exchange sketches of a rank in place of whole gradients. The projection to the teacher's features has a rank
// of its own, or 0 to stay whole. Compress follows SetWire, and freeze is Config.Freeze.
func (s *State) Compress(rank, projectionRank, freeze int, seed uint64) (err error) {
	switch {
	case rank < 1:
		return fmt.Errorf("gradient rank: it is %d, and must be at least 1", rank)
	case s.Feedback != nil:
		return errors.New("gradient rank: it needs sums of 32 bits")
	}
	s.compressor, err = lowrank.New(s.Network.Graph(), freeze, lowrank.Ranks{Backbone: rank, Projection: projectionRank}, seed)
	return err
}

// bases returns the compressor's state, if there is one.
func (s *State) bases() []float32 {
	if s.compressor == nil {
		return nil
	}
	return s.compressor.Bases()
}

// sentOf returns the vector that is summed for some gradients: they themselves, or room for their sketch.
func (t *Trainer) sentOf(gradients []float32) []float32 {
	if t.state.compressor == nil {
		return gradients
	}
	return make([]float32, t.layout.sizes[0])
}
