package nn

import (
	"pupil/internal/net/graph"
	"pupil/internal/net/train"
)

// Criterion is a loss. It is called in the forward pass with the network's outputs, [batch, width] each or a map, in the order
// of TrainingConfig.Outputs, and fills every element of gradients, of the same shapes, with the derivative of the loss
// that is to be descended. The slices are valid during the call. It may block, for example on a sum over all lanes. Its
// error ends the run.
type Criterion func(features, gradients [][]float32) (loss float64, err error)

// TrainingConfig is what a lane's graph needs besides the network and its state.
type TrainingConfig struct {
	Batch   int            // images of a run
	Outputs []graph.Output // what Loss sees: one or more, each once
	Loss    Criterion      //

	// Freeze is the number of stages, from the first, that have no backward pass; their gradients are 0. A stage begins at each stride.
	Freeze int

	// FreezeNorms has batch norms use State.Buffers, as in inference, and hand these on as Statistics. Their scales and shifts still learn.
	FreezeNorms bool

	Gradients  []float32 // written by each run: laid out like State.Params
	Statistics []float32 // written by each run: batch mean and unbiased batch variance, laid out like State.Buffers

	// Places bounds how many goroutines compute. Where it has room, operations share their work with others, each of which
	// puts a value in meanwhile; the one that calls Run is not counted. Nil: Run computes alone. No bit depends on it.
	Places chan struct{}

	// OnGradient is called in the backward pass when the gradient of Params()[param] has been written, once for each
	// parameter, from the last to the first. Parameters without influence (a classifier when Outputs has no
	// Logits) have gradient 0. Statistics are complete when the first call comes. Nil: no calls.
	OnGradient func(param int)
}

// Training is the graph of one lane: forward, loss and backward of a batch. It is not safe for concurrent use.
type Training struct{ training *train.Training }

// NewTraining builds a lane's graph. It reads s.Params during Run, and shares it with other lanes.
func (n *Network) NewTraining(s *graph.State, c TrainingConfig) (*Training, error) {
	t, err := train.New(n.graph, s, train.Config{
		Batch: c.Batch, Freeze: c.Freeze, FreezeNorms: c.FreezeNorms, Outputs: c.Outputs, Loss: c.Loss,
		Gradients: c.Gradients, Statistics: c.Statistics, Slots: c.Places, OnGradient: c.OnGradient,
	})
	if err != nil {
		return nil, err
	}
	return &Training{t}, nil
}

// TrainingBytes is Bytes of a Training for a batch whose criterion sees some outputs. It plans the memory without taking it.
func (n *Network) TrainingBytes(batch int, outputs []graph.Output) (int64, error) {
	return train.Bytes(n.graph, train.Config{Batch: batch, Outputs: outputs})
}

// Run computes loss, gradients and batch statistics of images [batch, height, width, channels]. After an error, which is the criterion's own where
// it comes from there, gradients and statistics are partly written; another Run may follow.
func (t *Training) Run(images []float32) error { return t.training.Run(images) }

// Begin computes the part of a Run that no update changes: the frozen stages, if the norms are frozen too. The images must stay as they are until Continue.
func (t *Training) Begin(images []float32) error { return t.training.Begin(images) }

// Continue is Run for the images of the Begin just before it, with the weights as they are now.
func (t *Training) Continue() error { return t.training.Continue() }

// Divide calls f for ranges that together are 0..n: from threads that are free, where it is worth it if each of the n takes as
// long as so many multiplications. It is for OnGradient, which is called while a Run has them.
func (t *Training) Divide(n, each int, f func(from, to int)) { t.training.Divide(n, each, f) }

// Bytes is the memory of activations and their gradients, which the graph keeps between runs.
func (t *Training) Bytes() int64 { return t.training.Bytes() }

// Close releases the graph. No Run may follow.
func (t *Training) Close() { t.training.Close() }
