package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/internal/cli/config"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/worker/export"
)

const samplePhoto = "augment/testdata/photo.jpg"

// inferenceCase describes a forward pass.
type inferenceCase struct {
	batch, threads int
	times          int // passes in a turn
}

func (i inferenceCase) String() string { return fmt.Sprintf("batch%d.threads%d", i.batch, i.threads) }

func teacherCommand() *cobra.Command {
	var c contest
	var addresses []string
	var images string
	var pixels int
	size := inferenceCase{times: 1}
	cmd := c.command("teacher", "Compare vision transformers with PyTorch, ONNX Runtime and OpenVINO", func(ctx context.Context) error {
		if min(size.batch, size.threads) < 1 {
			return config.Usagef("--batch and --threads must be at least 1")
		}
		return eachCase(c.only, addresses, func(address string) error {
			m, err := inference.Open(ctx, address)
			if err == nil && pixels > 0 {
				err = m.Resize(pixels)
			}
			if err != nil {
				return err
			}
			runtimes := []string{"transformers", "onnxruntime", "onnxruntime_int8", "openvino", "openvino_int8"}
			if hasBfloat16() {
				runtimes = append(runtimes, "transformers_bfloat16", "openvino_bfloat16")
			}
			return c.infer(ctx, m, address, images, size, runtimes...)
		})
	})
	f := cmd.Flags()
	f.StringSliceVar(&addresses, "models", []string{"hf://facebook/dinov2-small", "hf://google/siglip-base-patch16-224"}, "models in the format of transformers")
	f.StringVar(&images, "images", samplePhoto, "pattern of the image files to fill the batch from")
	f.IntVar(&pixels, "size", 0, "side of the images (default: the model's own)")
	f.IntVar(&size.batch, "batch", 8, "images in a batch")
	f.IntVar(&size.threads, "threads", 2, "threads of each program")
	return cmd
}

func studentCommand() *cobra.Command {
	var c contest
	var requests int
	net := network("mobilenet_v3_large", 1, 1000, 224) // the default student
	cmd := c.command("student", "Compare a student's inference with PyTorch, ONNX Runtime and OpenVINO, and load-test worker serve", func(ctx context.Context) error {
		model, peers := nn.ModelConfig{Config: net}, []string{"torchvision", "onnxruntime", "openvino", "openvino_int8"}
		if hasBfloat16() {
			peers = append(peers, "openvino_bfloat16")
		}
		if net.Decoder > 0 {
			model.Task, model.Classes, model.Outputs, peers, requests = target.Boxes, []string{"a", "b", "c"}, 7, peers[1:], 0
		}
		m, err := untrained(model, c.folder)
		if err != nil {
			return err
		}
		err = eachCase(c.only, []inferenceCase{{1, 1, 15}, {1, 2, 15}, {16, 2, 1}}, func(size inferenceCase) error {
			return c.infer(ctx, m, net.Architecture, samplePhoto, size, peers...)
		})
		if err != nil || requests < 1 {
			return err
		}
		return loadTest(ctx, m, requests)
	})
	cmd.Flags().StringVar(&net.Architecture, "network", net.Architecture, "an architecture that torchvision has")
	cmd.Flags().IntVar(&net.Size, "size", net.Size, "side of the images")
	cmd.Flags().IntVar(&net.Decoder, "decoder", 0, "stride of a decoder for boxes, 4 or 8; PyTorch then takes no part")
	cmd.Flags().IntVar(&requests, "requests", 10000, "requests to the server")
	return cmd
}

// untrained returns a network with random weights, which costs as much as a trained one, and exports it for the peers.
func untrained(c nn.ModelConfig, folder string) (*model.Model, error) {
	n, err := nn.New(c.Config)
	if err != nil {
		return nil, err
	}
	s := n.NewState()
	n.Init(s, 1)
	m, err := model.NewModel(n, s, c)
	if err != nil {
		return nil, err
	}
	data, err := export.ONNX(n, s, export.Config{Model: m.Config, Fold: true, Own: true})
	if err != nil {
		return nil, err
	}
	return m, os.WriteFile(filepath.Join(folder, "float32.onnx"), data, 0o600)
}

// infer times a model in Pupil and in some runtimes of inference.py. Errors are relative to the features of transformers, if it takes part.
func (c *contest) infer(ctx context.Context, m *model.Model, name, pattern string, size inferenceCase, runtimes ...string) error {
	images, err := readBatch(m, pattern, size.batch)
	if err != nil {
		return err
	}
	if err := writeFloats(filepath.Join(c.folder, "pixels.bin"), images); err != nil {
		return err
	}
	var all []*entrant
	features := map[string][]float32{}
	ours := []*entrant{{name: "Pupil"}, {name: "Pupil, int8"}}
	if m.Config.Transformer.Depth > 0 {
		ours = append(ours, &entrant{name: "Pupil, coarse int8"})
	}
	for i, e := range ours {
		inference, err := newInference(m, infer.FreezeConfig{Quantized: i > 0, Coarse: i > 1}, size)
		if err != nil {
			return err
		}
		defer inference.Close()
		pass := func() (err error) {
			if features[e.name], _, err = inference.Run(images); m.Config.Transformer.Query > 0 {
				features[e.name] = inference.Output(graph.FeatureMap)
			}
			return err
		}
		e.run = func() (cost, error) { return timed(size.times, pass) }
		all = append(all, e)
	}
	for _, runtime := range runtimes {
		p, err := c.start(ctx, c.script("inference.py"), size.threads)
		if err != nil {
			return err
		}
		defer p.close()
		var output []float32
		if err := p.call("open", object{"runtime": runtime, "model": name, "folder": c.folder, "size": m.Config.Size, "threads": size.threads}, &output); err != nil {
			return err
		}
		features[runtime] = output
		all = append(all, p.entrant(runtime, size.times))
	}
	if err := c.takeTurns(ctx, all...); err != nil {
		return err
	}
	header(fmt.Sprint(name, ", ", size), "ms", "images/s", "ratio", "ratio for Pupil's last int8", "error")
	for _, e := range all {
		fmt.Printf("| %s | %.1f | %.1f | %s | %s | %s |\n", e.name, 1e3*median(e.wall), float64(size.batch)/median(e.wall), ratio(e.wall, all[0].wall),
			ratio(e.wall, all[len(ours)-1].wall), relativeError(features[e.name], features["transformers"], size.batch))
	}
	return nil
}

func newInference(m *model.Model, freeze infer.FreezeConfig, size inferenceCase) (*nn.Inference, error) {
	frozen, err := m.Network.Freeze(m.State, freeze)
	if err != nil {
		return nil, err
	}
	slots := make(chan struct{}, size.threads)
	slots <- struct{}{} // for the caller of Run
	c := nn.InferenceConfig{Batch: size.batch, Places: slots}
	if m.Config.Transformer.Query > 0 { // a detector is compared with its heads
		c.Also = []graph.Output{graph.FeatureMap}
	}
	return frozen.NewInference(c)
}

// relativeError formats the mean relative L2 error of a batch's rows, if they can be compared.
func relativeError(got, want []float32, batch int) string {
	if len(got) != len(want) || len(want) == 0 {
		return "–"
	}
	sum := 0.0
	for at, n := 0, len(want)/batch; at < len(want); at += n {
		var distance, length float64
		for i := at; i < at+n; i++ {
			distance, length = math.Hypot(distance, float64(got[i]-want[i])), math.Hypot(length, float64(want[i]))
		}
		sum += distance / length
	}
	return fmt.Sprintf("%.2g", sum/float64(batch))
}

// readBatch prepares a batch of images for a model.
func readBatch(m *model.Model, pattern string, batch int) ([]float32, error) {
	files, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
	if len(files) == 0 {
		return nil, fmt.Errorf("no file matches --images %s", pattern)
	}
	view := m.View()
	values := make([]float32, batch*view.Len())
	for i := range batch {
		file := files[i*len(files)/batch]
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		image, err := augment.Decode(data, 3)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		view.Apply(values[i*view.Len():][:view.Len()], image, augment.Key{})
	}
	return values, nil
}
