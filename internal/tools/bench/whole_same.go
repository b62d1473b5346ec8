//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"pupil/coordinator/job"
	"pupil/coordinator/newjob"
	"pupil/coordinator/recipe"
	"pupil/internal/base/system"
	"pupil/internal/ops/phases"
)

// sameWork returns the flags that give a cluster the teachers, pixels and views of the training in a folder, with the batch of a forecast.
func sameWork(folder string, alone training, f recipe.Forecast) ([]string, error) {
	spec, err := job.LoadWith(filepath.Join(folder, "job", newjob.File), nil)
	if err != nil {
		return nil, err
	}
	spec.Views.Interval, spec.Optimizer.LearningRate = f.Interval, f.LearningRate
	sections := map[string]any{
		"teacher": spec.Teacher, "student": spec.Student, "views": spec.Views, "loss": spec.Loss, "optimizer": spec.Optimizer,
		"batch": f.Batch, "lanes": f.Lanes, "steps": alone.Steps * spec.Batch / f.Batch, "epochs": 0,
		"gradient_bits": f.GradientBits, "gradient_rank": 0, "projection_rank": 0,
	}
	var flags []string
	for key, section := range sections {
		text, err := json.Marshal(section) // which is YAML
		if err != nil {
			return nil, err
		}
		flags = append(flags, fmt.Sprintf("--set=%s=%s", key, text))
	}
	return flags, nil
}

// printBound applies Amdahl's law to a training on this machine. All idle time of its cores counts as that of work which only one core can do.
func printBound(t training) {
	const many = 64
	cores := float64(system.Cores())
	if cores > 1 {
		serial := (cores*t.Wall - t.CPU) / (cores - 1)
		fmt.Printf("\ncomputed: %.0f of %.0f CPU seconds are serial, so %d cores would take %.0f seconds\n", serial, t.CPU, many, serial+(t.CPU-serial)/many)
	}
}

// printPhases says where the time of machines went that were slowed by some factor.
func printPhases(machines int, timeline *phases.Timeline, slowdown float64) {
	fmt.Println()
	header(fmt.Sprint("phase, on ", machines), "seconds", "workers busy")
	for _, p := range timeline.Totals() {
		busy := ""
		if p.Seconds /= slowdown; p.Threads > 0 {
			busy = fmt.Sprintf("%.0f%%", 100*p.Busy())
		}
		fmt.Printf("| %s | %.1f | %s |\n", p.Name, p.Seconds, busy)
	}
}
