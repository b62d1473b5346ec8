package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"pupil/internal/tools/contest"
	"pupil/loss"
	"pupil/worker/nn"
)

// peerScript is PyTorch's side, which describes the commands that it takes.
const peerScript = "internal/tools/bench/torch/peer.py"

// missing says what to do when Python lacks a package.
const missing = "name a Python that has torch and torchvision with --python, or leave that out for the one of .ci/peers"

// peer is a process that runs PyTorch's side, for one case.
type peer struct{ *contest.Process }

// startPeer starts Python with a number of threads for everything that looks at the environment.
func startPeer(ctx context.Context, python string, threads int, keepMemory bool) (peer, error) {
	var environment []string
	if keepMemory {
		environment = append(environment, contest.KeepMemory()...)
	}
	for _, name := range []string{"OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS"} {
		environment = append(environment, name+"="+strconv.Itoa(threads))
	}
	p, err := contest.Start(ctx, []string{python, peerScript}, environment...)
	if err != nil {
		return peer{}, fmt.Errorf("PyTorch's side: %w; %s", err, missing)
	}
	return peer{p}, nil
}

// policy is how PyTorch's threads wait for each other. By default they spin for a while, which is fastest on free cores. Where other programs
// compute too, OMP_WAIT_POLICY=passive can be two to three times as fast.
func policy() string { return cmp.Or(os.Getenv("OMP_WAIT_POLICY"), "default") }

// ask sends a command and reads its answer.
func (p peer) ask(command map[string]any, answer any) error {
	err := p.Ask(fmt.Sprint(command["do"]), command, answer)
	switch {
	case errors.Is(err, contest.ErrMissing):
		return fmt.Errorf("PyTorch's side: %w; %s", err, missing)
	case err != nil:
		return fmt.Errorf("PyTorch's side: %w", err)
	}
	return nil
}

// torchVersions is what PyTorch's side says about itself.
type torchVersions struct {
	Torch       string `json:"torch"`
	Torchvision string `json:"torchvision"`
}

// spec tells PyTorch's side what a case computes.
type spec struct {
	Kind      kind           `json:"kind"`
	Folder    string         `json:"folder"`
	Threads   int            `json:"threads"`
	Network   string         `json:"network,omitempty"`
	Frozen    int            `json:"frozen"` // stages of a student that is fine-tuned
	Teacher   specNetwork    `json:"teacher"`
	Student   specNetwork    `json:"student"`
	Optimizer map[string]any `json:"optimizer"`
	Prior     specPrior      `json:"prior"`
}

type specNetwork struct {
	Architecture string  `json:"architecture"`
	Width        float64 `json:"width"`
	Outputs      int     `json:"outputs"`
	Size         int     `json:"size"`
}

type specPrior struct {
	M                  []float64 `json:"m"`
	D                  []float64 `json:"d"`
	A                  []float64 `json:"a"`
	Weights            []float64 `json:"weights"`
	Rate               float64   `json:"rate"` // of the natural update
	TeacherTemperature float64   `json:"teacher_temperature"`
	StudentTemperature float64   `json:"student_temperature"`
}

func newSpec(c benchmark, m *models) (spec, error) {
	folder, err := filepath.Abs(m.folder)
	if err != nil {
		return spec{}, err
	}
	s := spec{
		Kind: c.kind, Folder: folder, Threads: c.threads, Network: c.network,
		Teacher: networkSpec(c.pair.teacher), Student: networkSpec(c.pair.student),
		Optimizer: map[string]any{
			"rate": rate, "weight_decay": adamw.WeightDecay,
			"beta1": adamw.Beta1, "beta2": adamw.Beta2, "epsilon": adamw.Epsilon,
		},
		Prior: specPrior{TeacherTemperature: teacherTemperature, StudentTemperature: studentTemperature},
	}
	if c.pair.fineTunes {
		s.Kind, s.Frozen = "tuning", frozenStages
		return s, nil
	}
	prior, err := priorOf(m)
	if err != nil {
		return spec{}, err
	}
	s.Prior.M, s.Prior.D, s.Prior.A, s.Prior.Weights = prior.M, prior.D, prior.A, prior.W
	s.Prior.Rate = loss.DefaultConfig(loss.PriorMutualInformation).Prior.Rate
	return s, nil
}

func networkSpec(c nn.Config) specNetwork {
	return specNetwork{c.Architecture, c.Width, c.Outputs, c.Size}
}
