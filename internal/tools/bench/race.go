package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/job/wire"
)

// race compares the accuracy of `coordinator train` with that of a PyTorch fine-tune that has three times as long.
type race struct {
	contest
	minutes, rate float64
	size, freeze  int
	modes         []string
	work          string
}

func raceCommand() *cobra.Command {
	b := race{keepMemory: true}
	cmd := forEach("race FOLDER...", "Compare coordinator train with a PyTorch fine-tune that has three times as long (resumable)", b.measure)
	cmd.Long = cmd.Short + ".\nEach folder holds train and test. Both start from the image files, the same weights and empty caches."
	f := cmd.Flags()
	f.Float64Var(&b.minutes, "minutes", 5, "PyTorch's time, without its evaluation")
	f.StringSliceVar(&b.modes, "modes", []string{"eager", "compiled"}, "how PyTorch runs; each mode gets the whole time")
	f.Float64Var(&b.rate, "rate", usualRate, "PyTorch's peak learning rate; its classifier gets ten times as much")
	f.IntVar(&b.freeze, "freeze", 3, "stages that PyTorch freezes")
	f.IntVar(&b.size, "size", 0, "PyTorch's input size in pixels (default: the one that Pupil chose)")
	f.StringVar(&b.work, "work", "runs/race", "folder for the trainings")
	f.StringVar(&b.python, "python", "", "a Python that has the peers (default: that of .ci/peers)")
	return cmd
}

func (b *race) measure(ctx context.Context, images string) error {
	for _, mode := range b.modes {
		if mode != "eager" && mode != "compiled" {
			return config.Usagef("--modes has %q; give eager, compiled or both", mode)
		}
	}
	if _, err := os.Stat(filepath.Join(images, "test")); err != nil {
		return config.Usagef("%w; the folder must hold train and test", err)
	}
	if err := b.findPython(ctx); err != nil {
		return err
	}
	name := filepath.Base(images)
	folder := filepath.Join(b.work, name, fmt.Sprintf("pupil-%gmin", b.minutes))
	t, err := trainOnce(ctx, folder, b.minutes/3, images)
	if err != nil {
		return err
	}
	const row = "| %s | %s | %s | %s | %d | %.1f | %.0f | %.0f |\n"
	header("dataset", "program", "accuracy", "student", "pixels", "epochs", "seconds", "CPU seconds")
	fmt.Printf(row, name, "Pupil, "+cmp.Or(t.Init.Teacher, "no teacher"), percent(t.Accuracy), t.Init.Architecture, t.Init.Size, t.epochs(), t.Wall, t.CPU)
	size := cmp.Or(b.size, t.Init.Size)
	for _, mode := range b.modes {
		file := fmt.Sprintf("%s-%gmin-%s-%d-%d-%g.json", mode, b.minutes, t.Init.Architecture, size, b.freeze, b.rate)
		peer, err := remember(filepath.Join(b.work, name, file), func() (fineTuning, error) {
			return b.fineTune(ctx, fineTune{
				Train: filepath.Join(images, "train"), Test: filepath.Join(images, "test"), Weights: filepath.Join(folder, wire.InitFolder),
				Size: size, Frozen: b.freeze, Rate: b.rate, Compiled: mode == "compiled", Seed: 1, Seconds: 60 * b.minutes,
			})
		})
		if err != nil {
			return err
		}
		fmt.Printf(row, name, "PyTorch, "+mode, tenths(peer.marks().accuracy()), t.Init.Architecture, size, peer.Epochs, peer.Wall, peer.CPU)
	}
	return nil
}
