package nn

import (
	"pupil/internal/net/graph"
	"pupil/internal/net/train"
)

// NewTraining builds a lane's graph. It reads s.Params during Run, and shares it with other lanes.
func (n *Network) NewTraining(s *graph.State, c train.Config) (*train.Training, error) {
	return train.New(n.graph, s, c)
}

// TrainingBytes is Bytes of a Training for a batch whose criterion sees some outputs. It plans the memory without taking it.
func (n *Network) TrainingBytes(batch int, outputs []graph.Output) (int64, error) {
	return train.Bytes(n.graph, train.Config{Batch: batch, Outputs: outputs})
}
