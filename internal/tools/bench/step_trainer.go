package main

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"pupil/allreduce"
	"pupil/internal/data/target"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/task/boxes"
	"pupil/internal/task/masks"
	"pupil/internal/task/objective"
	"pupil/internal/task/scene"
	"pupil/worker/feed"
	"pupil/worker/optim"
	"pupil/worker/train"
)

// adamw is the optimiser of both sides.
var adamw = optim.Config{Name: "adamw", WeightDecay: 0.01, Beta1: 0.9, Beta2: 0.999, Epsilon: 1e-8}

// rate is its learning rate: so small that the first update changes the loss as its gradient says.
const rate = 2e-5

// manySteps is the length of the job that the measured steps belong to. Nothing depends on it.
const manySteps = 1 << 30

// ourStep is the step loop of a worker that is alone: lanes' graphs, the exact loss, gradients as fixed-point numbers
// through a ring of one, the update. Only images are not read and decoded.
type ourStep struct {
	trainer *train.Trainer
	part    train.Part
	control *stepControl
}

// newOurStep cuts the batch into lanes, which share the threads.
func newOurStep(m *models) (*ourStep, error) {
	s, err := firstState(m)
	if err != nil {
		return nil, err
	}
	ring, err := allreduce.New(nil, allreduce.Config{Job: "bench", Generation: 1, Size: 1})
	if err != nil {
		return nil, err
	}
	teacher, err := m.teacher.Freeze(m.teacherState, infer.FreezeConfig{})
	if err != nil {
		return nil, err
	}
	source := newSource(m)
	if m.pair.fineTunes {
		if err := source.remember(teacher); err != nil {
			return nil, err
		}
	}
	c := &stepControl{}
	o := &ourStep{control: c, part: train.Part{Size: 1, Reducer: ring, Saved: -1}}
	for i := range stepLanes {
		o.part.Carried = append(o.part.Carried, i)
	}
	config := train.Config{
		Batch: m.pair.batch, Lanes: stepLanes, Threads: stepLanes, Steps: manySteps,
		Epoch: func(int) int { return 0 }, Student: m.student, Teacher: teacher,
		Loss: m.loss, Heads: []objective.Head{{Teacher: graph.Logits, Student: graph.Logits}},
		Schedule: optim.Schedule{Name: "constant", Peak: rate, Steps: manySteps},
		Source:   source, Control: c,
	}
	if m.pair.fineTunes {
		config.Teacher, config.Answers, config.Freeze, config.FreezeNorms = nil, m.pair.teacher.Outputs, m.pair.frozen(), !m.pair.detects()
	}
	if c := m.pair.student; c.Decoder > 0 {
		task, label, err := m.pair.label()
		if err != nil {
			return nil, err
		}
		criterion := func() scene.Criterion { return task.Criterion(scene.Settings{Stride: c.Decoder}) }
		config.Answers, config.Scenes = 0, &objective.Scenes{Criterion: criterion, Guessed: -1, Classes: m.pair.classes()}
		source.label(label)
	}
	o.trainer, err = train.New(config, s)
	return o, err
}

// firstState is the state before the first step.
func firstState(m *models) (*train.State, error) {
	model := &graph.State{
		Params:  append([]float32(nil), m.studentState.Params...),
		Buffers: append([]float32(nil), m.studentState.Buffers...),
	}
	s := &train.State{Network: m.student, Model: model}
	frozen, err := m.student.Graph().Stages(m.pair.frozen())
	if err != nil {
		return nil, err
	}
	var groups []optim.Group
	for _, p := range m.student.Params() {
		learns := !slices.ContainsFunc(frozen, func(o graph.Op) bool { return o.Weight != nil && o.Weight.Offset == p.Offset })
		groups = append(groups, optim.Group{Offset: p.Offset, Len: p.Len, Decay: p.Kind == graph.Weight && learns})
	}
	if s.Optimizer, err = optim.New(adamw, len(model.Params), groups); err != nil {
		return nil, err
	}
	if s.Loss, err = m.loss.NewState(); err != nil {
		return nil, err
	}
	if err := s.SetWire(allreduce.Fixed32, stepLanes); err != nil {
		return nil, err
	}
	return s, nil
}

func (o *ourStep) run(ctx context.Context, times int) error {
	o.control.begin(times)
	outcome, err := o.trainer.Run(ctx, o.part)
	if err == nil && outcome != train.Stopped {
		err = errors.New("the job has come to its end")
	}
	return err
}

func (o *ourStep) close() { _ = o.trainer.Close() } // it saves nothing

// source gives each lane the same images in every step.
type source struct {
	batches []*feed.Batch
}

func newSource(m *models) *source {
	s := &source{}
	n := len(m.teacherImages) / stepLanes
	for i := range stepLanes {
		b := &feed.Batch{Lane: i, Labels: make([]int, m.pair.batch/stepLanes)}
		b.Teacher, b.Student = m.teacherImages[i*n:][:n], m.studentInput[i*n:][:n]
		s.batches = append(s.batches, b)
	}
	return s
}

// remember keeps the teacher's outputs in memory. A job reads them from disk, like the images.
func (s *source) remember(teacher *nn.Frozen) error {
	inference, err := teacher.NewInference(nn.InferenceConfig{Batch: len(s.batches[0].Labels)})
	if err != nil {
		return err
	}
	defer inference.Close()
	for _, b := range s.batches {
		pooled, logits, err := inference.Run(b.Teacher)
		if err != nil {
			return err
		}
		b.Known = &feed.Outputs{Pooled: slices.Clone(pooled), Logits: slices.Clone(logits)}
	}
	return nil
}

// label returns that of every image: no boxes, or a mask with bands of the classes, one cell high.
func (s stepCase) label() (scene.Task, scene.Label, error) {
	if s.detects() {
		label, err := boxes.Task{}.Label(target.Objects{}.Encode(), make([]string, s.classes()))
		return boxes.Task{}, label, err
	}
	c := s.student
	side := c.Size / c.Decoder
	m := target.Mask{Width: side, Height: side}
	for class := range c.Outputs {
		m.Classes = append(m.Classes, strconv.Itoa(class))
	}
	for cell := range side * side {
		m.Pixels = append(m.Pixels, uint8(cell/side%c.Outputs))
	}
	label, err := masks.Task{}.Label(m.Encode(), m.Classes)
	return masks.Task{}, label, err
}

func (s *source) label(label scene.Label) {
	whole := scene.Scene{{Area: scene.Whole, ToImage: scene.Transform{Scale: scene.Point{X: 1, Y: 1}}, Label: label}}
	for _, b := range s.batches {
		b.Scenes = slices.Repeat([]scene.Scene{whole}, len(b.Labels))
	}
}

func (s *source) Carry([]int) error { return nil }

func (s *source) Next(_ context.Context, lane, _ int) (*feed.Batch, error) {
	return s.batches[lane], nil
}

// stepControl ends the loop after a number of steps, and keeps their losses.
type stepControl struct {
	stopAfter int
	losses    []float64
}

func (c *stepControl) begin(steps int) { c.stopAfter, c.losses = steps, nil }

// Requested is asked in the step whose loss is not there yet.
func (c *stepControl) Requested() train.Request {
	if len(c.losses)+1 >= c.stopAfter {
		return train.Stop
	}
	return train.GoOn
}

func (c *stepControl) Began(int, train.Origin) {}

func (c *stepControl) Committed(p train.Progress) { c.losses = append(c.losses, p.Loss) }
