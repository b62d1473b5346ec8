package student

import (
	"context"
	"errors"
	"slices"

	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/graph"
	"pupil/internal/task"
)

// This file holds teacher.head.own, with which a teacher's last layer takes the place of a fitted head.

// LastLayer returns the network's own classifier as a head for some of its classes, in their order. It returns nil if the network lacks one of them, or if
// its logits are not a linear layer of its pooled features.
func (m *Model) LastLayer(names []string) *Head {
	places := images.Match(names, m.Config.Classes)
	if m.Network == nil || slices.Contains(places, -1) {
		return nil
	}
	g := m.Network.Graph()
	last := g.Maker(g.Value(graph.Logits))
	if last.Type != graph.Linear || last.In[0] != g.Value(graph.Pooled) || last.Act != "" || last.Norm != nil ||
		!slices.Contains(g.Params, last.Weight) || !slices.Contains(g.Params, last.Bias) {
		return nil
	}
	h := &Head{Classes: names, Width: m.Network.Features(), Student: m.Digest}
	weights, bias := last.Weight.Outward(last.Weight.Of(m.State.Params)), last.Bias.Of(m.State.Params)
	for _, place := range places {
		h.Weights, h.Bias = append(h.Weights, weights[place*h.Width:][:h.Width]...), append(h.Bias, bias[place])
	}
	return h
}

// useLastLayer gives a fitted head the weights of the teacher's last layer, which then answers for the unlabelled images. Labels and strays stay as they are.
func (s *Extraction) useLastLayer(ctx context.Context, fit *task.Head) error {
	own := s.from.teacher.LastLayer(s.from.job.Data.Manifest().Classes)
	if own == nil {
		return errors.New("teacher.head.own: the teacher has no linear layer from its pooled features to these classes; remove that key")
	}
	fit.Weights, fit.Bias = own.Weights, own.Bias
	err := s.from.each(ctx, s.numbers, func(image int, features []float32) error {
		if s.from.labels[image] < 0 && !fit.Strays[image] {
			copy(fit.Answers[image*len(own.Classes):], vector.Convert[float32](portableSoftmax(own.logits(features))))
		}
		return nil
	})
	fit.Assign(s.from.labels, s.numbers)
	return err
}

// teacherWithoutHead measures the teacher's own classifier, if that has the classes.
func (e *evaluation) teacherWithoutHead(ctx context.Context) error {
	teacher, err := e.openTeacher()
	if err != nil || teacher.file != nil {
		return err
	}
	own, err := teacher.Classifier(nil)
	if err != nil || !own.Knows(e.classes) {
		return nil
	}
	test, err := e.firstFeatures(ctx, e.test)
	if test = test.Pick(e.unknown(test)); err != nil || test.Outputs == 0 {
		return err
	}
	if e.job.Spec.AimsAtRecall() {
		e.teacherOwn = e.meanRecall(own, test)
		return nil
	}
	e.teacherOwn, err = e.accuracy(own, test)
	return err
}
