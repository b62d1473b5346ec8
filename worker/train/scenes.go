package train

import (
	"fmt"
	"slices"
	"sync"

	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/internal/task/objective"
	"pupil/internal/task/scene"
	"pupil/loss"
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
		a.frozen, err = s.Network.Freeze(s.Student(), infer.FreezeConfig{})
	}
	return a.frozen, err
}

// sceneLane is what a lane keeps for its scenes.
type sceneLane struct {
	*objective.Scenes
	criterion       scene.Criterion
	logits, guesses []task.Map  // by scene
	shape           graph.Shape // of the logits
	patches         *patchLane  // nil unless the student learns the teacher's patch features
}

func newSceneLane(c Config, size int) *sceneLane {
	s, shape := &sceneLane{Scenes: c.Scenes, criterion: c.Scenes.Criterion()}, c.Student.Graph().Shape(graph.Logits)
	s.logits = slices.Repeat([]task.Map{{Rows: shape.H, Columns: shape.W, Channels: shape.C}}, size)
	s.guesses, s.shape = slices.Clone(s.logits), shape
	if projection := c.Student.Graph().Shape(graph.Projection); projection.C > 0 {
		s.patches = &patchLane{shape: projection, offsets: make([]int, size*objective.SampledCells)}
	}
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
	eachSampled(l.size, s.shape, func(row, image, offset int, at scene.Point) {
		widen(pair.Student[row*s.Classes:], logits[offset:][:s.Classes])
		if p := scenes[image].At(at); s.Taught && p.Answers != nil && p.ToImage.Apply(at).In(scene.Whole) {
			scene.Add(pair.Teacher[row*s.Classes:][:s.Classes], p.Answers, p.ToImage.Apply(at), 1)
		}
	})
	if s.patches != nil {
		s.patches.sample(l.pairs[1], scenes, features[1])
	}
	given := map[int]float64{s.Labelled: share * parts.Labelled, s.Guessed: share * parts.Guessed}
	result, err := t.evaluate(l.loss, loss.Batch{Heads: l.pairs, Given: given}, l.reduce)
	if err == nil && s.Taught {
		eachSampled(l.size, s.shape, func(row, _, offset int, _ scene.Point) {
			for k, g := range result.Gradients[0][row*s.Classes:][:s.Classes] {
				gradient[offset+k] += float32(g)
			}
		})
	}
	if err == nil && s.patches != nil {
		s.patches.spread(gradients[1], result.Gradients[1])
	}
	return result, err
}

// sampledPair returns the memory of a head of the loss.
func sampledPair(images, channels int) loss.Pair {
	values := images * objective.SampledCells * channels
	return loss.Pair{Teacher: make([]float64, values), Student: make([]float64, values)}
}

// eachSampled visits the rows of a head of the loss, with the offsets of their cells in a batch of maps.
func eachSampled(images int, m graph.Shape, visit func(row, image, offset int, at scene.Point)) {
	for i := range images * objective.SampledCells {
		image, row, column := i/objective.SampledCells, i%objective.SampledCells/objective.SampledSide*m.H/objective.SampledSide, i%objective.SampledSide*m.W/objective.SampledSide
		visit(i, image, ((image*m.H+row)*m.W+column)*m.C, scene.Centre(row, column, m.H, m.W))
	}
}
