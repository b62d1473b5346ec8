// Usebench compares a student's inference speed with other runtimes in one run: mobilenet_v2 at 224 x 224 in Pupil, onnxruntime, LiteRT and PyTorch, in
// float32 and int8. It also measures worker serve under load, with this network and a small one. `make bench-student` runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"

	"pupil/internal/base/random"
	"pupil/internal/tools/contest"
	"pupil/worker/export"
	"pupil/worker/nn"
	"pupil/worker/student"
)

func main() {
	rounds := flag.Int("rounds", 7, "rounds; each has every program once; 0: only the server")
	network := flag.String("network", "mobilenet_v2", "architecture of the comparison, one that torchvision has")
	python := flag.String("python", "", "a Python that has the peers (default: that of .ci/peers)")
	requests := flag.Int("requests", 10000, "requests to the server; 0: only the comparison")
	connections := flag.Int("connections", 64, "connections to the server")
	served := flag.String("student", "", "folder of the student that is served (default: the network of the comparison, and a small one)")
	entries := flag.Int("gallery", 0, "entries of a gallery by which the server identifies images; 0: none")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	err := run(ctx, os.Stdout, *rounds, *network, *python, *served, *entries, *requests, *connections)
	if err != nil {
		fmt.Fprintln(os.Stderr, "usebench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, w io.Writer, rounds int, network, python, served string, entries, requests, connections int) error {
	m, err := model(network, 224)
	if err != nil {
		return err
	}
	if rounds > 0 {
		if python, err = contest.Python(ctx, python); err != nil {
			return err
		}
	}
	fmt.Fprintf(w, "%s, 224 x 224 x 3, 1000 outputs; medians of %d rounds; a ratio above 1: Pupil is faster\n\n", network, rounds)
	for _, threads := range []int{1, 2}[:min(2, 2*rounds)] {
		for _, precision := range []export.Precision{export.Float32, export.Int8} {
			if err := compare(ctx, w, m, precision, python, threads, rounds); err != nil {
				return err
			}
		}
	}
	if requests == 0 {
		return nil
	}
	if served != "" {
		if m, err = student.Open(ctx, served); err != nil {
			return err
		}
	}
	if entries > 0 {
		return identify(ctx, w, m, entries, requests, connections)
	}
	if served != "" {
		return load(ctx, w, m, requests, connections)
	}
	small, err := model("mobilenet_v2_cifar", 32)
	if err != nil {
		return err
	}
	return errors.Join(load(ctx, w, m, requests, connections), load(ctx, w, small, requests, connections))
}

// model is an untrained network for images of size x size, which costs what a trained one does.
func model(architecture string, size int) (*student.Model, error) {
	c := nn.ModelConfig{Config: nn.Config{Architecture: architecture, Width: 1, Outputs: 1000, Size: size, Channels: 3}}
	n, err := nn.New(c.Config)
	if err != nil {
		return nil, err
	}
	s := n.NewState()
	n.Init(s, 1)
	return student.NewModel(n, s, c)
}

// pixels are n images of noise.
func pixels(n int) []float32 {
	r := random.New(random.PurposeTest, 1)
	v := make([]float32, n*224*224*3)
	for i := range v {
		v[i] = float32(r.Uniform(-2, 2))
	}
	return v
}
