package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"pupil/internal/tools/contest"
	"pupil/worker/export"
	"pupil/worker/nn"
	"pupil/worker/student"
)

// program computes batches and tells the seconds of each.
type program interface {
	run(batch, times int) ([]float64, error)
	Close()
}

// cases are what is timed: single images, and batches.
var cases = [...]struct{ batch, times int }{{1, 15}, {16, 1}}

// entrant is a program with its times: for each case, the median of each round.
type entrant struct {
	program
	name    string
	seconds [len(cases)][]float64
}

// compare times a network of one precision here, in onnxruntime and in PyTorch.
func compare(ctx context.Context, w io.Writer, m *student.Model, precision export.Precision, modules string, threads, rounds int) error {
	file, err := writeONNX(m, precision)
	if err != nil {
		return err
	}
	defer os.Remove(file)
	own, err := ours(m, nn.FreezeConfig{Int8: precision == export.Int8}, threads)
	if err != nil {
		return err
	}
	defer own.Close()
	onnx, err := start(ctx, "node", "-e", nodeScript, modules, file, string(precision), fmt.Sprint(threads))
	if err != nil {
		return err
	}
	defer onnx.Close()
	torch, err := start(ctx, "/usr/bin/python3", "-c", torchScript, m.Config.Architecture, string(precision), fmt.Sprint(threads))
	if err != nil {
		return err
	}
	defer torch.Close()
	all := []*entrant{{program: own, name: "Pupil"}, {program: onnx, name: "onnxruntime 1.30"}, {program: torch, name: "PyTorch 1.13"}}
	if err := takeTurns(all, rounds); err != nil {
		return err
	}
	fmt.Fprintf(w, "%-20s %14s %6s %14s %6s\n", fmt.Sprintf("%s, threads: %d", precision, threads), "1 image, ms", "ratio", "16 images, ms", "ratio")
	for _, e := range all {
		fmt.Fprintf(w, "%-20s", e.name)
		for i, seconds := range e.seconds {
			var ratios []float64
			for round, s := range seconds {
				ratios = append(ratios, s/all[0].seconds[i][round])
			}
			fmt.Fprintf(w, " %14.1f %6.2f", 1e3*contest.Median(seconds), contest.Median(ratios))
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w)
	return nil
}

// pause comes before each turn. The threads of both peers spin for a while after their work, and would take a core from the next program.
const pause = 200 * time.Millisecond

func takeTurns(all []*entrant, rounds int) error {
	for round := range rounds + 1 { // the first warms up
		for i, c := range cases {
			for turn := range all {
				e := all[(turn+round)%len(all)]
				time.Sleep(pause)
				seconds, err := e.run(c.batch, c.times)
				if err != nil {
					return fmt.Errorf("%s: %w", e.name, err)
				}
				if round > 0 {
					e.seconds[i] = append(e.seconds[i], contest.Median(seconds))
				}
			}
		}
	}
	return nil
}

// writeONNX exports the network to a temporary file.
func writeONNX(m *student.Model, precision export.Precision) (path string, err error) {
	c := export.Config{Model: m.Config, Fold: true, Own: true}
	if precision == export.Int8 {
		target, _ := export.TargetOf("onnxruntime")
		c = target.Adapt(c)
		c.Precision = precision
		if c.Ranges, err = export.Calibrate(m.Network, m.State, c, [][]byte{export.Pixels(pixels(1), m.Config)}); err != nil {
			return "", err
		}
	}
	data, err := export.ONNX(m.Network, m.State, c)
	if err != nil {
		return "", err
	}
	f, err := os.CreateTemp("", "usebench-*.onnx")
	if err != nil {
		return "", err
	}
	_, err = f.Write(data)
	return f.Name(), errors.Join(err, f.Close())
}

// own is our inference.
type own struct{ graphs map[int]*nn.Inference }

func ours(m *student.Model, freeze nn.FreezeConfig, threads int) (*own, error) {
	frozen, err := m.Network.Freeze(m.State, freeze)
	if err != nil {
		return nil, err
	}
	o := &own{map[int]*nn.Inference{}}
	for _, c := range cases {
		places := make(chan struct{}, threads)
		places <- struct{}{} // of the one that calls Run
		if o.graphs[c.batch], err = frozen.NewInference(nn.InferenceConfig{Batch: c.batch, Places: places}); err != nil {
			return nil, err
		}
	}
	return o, nil
}

func (o *own) run(batch, times int) (seconds []float64, err error) {
	images := pixels(batch)
	for range times {
		start := time.Now()
		if _, _, err := o.graphs[batch].Run(images); err != nil {
			return nil, err
		}
		seconds = append(seconds, time.Since(start).Seconds())
	}
	return seconds, nil
}

func (o *own) Close() {
	for _, g := range o.graphs {
		g.Close()
	}
}

// The peers' programs.
var (
	//go:embed peer_torch.py
	torchScript string
	//go:embed peer_onnx.js
	nodeScript string
)

type peer struct{ *contest.Process }

func start(ctx context.Context, argv ...string) (peer, error) {
	p, err := contest.Start(ctx, argv, contest.KeepMemory()...)
	return peer{p}, err
}

func (p peer) run(batch, times int) ([]float64, error) {
	var answer struct{ Seconds []float64 }
	err := p.Ask("run", map[string]int{"batch": batch, "times": times}, &answer)
	return answer.Seconds, err
}
