package main

import (
	"context"
	"fmt"
	"math"
	"runtime"

	"github.com/spf13/cobra"

	"pupil/internal/net/anchor"
	"pupil/internal/net/arch"
	"pupil/loss"
)

const (
	stepLanes    = 2 // each has a thread
	frozenStages = 3 // of a student that is fine-tuned
)

// stepCase describes a training step.
type stepCase struct {
	name             string
	teacher, student arch.Config
	batch            int

	// fineTunes selects init's default recipe: the teacher's answers are known, the loss is kl, and the student's first stages and norms are frozen.
	fineTunes bool
}

func (s stepCase) String() string { return s.name }

func (s stepCase) detects() bool { return arch.IsDetector(s.student.Architecture) }

func (s stepCase) classes() int {
	if s.detects() {
		return anchor.Pyramid.Classes(s.student.Outputs)
	}
	return s.student.Outputs
}

func (s stepCase) frozen() int {
	switch {
	case s.student.Decoder > 0 && !s.detects():
		return frozenStages - 1
	case s.fineTunes:
		return frozenStages
	}
	return 0
}

func network(architecture string, width float64, outputs, size int) arch.Config {
	return arch.Config{Architecture: architecture, Width: width, Outputs: outputs, Size: size, Channels: 3}
}

// tuning fine-tunes a student. Its teacher only makes up the answers.
func tuning(architecture string, size int) stepCase {
	return stepCase{fmt.Sprint("tune", size, ".", architecture), network("mobilenet_v2", 1, 12, size), network(architecture, 1, 12, size), 32, true}
}

// segmenting is the default student for masks, on labelled crops. Its teacher does nothing.
func segmenting() stepCase {
	s := tuning("mobilenet_v3_large", 256)
	s.name, s.batch, s.student.Decoder = "masks256", 16, 4
	return s
}

// detecting is the default student for boxes, whose later norms train. Its crops have no objects, which spares PyTorch the loops that assign them to anchors.
func detecting() stepCase {
	s := tuning("yolox_nano", 320)
	s.name, s.batch, s.student.Decoder, s.student.Outputs = "boxes320", 8, anchor.PyramidStride, anchor.Pyramid.Channels(7)
	return s
}

var stepCases = []stepCase{
	tuning("mobilenet_v3_large", 160),
	tuning("mobilenet_v3_large", 224),
	tuning("efficientnet_lite0", 160),
	tuning("efficientnet_lite0", 224),
	segmenting(),
	detecting(),
	{name: "step32", teacher: network("resnet18_cifar", 1, 10, 32), student: network("mobilenet_v2_cifar", 0.5, 10, 32), batch: 64},
	{name: "step224", teacher: network("resnet50", 1, 1000, 224), student: network("mobilenet_v2", 1, 1000, 224), batch: 16},
}

func stepCommand() *cobra.Command {
	var c contest
	var compile bool
	cmd := c.command("step", "Compare training steps with PyTorch's, on the same weights, images, loss and optimiser", func(ctx context.Context) error {
		runtime.GOMAXPROCS(stepLanes)
		pairHeader("PyTorch")
		return eachCase(c.only, stepCases, func(s stepCase) error { return c.step(ctx, s, compile) })
	})
	cmd.Flags().BoolVar(&compile, "compile", false, "use torch.compile, which needs g++ and takes minutes for each case")
	return cmd
}

func (c *contest) step(ctx context.Context, s stepCase, compile bool) error {
	const times = 2 // steps in a turn
	m, err := newModels(s, c.folder)
	if err != nil {
		return err
	}
	ours, err := newOurStep(m)
	if err != nil {
		return err
	}
	defer ours.close()
	torch, err := c.start(ctx, c.script("step.py"), stepLanes)
	if err != nil {
		return err
	}
	defer torch.close()
	if err := agree(ctx, m, ours, torch); err != nil {
		return err
	}
	if err := torch.call("optimise", object{"compile": compile, "bfloat16": hasBfloat16()}, nil); err != nil {
		return err
	}
	run := func() (cost, error) {
		took, err := timed(1, func() error { return ours.run(ctx, times) })
		return cost{took.Wall / times, took.CPU / times}, err
	}
	return c.pair(ctx, s.name, &entrant{name: "Pupil", run: run}, torch.entrant("PyTorch", times))
}

// agree hands the models to PyTorch, and checks that both sides compute the same. The first loss depends on the forward passes. Its fall in the second
// step depends on the gradients too, and varies more, because AdamW's first update follows the sign of even the smallest gradient.
func agree(ctx context.Context, m *models, ours *ourStep, torch *process) error {
	spec, err := m.spec()
	if err != nil {
		return err
	}
	var want [2]float64
	if err := torch.call("open", object{"spec": spec, "lanes": stepLanes}, &want); err != nil {
		return err
	}
	if err := ours.run(ctx, 2); err != nil {
		return err
	}
	near := func(x, y, tolerance float64) bool { return math.Abs(x-y) <= tolerance*max(math.Abs(x), math.Abs(y)) }
	if got := ours.control.losses; !near(got[0], want[0], 2e-3) || !near(got[0]-got[1], want[0]-want[1], 3e-2) {
		return fmt.Errorf("the first losses are %g here and %g in PyTorch, so the times would compare different work", got, want)
	}
	return nil
}

// spec describes the step to step.py.
func (m *models) spec() (object, error) {
	prior := object{"teacher_temperature": teacherTemperature, "student_temperature": studentTemperature}
	if !m.pair.fineTunes {
		s, err := m.loss.NewState()
		if err != nil {
			return nil, err
		}
		p := s.Priors[0]
		prior["m"], prior["d"], prior["a"], prior["weights"] = p.M, p.D, p.A, p.W
		prior["rate"] = loss.DefaultConfig(loss.PriorMutualInformation).Prior.Rate
	}
	return object{
		"folder": m.folder, "teacher": m.pair.teacher, "student": m.pair.student, "frozen": m.pair.frozen(), "prior": prior,
		"optimizer": object{"rate": rate, "weight_decay": adamw.WeightDecay, "beta1": adamw.Beta1, "beta2": adamw.Beta2, "epsilon": adamw.Epsilon},
	}, nil
}
