package train

import (
	"fmt"
	"slices"
	"sync"

	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/task/scene"
	"pupil/loss"
	"pupil/worker/nn"
)

// Scenes is what a job for masks or boxes needs besides its Loss, whose only head is SampledCells of the student's map.
type Scenes struct {
	Criterion         func() scene.Criterion
	Labelled, Guessed int  // the terms of the Loss that are the criterion's parts; -1: there is none
	Classes           int  // the first logits of a cell, which are the head
	Taught            bool // a term compares the head with the teacher's answers
}

// The cells of a map that the loss's head has, in an even grid.
const (
	sampledSide  = 16
	SampledCells = sampledSide * sampledSide
)

// averaged is the student's averaged weights before a step, prepared for inference by the first lane that needs them.
type averaged struct {
	mu     sync.Mutex
	step   int
	frozen *nn.Frozen
}

func (a *averaged) of(s *State) (_ *nn.Frozen, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.frozen == nil || a.step != s.Step {
		a.step = s.Step
		a.frozen, err = s.Network.Freeze(s.Student(), nn.FreezeConfig{})
	}
	return a.frozen, err
}

// sceneLane is what a lane keeps for its scenes.
type sceneLane struct {
	*Scenes
	criterion       scene.Criterion
	logits, guesses []task.Map // by scene
}

func newSceneLane(c Config, size int) *sceneLane {
	s, shape := &sceneLane{Scenes: c.Scenes, criterion: c.Scenes.Criterion()}, c.Student.Graph().Shape(graph.Logits)
	s.logits = slices.Repeat([]task.Map{{Rows: shape.H, Columns: shape.W, Channels: shape.C}}, size)
	s.guesses = slices.Clone(s.logits)
	return s
}

// guess lets the averaged student see the plain views of the batch's unlabelled scenes.
func (l *lane) guess() error {
	var inference *nn.Inference
	each := len(l.batch.Plain) / l.size
	for i, s := range l.batch.Scenes {
		if s[0].Label != nil {
			continue
		}
		if inference == nil {
			frozen, err := l.trainer.averaged.of(l.trainer.state)
			if err == nil {
				inference, err = frozen.NewInference(nn.InferenceConfig{Batch: 1, Places: l.trainer.places})
			}
			if err != nil {
				return err
			}
			defer inference.Close()
		}
		_, logits, err := inference.Run(l.batch.Plain[i*each:][:each])
		if err != nil {
			return fmt.Errorf("image %s: %w", l.batch.Samples[i].Name, err)
		}
		m := &l.scenes.guesses[i]
		m.Values, s[0].Guess = append(m.Values[:0], logits...), m
	}
	return nil
}

// sceneLoss evaluates the loss of a batch of scenes. The task's criterion writes the gradient, and that of the sampled cells is added.
func (l *lane) sceneLoss(features, gradients [][]float32) (evaluated, error) {
	logits, gradient := features[0], gradients[0]
	s, t, scenes := l.scenes, l.trainer, l.batch.Scenes
	each := len(logits) / l.size
	for i := range s.logits {
		s.logits[i].Values = logits[i*each:][:each]
	}
	share := 1 / float64(t.config.Lanes)
	weight := func(term int) float64 { return share * t.config.Loss.Weight(term, t.progress()) }
	parts := s.criterion.Evaluate(scenes, s.logits, gradient, scene.Parts{Labelled: weight(s.Labelled), Guessed: weight(s.Guessed)})
	pair := l.pairs[0]
	clear(pair.Teacher)
	s.eachSampled(func(row, image, offset int, at scene.Point) {
		widen(pair.Student[row*s.Classes:], logits[offset:][:s.Classes])
		if p := scenes[image].At(at); s.Taught && p.Answers != nil && p.ToImage.Apply(at).In(scene.Whole) {
			scene.Add(pair.Teacher[row*s.Classes:][:s.Classes], p.Answers, p.ToImage.Apply(at), 1)
		}
	})
	given := map[int]float64{s.Labelled: share * parts.Labelled, s.Guessed: share * parts.Guessed}
	result, err := t.evaluate(l.loss, loss.Batch{Heads: l.pairs, Given: given}, l.reduce)
	if err == nil && s.Taught {
		s.eachSampled(func(row, _, offset int, _ scene.Point) {
			for k, g := range result.Gradients[0][row*s.Classes:][:s.Classes] {
				gradient[offset+k] += float32(g)
			}
		})
	}
	return result, err
}

// eachSampled visits the rows of the loss's head, with the offsets of their cells in the batch's logits.
func (s *sceneLane) eachSampled(visit func(row, image, offset int, at scene.Point)) {
	m := s.logits[0]
	for i := range len(s.logits) * SampledCells {
		image, row, column := i/SampledCells, i%SampledCells/sampledSide*m.Rows/sampledSide, i%sampledSide*m.Columns/sampledSide
		visit(i, image, ((image*m.Rows+row)*m.Columns+column)*m.Channels, scene.Centre(row, column, m.Rows, m.Columns))
	}
}
