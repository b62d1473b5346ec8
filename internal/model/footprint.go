package model

import (
	"cmp"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// Footprint returns the most bytes that a student's integer network takes on a microcontroller, as pupil export writes it by default: those of the file,
// and those of the arena.
func Footprint(c nn.ModelConfig) (flash, ram int, err error) {
	f, err := footprint(c)
	return f.Flash, f.RAM, err
}

// FootprintOnESP32S3 is Footprint with the optimised kernels of that chip, which need a larger arena.
func FootprintOnESP32S3(c nn.ModelConfig) (flash, ram int, err error) {
	f, err := footprint(c)
	return f.Flash, f.ESP32S3RAM, err
}

func footprint(c nn.ModelConfig) (f integer.Footprint, _ error) {
	t, err := tasks.Find(c.Task)
	if err != nil {
		return f, err
	}
	g, err := arch.New(c.Config)
	var readout *graph.Graph
	switch pooled, ok := t.(task.Pooled); {
	case c.Decoder > 0:
		width, height := arch.Frame(cmp.Or(c.Resize, c.Size), c.Aspect)
		g, err = arch.NewAt(c.Config, min(height, arch.MaxSize), min(width, arch.MaxSize))
	case ok && c.Outputs > 0:
		names := make([]string, c.Outputs) // classes need not have any
		copy(names, c.Classes)
		readout = pooled.Readout(names, nil)
	}
	if err != nil {
		return f, err
	}
	return integer.Estimate(g, readout)
}
