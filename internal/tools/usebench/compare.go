package main

import (
	"context"
	_ "embed"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"pupil/internal/tools/contest"
	"pupil/worker/export"
	"pupil/worker/nn"
	"pupil/worker/student"
)

// program computes batches and reports the seconds of each.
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

// compare times a network of one precision here and in the peers.
func compare(ctx context.Context, w io.Writer, m *student.Model, precision export.Precision, python string, threads, rounds int) error {
	folder, err := os.MkdirTemp("", "usebench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	if err := write(folder, m, precision); err != nil {
		return err
	}
	own, err := ours(m, nn.FreezeConfig{Quantized: precision == export.Int8}, threads)
	if err != nil {
		return err
	}
	defer own.Close()
	all := []*entrant{{program: own, name: "Pupil"}}
	for _, name := range []string{"onnxruntime", "LiteRT", "PyTorch"} {
		argv := []string{python, "-c", peerScript, name, folder, m.Config.Architecture, string(precision), fmt.Sprint(threads)}
		p, err := contest.Start(ctx, argv, contest.KeepMemory()...)
		if err != nil {
			return err
		}
		defer p.Close()
		var about struct{ Version string }
		if err := p.Ask("start", nil, &about); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		all = append(all, &entrant{program: peer{p}, name: name + " " + about.Version})
	}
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

// pause comes before each turn. The threads of peers spin for a while after their work, and would take a core from the next program.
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

// write exports the network as model.onnx and model.tflite.
func write(folder string, m *student.Model, precision export.Precision) (err error) {
	for name, encode := range map[string]func(*nn.Network, *nn.State, export.Config) ([]byte, error){
		"onnxruntime": export.ONNX, "tflite": export.TFLite,
	} {
		target, _ := export.TargetOf(name)
		c := export.Config{Model: m.Config, Fold: true, Own: true}
		if precision == export.Int8 {
			c = target.Adapt(c)
			c.Precision = precision
			if c.Ranges, err = export.Calibrate(m.Network, m.State, c, [][]byte{export.Pixels(pixels(1), m.Config)}); err != nil {
				return err
			}
		}
		data, err := encode(m.Network, m.State, c)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(folder, "model"+target.Ending), data, 0o600); err != nil {
			return err
		}
	}
	return nil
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
		slots := make(chan struct{}, threads)
		slots <- struct{}{} // of the one that calls Run
		if o.graphs[c.batch], err = frozen.NewInference(nn.InferenceConfig{Batch: c.batch, Places: slots}); err != nil {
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

//go:embed peer.py
var peerScript string

type peer struct{ *contest.Process }

func (p peer) run(batch, times int) ([]float64, error) {
	var answer struct{ Seconds []float64 }
	err := p.Ask("run", map[string]int{"batch": batch, "times": times}, &answer)
	return answer.Seconds, err
}
