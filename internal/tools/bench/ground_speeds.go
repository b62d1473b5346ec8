package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"

	"pupil/internal/base/system"
)

// checkSpeeds finds out whether the plans for the ground's speeds take their minutes. Another machine is faster or slower at everything, so the check is
// that all kinds of work are off by the same factor.
func (g *ground) checkSpeeds(ctx context.Context) error {
	const tolerance = 1.25
	if system.Cores() != g.Speeds.Cores {
		return fmt.Errorf("the speeds are those of %d cores, and this process has %d; confine it with taskset", g.Speeds.Cores, system.Cores())
	}
	var factors []float64
	header("situation", "time taken, over that of the speeds")
	for _, r := range g.chosen(g.runs()) {
		if !r.Timed {
			continue
		}
		ways := slices.Sorted(maps.Keys(r.peers()))
		time := g.timePyTorch
		if ways == nil {
			ways, time = []string{byDefault}, g.timeDefault
		}
		for _, way := range ways {
			factor, err := time(ctx, r, way)
			if missing(r.situation(), err) {
				break
			} else if err != nil {
				return fmt.Errorf("%v: %w", r.situation(), err)
			}
			fmt.Printf("| %v, %s | %.2f |\n", r.situation(), way, factor)
			factors = append(factors, factor)
		}
	}
	if len(factors) == 0 {
		return errors.New("no situation that is timed could be tried")
	}
	if slices.ContainsFunc(factors, func(f float64) bool { return math.Abs(math.Log(f/median(factors))) > math.Log(tolerance) }) {
		return errors.New("the speeds in ground.yaml no longer suit the programs; correct them, which makes every run stale")
	}
	return nil
}

// timeDefault returns the share of its minutes that a situation's default takes, with an empty feature cache.
func (g *ground) timeDefault(ctx context.Context, r runSituation, way string) (float64, error) {
	args, err := g.expand(r.words(way))
	if err != nil {
		return 0, err
	}
	work, err := os.MkdirTemp(g.work, "speeds-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(work)
	t, err := runOnce(ctx, filepath.Join(work, "run"), slices.Concat([]string{"train", fmt.Sprint("--minutes=", r.minutes)}, args), g.scripted())
	return t.Wall / (60 * r.minutes), err
}

// timePyTorch returns the seconds of PyTorch's step over those that a situation gives it.
func (g *ground) timePyTorch(ctx context.Context, r runSituation, way string) (float64, error) {
	const seconds = 20
	test, err := g.folder(r.Test)
	if err != nil {
		return 0, err
	}
	p := r.peers()[way]
	peer, err := g.fineTuneIn(ctx, r, p, test, 1, int(seconds/p.Step))
	return peer.Step / p.Step, err
}
