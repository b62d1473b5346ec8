package dryrun

import (
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
)

// Student is a network that has no weights yet. What it will cost does not depend on them.
type Student arch.Config

// Megabytes returns the size of the student's model.safetensors.
func (s Student) Megabytes() (float64, error) {
	const provenance = 10_000 // bytes allowed for what a run adds to the header
	n, err := nn.New(arch.Config(s))
	if err != nil {
		return 0, err
	}
	file, err := n.Export(n.NewState()).Encode()
	return float64(len(file)+provenance) / 1e6, err
}

// Milliseconds times the student as the end of a run does: on one image, with one thread.
func (s Student) Milliseconds() (float64, error) {
	return milliseconds(nn.ModelConfig{Config: arch.Config(s)})
}

// SceneMilliseconds is Milliseconds for masks or boxes. The student's Size is the shorter side of the image, and aspect is its width over its height.
func (s Student) SceneMilliseconds(task string, classes []string, aspect float64) (float64, error) {
	return milliseconds(nn.ModelConfig{Config: arch.Config(s), Task: task, Classes: classes, Aspect: aspect})
}

func milliseconds(c nn.ModelConfig) (float64, error) {
	n, err := nn.New(c.Config)
	if err != nil {
		return 0, err
	}
	m, err := model.NewModel(n, n.NewState(), c)
	if err != nil {
		return 0, err
	}
	cost, err := CostOf(m)
	if err != nil {
		return 0, err
	}
	return cost.Milliseconds, nil
}
