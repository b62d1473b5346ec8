//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"pupil/coordinator/job"
	"pupil/coordinator/newjob"
	"pupil/internal/ops/phases"
)

// sameWork returns the flags that give a cluster the teachers, pixels and views of the training in a folder. The cluster still plans its own batch.
func sameWork(folder string, alone training) ([]string, error) {
	spec, err := job.LoadWith(filepath.Join(folder, "job", newjob.File), nil)
	if err != nil {
		return nil, err
	}
	flags := []string{"--set=steps=0", fmt.Sprint("--set=epochs=", float64(alone.Steps*spec.Batch)/float64(alone.Init.Train))}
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
