package inspect

import (
	"slices"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
)

// Config says how the network is used.
type Config struct {
	Role    string             // what the network is in a job; "" alone
	Batch   int                // images of a lane
	Lanes   int                // of the job; 0 is 1
	Outputs []graph.Output     // what the criterion sees; empty: the network is not trained
	Moments int                // the values that the optimiser keeps for each weight
	Average bool               // an average of the weights is kept
	Short   bool               // gradients travel in 16 bits, and lanes keep their rounding errors
	Freeze  infer.FreezeConfig // how inference prepares the weights
}

// Report is what Of found.
type Report struct {
	Role    string        `json:"role,omitempty"`
	Config  arch.Config   `json:"config"`
	Licence string        `json:"licence,omitempty"` // as the Hugging Face hub names it
	Layers  []graph.Layer `json:"layers"`
	Total   Total         `json:"total"`
	Batch   int           `json:"batch"`   // images of a lane
	Lanes   int           `json:"lanes"`   // of the job
	Outputs []string      `json:"outputs"` // that training's criterion sees

	Training  *Training `json:"training,omitempty"` // nil: the network is not trained
	Inference Inference `json:"inference"`
	Peak      Peak      `json:"peak"`
	Change    *Change   `json:"int8_change,omitempty"` // nil: it was not measured
}

// Change is how far quantized features are from those in float32: the length of the difference, as a share of theirs.
type Change struct {
	Pictures int     `json:"pictures"`
	Cached   int     `json:"cached"` // of them, those that came from the feature cache
	Median   float64 `json:"median"`
	Worst    float64 `json:"worst"`
}

// program is what a worker takes without a network, and slack the memory besides what is in use, in percent: see garbage in worker/command/join.go.
// The first counts the whole executable, about 80 MB, since some kernels map all of it and not only the pages that run.
const (
	program = 100 << 20
	slack   = 20
)

// Peak is the most memory in bytes that a worker needs at one time for the network: in training if it is trained, with the program and a
// checkpoint that is being written, else in inference.
type Peak struct {
	Lane  int64 `json:"lane"`  // with one lane
	Lanes int64 `json:"lanes"` // with all of the job's
}

// Total is the sum over the layers.
type Total struct {
	Parameters   int   `json:"parameters"`
	MultiplyAdds int64 `json:"multiply_adds"` // of one image
	Bytes        int64 `json:"bytes"`         // of the outputs of one image
}

// Training is memory in bytes. Each lane has the first two, a worker's lanes share the others.
type Training struct {
	Activations int64 `json:"activations"` // and their gradients: the most that is needed at one time
	Gradients   int64 `json:"gradients"`   // of the parameters, and the batch's statistics
	Parameters  int64 `json:"parameters"`  // and running statistics
	Optimizer   int64 `json:"optimizer"`   // its state
	Average     int64 `json:"average"`     // of the weights and running statistics
	Sums        int64 `json:"sums"`        // of gradients and statistics, over lanes and workers
	Saving      int64 `json:"saving"`      // the copies that the last checkpoint and the student are written from
}

// Lane is what one lane takes.
func (t Training) Lane() int64 { return t.Activations + t.Gradients }

// Shared is what the lanes of a worker share.
func (t Training) Shared() int64 { return t.Parameters + t.Optimizer + t.Average + t.Sums + t.Saving }

// Inference is memory in bytes.
type Inference struct {
	Activations int64 `json:"activations"` // of each lane: the most that is needed at one time
	Parameters  int64 `json:"parameters"`  // that lanes share, with their norms folded in, arranged for the kernels
}

// Of plans the network's use. Its errors name what does not fit: a batch below 1 (below 2 where a map has one pixel),
// or an output that the network does not have.
func Of(n *nn.Network, c Config) (*Report, error) {
	r := &Report{Role: c.Role, Config: n.Config(), Layers: n.Layers(), Batch: c.Batch, Lanes: max(c.Lanes, 1), Outputs: []string{}}
	for _, l := range r.Layers {
		r.Total.Parameters += l.Parameters
		r.Total.MultiplyAdds += l.MultiplyAdds
		r.Total.Bytes += l.Bytes
	}
	var err error
	if len(c.Outputs) > 0 {
		if err = r.train(n, c); err != nil {
			return nil, err
		}
	}
	if r.Inference.Activations, err = n.InferenceBytes(c.Batch); err != nil {
		return nil, err
	}
	r.Inference.Parameters = n.FrozenBytes(c.Freeze)
	lane, shared := r.Inference.Activations, r.Inference.Parameters
	if r.Training != nil {
		lane, shared = r.Training.Lane(), r.Training.Shared()
	}
	r.Peak = Peak{Lane: lane + shared, Lanes: int64(r.Lanes)*lane + shared}
	if r.Training != nil {
		whole := func(bytes int64) int64 { return program + bytes + bytes*slack/100 }
		r.Peak = Peak{Lane: whole(r.Peak.Lane), Lanes: whole(r.Peak.Lanes)}
	}
	return r, nil
}

func (r *Report) train(n *nn.Network, c Config) error {
	for _, o := range c.Outputs {
		r.Outputs = append(r.Outputs, o.String())
	}
	activations, err := train.Bytes(n.Graph(), train.Config{Batch: c.Batch, Outputs: c.Outputs})
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(c.Outputs, func(o graph.Output) bool { return o.Mapped() }); i >= 0 { // of other outputs the loss keeps too little to count
		const copies = 19 // the teacher's cells, and nine float64: features, probabilities and gradients
		side := train.Side(n.Graph(), c.Outputs[i])
		activations += floats(copies * c.Batch * side * side * n.Width(graph.ProjectedMap))
	}
	params, all := elements(n.Params()), elements(n.Params())+elements(n.Buffers())
	r.Training = &Training{
		Activations: activations, Gradients: floats(all), Parameters: floats(all), Optimizer: floats(c.Moments * params),
	}
	if c.Average {
		r.Training.Average = floats(all)
	}
	r.Training.Sums = 3 * floats(all) // of this worker, of all, and as float32
	if c.Short {
		r.Training.Sums = 2 * floats(all)
		r.Training.Gradients += 2 * floats(params) // errors of the last step, and of this one
	}
	r.Training.Saving = 2*r.Training.Parameters + r.Training.Optimizer + r.Training.Average
	return nil
}

func elements(tensors []*graph.Param) (n int) {
	for _, t := range tensors {
		n += t.Len
	}
	return n
}

// floats is the size of n elements in bytes.
func floats(n int) int64 { return 4 * int64(n) }
