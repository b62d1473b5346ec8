package main

import (
	"context"
	_ "embed"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/internal/tools/contest"
	"pupil/worker/nn"
	"pupil/worker/student"
)

// answer is one computation of the batch.
type answer struct {
	Seconds  float64
	Features []float32
}

// entrant is a program with its results.
type entrant struct {
	name     string
	rival    bool // a peer in float32
	run      func() (answer, error)
	seconds  []float64 // of each round
	features []float32
}

//go:embed peer.py
var peerScript string

// peers are the names that peerScript knows. The first gives the reference features, and exports the model for the others.
var peers = []struct{ name, precision string }{{"PyTorch", "float32"}, {"onnxruntime", "float32"}, {"OpenVINO", "float32"}, {"onnxruntime", "int8"}}

// compare times one model here and in the peers.
func compare(ctx context.Context, w io.Writer, address string, o options) error {
	m, err := student.Open(ctx, address)
	if err != nil {
		return err
	}
	images, err := pixels(m, o.images, o.batch)
	if err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "teacherbench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	data, _ := binary.Append(nil, binary.NativeEndian, images) // it takes any []float32
	if err := os.WriteFile(filepath.Join(folder, "pixels.bin"), data, 0o600); err != nil {
		return err
	}
	var all []*entrant
	for _, peer := range peers {
		argv := []string{o.python, "-c", peerScript, peer.name, peer.precision, address, folder, fmt.Sprint(m.Config.Size), fmt.Sprint(o.threads)}
		p, err := contest.Start(ctx, argv, contest.KeepMemory()...)
		if err != nil {
			return err
		}
		defer p.Close()
		var about struct{ Version string }
		if err := p.Ask("start", nil, &about); err != nil {
			return fmt.Errorf("%s: %w", peer.name, err)
		}
		all = append(all, &entrant{
			name: fmt.Sprintf("%s %s, %s", peer.name, about.Version, peer.precision), rival: peer.precision == "float32",
			run: func() (a answer, err error) {
				err = p.Ask("run", nil, &a)
				return a, err
			},
		})
	}
	for _, precision := range []string{"float32", "int8"} {
		run, err := ours(m, nn.FreezeConfig{Quantized: precision == "int8"}, images, o)
		if err != nil {
			return err
		}
		all = append(all, &entrant{name: "Pupil, " + precision, run: run})
	}
	if err := takeTurns(all, o.rounds); err != nil {
		return err
	}
	fmt.Fprintf(w, "\n%s, %d pixels\n", address, m.Config.Size)
	report(w, all, o.batch)
	return nil
}

// ours returns what computes the batch here.
func ours(m *student.Model, freeze nn.FreezeConfig, images []float32, o options) (func() (answer, error), error) {
	frozen, err := m.Network.Freeze(m.State, freeze)
	if err != nil {
		return nil, err
	}
	slots := make(chan struct{}, o.threads)
	slots <- struct{}{} // of the one that calls Run
	inference, err := frozen.NewInference(nn.InferenceConfig{Batch: o.batch, Places: slots})
	return func() (answer, error) {
		start := time.Now()
		pooled, _, err := inference.Run(images)
		return answer{time.Since(start).Seconds(), pooled}, err
	}, err
}

// pause comes before each turn. The threads of peers spin for a while after their work, and would take a core from the next program.
const pause = 200 * time.Millisecond

func takeTurns(all []*entrant, rounds int) error {
	for round := range rounds + 1 { // the first warms up
		for turn := range all {
			e := all[(turn+round)%len(all)]
			time.Sleep(pause)
			a, err := e.run()
			if err != nil {
				return fmt.Errorf("%s: %w", e.name, err)
			}
			e.features = a.Features
			if round > 0 {
				e.seconds = append(e.seconds, a.Seconds)
			}
		}
	}
	return nil
}

// report gives each program's speed, its ratio to the fastest peer in float32 round by round, and how far its features are from the first program's.
func report(w io.Writer, all []*entrant, batch int) {
	best := all[0]
	for _, e := range all {
		if e.rival && contest.Median(e.seconds) < contest.Median(best.seconds) {
			best = e
		}
	}
	fmt.Fprintf(w, "%-30s %10s %6s %14s %11s %9s\n", "", "pictures/s", "ratio", "of rounds", "mean error", "largest")
	for _, e := range all {
		var ratios []float64
		for round, s := range e.seconds {
			ratios = append(ratios, best.seconds[round]/s)
		}
		mean, largest := distances(e.features, all[0].features, batch)
		fmt.Fprintf(w, "%-30s %10.2f %6.2f %6.2f to %.2f %11.2g %9.2g\n",
			e.name, float64(batch)/contest.Median(e.seconds), contest.Median(ratios), slices.Min(ratios), slices.Max(ratios), mean, largest)
	}
}

// distances are the relative L2 errors of the images of a batch.
func distances(got, want []float32, batch int) (mean, largest float64) {
	if len(got) != len(want) {
		return math.NaN(), math.NaN()
	}
	for at, n := 0, len(want)/batch; at < len(want); at += n {
		var off, size float64
		for i := at; i < at+n; i++ {
			off, size = math.Hypot(off, float64(got[i]-want[i])), math.Hypot(size, float64(want[i]))
		}
		mean, largest = mean+off/size/float64(batch), max(largest, off/size)
	}
	return mean, largest
}
