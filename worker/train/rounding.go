package train

import (
	"fmt"
	"math"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/qat"
)

// Rounding makes the last steps of a run quantisation-aware. Before them, every worker measures the ranges of the activations on the same images. From then
// on the ranges are a fixed part of the state, and they alone say that a step rounds.
type Rounding struct {
	Share   float64 // of the steps before the refit, which rounds too
	Student qat.Student
	Images  [][]byte // see qat.Student.Calibrate
}

// calibrate gives the state its ranges if the next step is the first to round. It is part of an update, so no worker ever stands at that step without them.
func (t *Trainer) calibrate() (err error) {
	r, model := t.config.Rounding, t.state.Model
	if r == nil || model.Ranges != nil {
		return nil
	}
	if end, _ := t.refit(); t.state.Step < end-int(math.Ceil(r.Share*float64(end))) {
		return nil
	}
	if model.Ranges, err = r.Student.Calibrate(model, r.Images); err != nil {
		return fmt.Errorf("measure the ranges of the activations: %w", err)
	}
	return nil
}

// computed is the network that the lanes compute, with its weights: the student itself, or the simulation of its integer network.
type computed struct {
	graph   *graph.Graph
	weights *graph.State

	simulation *qat.Simulation // nil: nothing is rounded
	ranges     []float32       // of the simulation
}

// follow prepares the network for a state's next step. The state may also have gone back to a checkpoint from before the rounding. No lane may be running.
func (c *computed) follow(s *State, config *Config) (err error) {
	student, model := config.Student.Graph(), s.Model
	if config.Rounding == nil || model.Ranges == nil {
		*c = computed{graph: student, weights: model}
		return nil
	}
	if !slices.Equal(c.ranges, model.Ranges) {
		if c.simulation, err = config.Rounding.Student.Simulate(model.Ranges); err != nil {
			return err
		}
		c.graph, c.weights, c.ranges = c.simulation.Graph, student.NewState(), model.Ranges
	}
	c.simulation.Round(c.weights, model, config.Threads)
	return nil
}
