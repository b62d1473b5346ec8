package main

import (
	"fmt"
	"regexp"
	"strings"

	"pupil/worker/nn"
)

// kind is what a case measures.
type kind string

const (
	step      kind = "step"
	inference kind = "inference"
)

// Names of a pair's networks.
const (
	teacher = "teacher"
	student = "student"
)

// pair is a teacher, a student and the images of a step.
type pair struct {
	name             string
	teacher, student nn.Config
	batch            int

	// fineTunes is the step of init's default recipe: the teacher's answers are known beforehand, the loss is kl, and the student keeps its first
	// frozenStages and the statistics of its norms.
	fineTunes bool
}

const frozenStages = 3

// frozen is how many stages of the student do not learn.
func (p pair) frozen() int {
	if p.fineTunes {
		return frozenStages
	}
	return 0
}

// mobile is a pair that fine-tunes a student. Its teacher only makes up the answers.
func mobile(architecture string, size int) pair {
	network := func(architecture string) nn.Config {
		return nn.Config{Architecture: architecture, Width: 1, Outputs: 12, Size: size, Channels: 3}
	}
	return pair{name: fmt.Sprint(architecture, size), teacher: network("mobilenet_v2"), student: network(architecture), batch: 32, fineTunes: true}
}

// benchmark is one result's case.
type benchmark struct {
	name    string
	kind    kind
	pair    pair
	network string // of an inference: teacher or student

	threads  int
	lanes    int             // of our step
	freeze   nn.FreezeConfig // of its teacher
	peerInt8 bool            // PyTorch's teacher is quantised, too
	every    int             // our teacher computes in one of so many steps, as with views.repeat; 0: in all
	pairs    int             // of runs
	runs     int             // steps or batches of one side in a pair
}

var small = pair{
	name:    "32",
	teacher: nn.Config{Architecture: "resnet18_cifar", Width: 1, Outputs: 10, Size: 32, Channels: 3},
	student: nn.Config{Architecture: "mobilenet_v2_cifar", Width: 0.5, Outputs: 10, Size: 32, Channels: 3},
	batch:   64,
}

var plain = pair{
	name:    "plain8",
	teacher: nn.Config{Architecture: "plain8", Width: 1, Outputs: 10, Size: 32, Channels: 3},
	student: nn.Config{Architecture: "plain8", Width: 0.5, Outputs: 10, Size: 32, Channels: 3},
	batch:   64,
}

var large = pair{
	name:    "224",
	teacher: nn.Config{Architecture: "resnet50", Width: 1, Outputs: 1000, Size: 224, Channels: 3},
	student: nn.Config{Architecture: "mobilenet_v2", Width: 1, Outputs: 1000, Size: 224, Channels: 3},
	batch:   16,
}

var cases = []benchmark{
	{name: "step32.t1", kind: step, pair: small, threads: 1, lanes: 1, pairs: 7, runs: 1},
	{name: "step32.t2", kind: step, pair: small, threads: 2, lanes: 2, pairs: 7, runs: 1},
	{name: "step224.t1", kind: step, pair: large, threads: 1, lanes: 1, pairs: 5, runs: 1},
	{name: "step224.t2", kind: step, pair: large, threads: 2, lanes: 2, pairs: 5, runs: 1},
	{name: "step32.lane.t2", kind: step, pair: small, threads: 2, lanes: 1, pairs: 7, runs: 1},
	{name: "step224.lane.t2", kind: step, pair: large, threads: 2, lanes: 1, pairs: 5, runs: 1},
	{name: "step32.int8.t2", kind: step, pair: small, threads: 2, lanes: 2, freeze: nn.FreezeConfig{Quantized: true}, pairs: 7, runs: 1},
	{name: "step224.int8.t2", kind: step, pair: large, threads: 2, lanes: 2, freeze: nn.FreezeConfig{Quantized: true}, pairs: 5, runs: 1},
	{name: "step224.both-int8.t2", kind: step, pair: large, threads: 2, lanes: 2, freeze: nn.FreezeConfig{Quantized: true}, peerInt8: true, pairs: 5, runs: 1},
	{name: "step224.epochs30.t2", kind: step, pair: large, threads: 2, lanes: 2, every: 30 / 5, pairs: 5, runs: 1},
	{name: "step224.epochs100.t2", kind: step, pair: large, threads: 2, lanes: 2, every: 100 / 5, pairs: 3, runs: 1},
	{name: "step32.plain8.t2", kind: step, pair: plain, threads: 2, lanes: 2, pairs: 7, runs: 2},
	{name: "tune160.v3.t2", kind: step, pair: mobile("mobilenet_v3_large", 160), threads: 2, lanes: 2, pairs: 7, runs: 2},
	{name: "tune160.lite0.t2", kind: step, pair: mobile("efficientnet_lite0", 160), threads: 2, lanes: 2, pairs: 7, runs: 2},
	{name: "tune224.v3.t2", kind: step, pair: mobile("mobilenet_v3_large", 224), threads: 2, lanes: 2, pairs: 7, runs: 2},
	{name: "tune224.lite0.t2", kind: step, pair: mobile("efficientnet_lite0", 224), threads: 2, lanes: 2, pairs: 7, runs: 2},
	{name: "infer224.teacher", kind: inference, pair: large, network: teacher, threads: 1, pairs: 7, runs: 1},
	{name: "infer224.student", kind: inference, pair: large, network: student, threads: 1, pairs: 9, runs: 3},
}

// choose returns the cases whose names match a regular expression.
func choose(only string) ([]benchmark, error) {
	match, err := regexp.Compile(only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}
	var chosen []benchmark
	var names []string
	for _, c := range cases {
		names = append(names, c.name)
		if match.MatchString(c.name) {
			chosen = append(chosen, c)
		}
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("--only %s: no case matches; there are %s", only, strings.Join(names, ", "))
	}
	return chosen, nil
}

// about says in words what a case computes.
func (c benchmark) about() string {
	p := c.pair
	where := fmt.Sprintf("batch %d of %d x %d, ", p.batch, p.student.Size, p.student.Size)
	switch {
	case c.kind == inference && c.network == teacher:
		return where + title(p.teacher) + ", 1 thread"
	case c.kind == inference:
		return where + title(p.student) + ", 1 thread"
	}
	with := fmt.Sprintf("%s teaches %s, ", title(p.teacher), title(p.student))
	switch {
	case p.fineTunes:
		with = title(p.student) + " learns known answers, "
	case c.peerInt8:
		with += "both teachers in int8, "
	case c.freeze.Quantized:
		with += "ours in int8, "
	case c.every > 0:
		with += fmt.Sprintf("ours in 1 of %d steps, ", c.every)
	}
	lanes := "1 lane of the whole batch"
	if c.lanes > 1 {
		lanes = fmt.Sprintf("ours %d lanes of %d images", c.lanes, p.batch/c.lanes)
	}
	if c.threads == 1 {
		return where + with + "1 thread, " + lanes
	}
	return where + with + fmt.Sprintf("%d threads, %s", c.threads, lanes)
}

func title(c nn.Config) string { return fmt.Sprintf("%s %g", c.Architecture, c.Width) }
