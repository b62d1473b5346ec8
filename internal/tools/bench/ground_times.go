package main

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"strings"

	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/teach/dryrun"
	"pupil/storage/dir"
)

// timeStudents gives the recorded defaults their milliseconds, if their trainings are still in the folder. A training's own figure will not do, since
// other work may have shared the machine with it.
func (g *ground) timeStudents(ctx context.Context) error {
	records, err := filepath.Glob(filepath.Join(g.work, "*.json"))
	if err != nil {
		return err
	}
	header("situation", "seed", "ms")
	for _, record := range records {
		t, err := readJSON[training](record)
		if err != nil {
			return fmt.Errorf("%s: %w", record, err)
		}
		for _, a := range g.kept.by(byDefault).where(func(a attempt) bool { return a.Weights == t.weights() && g.only.MatchString(a.String()) }) {
			run := strings.TrimSuffix(record, ".json")
			a.MS, err = milliseconds(ctx, filepath.Join(run, wire.StudentFolder))
			for _, r := range g.Long {
				if r.situation() == a.situation && r.PyTorch.Step > 0 && a.Seed == 1 && err == nil {
					a.Forms, err = g.measureForms(ctx, r, run)
				}
			}
			if err == nil {
				err = g.keep(a)
			}
			if err != nil {
				return fmt.Errorf("%v: %w", a.situation, err)
			}
			fmt.Printf("| %v | %d | %.1f |\n", a.situation, a.Seed, a.MS)
		}
	}
	return nil
}

// milliseconds times the network in a folder as the end of a run does.
func milliseconds(ctx context.Context, folder string) (float64, error) {
	bucket, err := dir.New(folder)
	if err != nil {
		return 0, err
	}
	student, err := model.Load(ctx, bucket)
	if err != nil {
		return 0, err
	}
	cost, err := dryrun.CostOf(student)
	if err != nil {
		return 0, err
	}
	return math.Round(10*cost.Milliseconds) / 10, nil
}
