//go:build linux

package main

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// trainingSystem is a program, with whole or low-rank gradients.
type trainingSystem struct {
	name, title   string
	peer, lowRank bool
}

var trainingSystems = []trainingSystem{
	{"pupil", "Pupil", false, false},
	{"pupil-low-rank", "Pupil, gradient_rank", false, true},
	{"ddp", "PyTorch DDP", true, false},
	{"ddp-powersgd", "PyTorch DDP, PowerSGD", true, true},
}

type scaleCase struct {
	system        trainingSystem
	workers, link int // in Mbit/s
}

// stepCost is what a step takes on the machines that are emulated.
type stepCost struct {
	Seconds  float64
	Bytes    float64 // that a worker sends
	computed bool
}

// sending returns the seconds that some bytes occupy a link.
func sending(bytes float64, link int) float64 { return 8 * bytes / (1e6 * float64(link)) }

// onSlowerLink adds the extra time of sending, none of which is hidden behind computing.
func (c stepCost) onSlowerLink(from, to int) stepCost {
	return stepCost{c.Seconds + sending(c.Bytes, to) - sending(c.Bytes, from), c.Bytes, true}
}

// grid holds the results of scale-out.
type grid struct {
	systems                []trainingSystem
	workers, beyond, links []int // ascending
	cores, batch           int   // of a worker
	latency                time.Duration
	steps, lowRankSteps    map[string]int // to a fixed accuracy, by total batch size
	caption                string
	cells                  map[scaleCase]stepCost
}

// extrapolate adds the numbers of workers beyond those measured, if two sizes of ring were. A worker in a ring of n sends bytes in
// proportion to (n-1)/n. The rest of a step grows with the hops, by as much per worker as from the smallest ring to the largest.
func (g *grid) extrapolate() {
	rings := slices.DeleteFunc(slices.Clone(g.workers), func(n int) bool { return n == 1 })
	if len(rings) < 2 {
		return
	}
	few, many := rings[0], rings[len(rings)-1]
	part := func(n int) float64 { return float64(n-1) / float64(n) }
	for _, n := range slices.Sorted(slices.Values(g.beyond)) {
		if n <= slices.Max(g.workers) {
			continue
		}
		g.workers = append(g.workers, n)
		for _, s := range g.systems {
			for _, link := range g.links {
				small, large := g.cells[scaleCase{s, few, link}], g.cells[scaleCase{s, many, link}]
				perWorker := max(0, large.Seconds-small.Seconds-sending(large.Bytes-small.Bytes, link)) / float64(many-few)
				bytes := large.Bytes * part(n) / part(many)
				g.cells[scaleCase{s, n, link}] = stepCost{large.Seconds + sending(bytes-large.Bytes, link) + perWorker*float64(n-many), bytes, true}
			}
		}
	}
}

// speed returns images per second, or 0 if the case is missing.
func (g *grid) speed(c scaleCase) float64 {
	if took, ok := g.cells[c]; ok {
		return float64(c.workers*g.batch) / took.Seconds
	}
	return 0
}

// timeToAccuracy returns seconds, or 0 if the case or its number of steps is missing.
func (g *grid) timeToAccuracy(c scaleCase) float64 {
	steps := g.steps
	if c.system.lowRank && len(g.lowRankSteps) > 0 {
		steps = g.lowRankSteps
	}
	return float64(steps[strconv.Itoa(c.workers*g.batch)]) * g.cells[c].Seconds
}

// baseline is one worker of the same program with whole gradients, since it has no reason to compress them.
func (c scaleCase) baseline() scaleCase {
	i := slices.IndexFunc(trainingSystems, func(s trainingSystem) bool { return s.peer == c.system.peer && !s.lowRank })
	return scaleCase{trainingSystems[i], 1, c.link}
}

func (g *grid) print() {
	fmt.Println(g.caption, "Speed-ups are over one worker of the same program with whole gradients. Figures in italics are computed.")
	fmt.Println("\nImages per second (speed-up), and MB that a worker sends per step:")
	g.table(func(c scaleCase) string {
		return fmt.Sprintf("%.0f%s, %.1f MB", g.speed(c), speedUp(g.speed(c), g.speed(c.baseline())), g.cells[c].Bytes/1e6)
	})
	if len(g.steps)+len(g.lowRankSteps) == 0 {
		return
	}
	fmt.Println("\nSeconds to the same accuracy (speed-up), as the steps needed times the time of a step:")
	g.table(func(c scaleCase) string {
		seconds := g.timeToAccuracy(c)
		if seconds == 0 {
			return ""
		}
		return fmt.Sprintf("%.0f%s", seconds, speedUp(g.timeToAccuracy(c.baseline()), seconds))
	})
}

// table prints a column for each system, and leaves out empty rows.
func (g *grid) table(format func(scaleCase) string) {
	columns := []string{"link", "workers"}
	for _, s := range g.systems {
		columns = append(columns, s.title)
	}
	header(columns...)
	for _, link := range g.links {
		for _, n := range g.workers {
			row, filled := fmt.Sprintf("| %s | %d |", linkName(link), n), false
			for _, s := range g.systems {
				c := scaleCase{s, n, link}
				text := format(c)
				if text != "" && g.cells[c].computed {
					text = "*" + text + "*"
				}
				row, filled = row+" "+text+" |", filled || text != ""
			}
			if filled {
				fmt.Println(row)
			}
		}
	}
}

func speedUp(a, b float64) string {
	if a == 0 || b == 0 {
		return ""
	}
	return fmt.Sprintf(" (%.2f×)", a/b)
}

func linkName(link int) string {
	if link < 1000 {
		return fmt.Sprint(link, " Mbit/s")
	}
	return fmt.Sprint(float64(link)/1000, " Gbit/s")
}
