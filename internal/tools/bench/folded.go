package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/net/train"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// foldedContest compares the forward and backward pass of a student of the architecture onnx with PyTorch's on the same graph, on one thread.
type foldedContest struct {
	contest
	batch   int
	compile bool
}

func foldedCommand() *cobra.Command {
	var c foldedContest
	var models []string
	cmd := c.command("folded", "Compare the gradients of students from ONNX files, and their time, with PyTorch", func(ctx context.Context) error {
		if c.batch < 1 || len(models) == 0 {
			return config.Usagef("give --models, and a --batch of at least 1")
		}
		p, err := c.start(ctx, c.script("folded.py"), 1)
		if err != nil {
			return err
		}
		defer p.close()
		header("network", "CPU ms per image", "PyTorch", "ratio of CPU times", "median and worst error of a tensor's gradient")
		return eachCase(c.only, models, func(name string) error { return c.measure(ctx, p, name) })
	})
	cmd.Flags().StringSliceVar(&models, "models", nil, "folders with model.onnx, or other models, whose norms are folded")
	cmd.Flags().IntVar(&c.batch, "batch", 8, "images in a lane")
	cmd.Flags().BoolVar(&c.compile, "compile", true, "use torch.compile")
	return cmd
}

// open returns a model as a student, with a batch of images.
func (c *foldedContest) open(ctx context.Context, name string) (*trained.Model, []float32, error) {
	m, err := trained.Open(ctx, name, weights.Options{})
	if err == nil {
		m, err = m.Folded()
	}
	if err != nil {
		return nil, nil, err
	}
	viewer, err := model.NewModel(m.Network, m.State, m.Config)
	if err != nil {
		return nil, nil, err
	}
	images, err := readBatch(viewer, samplePhoto, c.batch)
	return m, images, err
}

// measure prints the row of one model. The loss is a weighted sum of its features.
func (c *foldedContest) measure(ctx context.Context, p *process, name string) error {
	m, images, err := c.open(ctx, name)
	if err != nil {
		return err
	}
	gradients := make([]float32, len(m.State.Params))
	lane, err := train.New(m.Network.Graph(), m.State, train.Config{
		Batch: c.batch, Outputs: []graph.Output{graph.Pooled}, Gradients: gradients,
		Loss: func(_, gradients [][]float32) (float64, error) {
			for i := range gradients[0] {
				gradients[0][i] = float32(i%7) - 2.5
			}
			return 0, nil
		},
	})
	if err != nil {
		return err
	}
	defer lane.Close()
	step := func() error { return lane.Run(images) }
	err = step()
	for file, values := range map[string][]float32{"images": images, "weights": m.State.Params, "gradients": gradients} {
		err = cmp.Or(err, writeFloats(filepath.Join(c.folder, file), values))
	}
	var off [2]float64
	if err == nil {
		err = p.call("open", object{"config": m.Config, "tensors": m.Network.Params(), "folder": c.folder, "compile": c.compile}, &off)
	}
	if err != nil {
		return err
	}
	ours, theirs := &entrant{name: "Pupil", run: func() (cost, error) { return timed(1, step) }}, p.entrant("PyTorch", 1)
	if err := c.takeTurns(ctx, ours, theirs); err != nil {
		return err
	}
	each := 1e3 / float64(c.batch)
	fmt.Printf("| %s | %.1f | %.1f | %s | %.1g, %.1g |\n", name, each*median(ours.cpu), each*median(theirs.cpu), ratio(theirs.cpu, ours.cpu), off[0], off[1])
	return nil
}
