package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// kind says how many threads could share some work.
type kind int

const (
	divided  kind = iota // by kernel.Workspace, among all threads that are free
	decoding             // decoding and augmentation, an image for each thread
	reducing             // the all-reduce, which runs while the lanes compute
	waiting              // for work: threads that spin, and Go's scheduler and collector
	perLane              // the rest of a lane, on its one thread
	serial               // everything else
	kinds
)

// markers are the functions by which a stack is recognised. The first kind that has one counts.
var markers = [kinds][]string{
	divided:  {"kernel.(*Workspace).together", "kernel.(*sharedTask).work"},
	decoding: {"pupil/worker/feed.(*Feed)", "pupil/worker/feed.(*lane)", "pupil/worker/feed.(*prefetcher)"},
	reducing: {"pupil/allreduce", "github.com/nats-io/", "pupil/worker/train.launch"},
	waiting:  {"kernel.(*helper).help", "runtime.mcall", "runtime.morestack", "runtime.gcBgMarkWorker", "runtime.bgsweep", "runtime.bgscavenge", "runtime.sysmon", "runtime/pprof."},
	perLane:  {"pupil/worker/train.(*lane)", "gorgonia.org/gorgonia."},
}

// shares add up to 1.
type shares [kinds]float64

// classify divides the time of a profile's stacks among the kinds.
func classify(stacks string) (s shares) {
	total := 0.0
	for k, seconds := range secondsBy(stacks, markers[:serial]) {
		s[k], total = seconds, total+seconds
	}
	for k := range s {
		s[k] /= total
	}
	return s
}

// secondsBy adds the time of each stack to the first list of markers that it contains one of. One more element has the time of all other stacks.
func secondsBy(stacks string, markers [][]string) []float64 {
	seconds := make([]float64, len(markers)+1)
	for _, stack := range strings.Split(stacks, "\n-----------+")[1:] {
		fields := strings.Fields(stack)
		if len(fields) < 2 {
			continue
		}
		d, err := time.ParseDuration(fields[1])
		if err != nil {
			continue
		}
		k := 0
		for k < len(markers) && !slices.ContainsFunc(markers[k], func(m string) bool { return strings.Contains(stack, m) }) {
			k++
		}
		seconds[k] += d.Seconds()
	}
	return seconds
}

// readStacks waits for some workers' profiles in a folder. It returns the output of go tool pprof -traces: a header, and then, between rules, a duration
// and its stack.
func readStacks(folder string, workers int) (string, error) {
	profiles, err := await(filepath.Join(folder, "*.prof"), workers)
	if err != nil {
		return "", err
	}
	stacks, err := exec.Command("go", append([]string{"tool", "pprof", "-traces"}, profiles...)...).Output()
	if err != nil {
		return "", fmt.Errorf("go tool pprof: %w", err)
	}
	return string(stacks), nil
}

// speedup is Amdahl's law for one worker: a lane's own work needs a core, and the rest is divided down to one image for each core. It assumes that
// memory keeps up.
func (s shares) speedup(cores, lanes, batch int) float64 {
	rest := 1 - s[serial] - s[perLane]
	return 1 / (s[serial] + s[perLane]/float64(min(cores, lanes)) + rest/float64(min(cores, batch)))
}
