//go:build linux

package main

import (
	"fmt"

	"pupil/internal/base/system"
	"pupil/internal/ops/phases"
)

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
