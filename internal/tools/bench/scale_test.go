//go:build linux

package main

import (
	"encoding/xml"
	"math"
	"slices"
	"testing"
)

// modelGrid has the costs of a ring that sums 10 MB over a gigabit, computes for 100 ms, and loses 1 ms for each worker.
func modelGrid() (*grid, func(workers, link int) stepCost) {
	model := func(workers, link int) stepCost {
		bytes := 20e6 * float64(workers-1) / float64(workers)
		return stepCost{Seconds: 0.1 + 0.001*float64(workers) + bytes/125e3/float64(link), Bytes: bytes}
	}
	g := &grid{systems: trainingSystems[:2], workers: []int{1, 2, 8}, beyond: []int{32, 4}, links: []int{1000}, batch: 64, cells: map[scaleCase]stepCost{}}
	for _, s := range g.systems {
		for _, n := range g.workers {
			g.cells[scaleCase{s, n, 1000}] = model(n, 1000)
		}
	}
	return g, model
}

func TestComputedCasesFollowTheRing(t *testing.T) {
	g, model := modelGrid()
	g.extrapolate()
	if want := []int{1, 2, 8, 32}; !slices.Equal(g.workers, want) {
		t.Errorf("the workers are %v, want %v", g.workers, want)
	}
	for _, c := range []struct{ got, want stepCost }{
		{g.cells[scaleCase{trainingSystems[0], 32, 1000}], model(32, 1000)},
		{model(8, 1000).onSlowerLink(1000, 100), model(8, 100)},
	} {
		if !c.got.computed || math.Abs(c.got.Seconds-c.want.Seconds) > 1e-9 || math.Abs(c.got.Bytes-c.want.Bytes) > 1e-3 {
			t.Errorf("got %+v, want %+v, marked as computed", c.got, c.want)
		}
	}
}

func TestPlotHasAPointForEachKnownValue(t *testing.T) {
	g, _ := modelGrid()
	g.extrapolate()
	g.caption, g.steps, g.lowRankSteps = "a < b", map[string]int{"64": 1000, "512": 200}, map[string]int{"512": 300}
	if got, want := g.timeToAccuracy(scaleCase{trainingSystems[1], 8, 1000}), 300*0.248; math.Abs(got-want) > 1e-9 {
		t.Errorf("the time to accuracy is %g s, want %g", got, want)
	}
	var plot struct {
		Points []struct {
			Fill string `xml:"fill,attr"`
		} `xml:"rect"`
	}
	if err := xml.Unmarshal(g.svg(), &plot); err != nil {
		t.Fatal(err)
	}
	hollow := 0
	for _, p := range plot.Points {
		if p.Fill == "none" {
			hollow++
		}
	}
	const legend, speeds, times = 2, 8, 3
	if len(plot.Points) != legend+speeds+times || hollow != 2 {
		t.Errorf("the plot has %d points, %d of them hollow; want %d and 2", len(plot.Points), hollow, legend+speeds+times)
	}
}
