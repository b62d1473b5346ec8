//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"pupil/coordinator/job"
	"pupil/coordinator/newjob"
	"pupil/internal/base/system"
	"pupil/internal/data/viewset"
	"pupil/internal/ops/phases"
)

// sameWork returns the flags that give a cluster the teachers, pixels and views of the training in a folder. The cluster still plans its own batch.
func sameWork(folder string, alone training) ([]string, error) {
	spec, err := job.LoadWith(filepath.Join(folder, "job", newjob.File), nil)
	if err != nil {
		return nil, err
	}
	epochs := float64(alone.Steps*spec.Batch) / float64(alone.Init.Train)
	flags := []string{"--set=steps=0", fmt.Sprint("--set=epochs=", epochs)}
	if spec.Views.Stored {
		spec.Views.Interval = viewset.Interval(epochs, spec.Views.Repeat)
	}
	sections := map[string]any{"teacher": spec.Teacher, "student": spec.Student, "views": spec.Views, "loss": spec.Loss}
	for key, section := range sections {
		text, err := json.Marshal(section) // which is YAML
		if err != nil {
			return nil, err
		}
		flags = append(flags, fmt.Sprintf("--set=%s=%s", key, text))
	}
	return flags, nil
}

// expected is the seconds that a training's planner has forecast for some machines, or 0.
func (t training) expected(machines int) float64 {
	for _, f := range t.Init.Forecasts {
		if f.Machines == machines {
			return 60 * f.Minutes
		}
	}
	return 0
}

// printBound applies Amdahl's law to a training on this machine. All idle time of its cores counts as that of work which only one core can do.
func printBound(t training) {
	const many = 64
	cores := float64(system.Cores())
	if cores > 1 {
		serial := (cores*t.Wall - t.CPU) / (cores - 1)
		fmt.Printf("\ncomputed: %.0f of %.0f CPU seconds are serial, so %d cores need at least %.0f seconds\n", serial, t.CPU, many, serial+(t.CPU-serial)/many)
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
