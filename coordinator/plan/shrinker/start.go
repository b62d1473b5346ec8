package shrinker

import (
	"context"
	"maps"
	"math"
	"slices"

	"pupil/coordinator/plan/shrink"
	"pupil/internal/data/dataset"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// Start is a built-in network whose last layer a student will replace. A cut leaves it that architecture with other arch.Widths, and keeps its batch norms,
// so the student is trained like any other.
type Start struct {
	model  *trained.Model
	whole  *graph.Graph // It is bound, and its features are what the last layer reads.
	survey *shrink.Survey
}

// SurveyStart finds out what a network can spare on a sample of a dataset. If enough of the images have classes, it minds only what tells those apart.
func SurveyStart(ctx context.Context, address string, d *dataset.Dataset, progress func(done, total int)) (*Start, error) {
	m, err := trained.Open(ctx, address, weights.Options{})
	if err != nil {
		return nil, err
	}
	small := *m
	if err := small.Resize(min(m.Config.Size, surveyedSide)); err != nil {
		return nil, err
	}
	s := &Start{model: m, whole: small.Network.Graph().Bind(m.State)}
	if s.whole.Outputs = maps.Clone(s.whole.Outputs); m.Config.Outputs > 0 {
		s.whole.Outputs[graph.Pooled] = s.whole.Maker(s.whole.Value(graph.Logits)).In[0]
	}
	delete(s.whole.Outputs, graph.Logits)
	delete(s.whole.Outputs, graph.Projection)
	s.whole = s.whole.Prune(s.whole.Value(graph.Pooled))
	images, labels, err := sampleByTask(ctx, &small, d)
	if err != nil {
		return nil, err
	}
	s.survey, err = shrink.Measure(ctx, s.whole, images, shrink.Config{Backbone: true, Labels: labels, Progress: progress})
	return s, err
}

// keep makes the next cut leave at most a share of the weights, or as few as it can.
func (s *Start) keep(share float64) {
	all := 0
	for _, o := range s.whole.Ops {
		all += s.whole.Outline(o).Parameters
	}
	s.survey.Shed(int((1 - share) * float64(all)))
}

// Widths returns those that a cut to some share of the weights would leave. It is far quicker than Save.
func (s *Start) Widths(share float64) (arch.Widths, error) {
	s.keep(share)
	cut, err := s.survey.Sketch(1)
	if err != nil {
		return "", err
	}
	var channels []int
	for _, o := range s.whole.Ops {
		if o.MixesChannels() && cut.Maker(o.Out).MixesChannels() {
			channels = append(channels, cut.Values[o.Out].C)
		} else if o.MixesChannels() {
			channels = append(channels, 0)
		}
	}
	return arch.WidthsOf(channels), nil
}

// Save cuts the network to at most a share of its weights, and writes it as a model's folder. Its last layer has a single output, which means nothing.
func (s *Start) Save(ctx context.Context, share float64, to storage.Bucket) (err error) {
	c := s.model.Config
	c.Outputs, c.Projection, c.Classes, c.Provenance = min(c.Outputs, 1), 0, nil, nil
	if c.Widths, err = s.Widths(share); err != nil {
		return err
	}
	kept, err := s.survey.Kept(1)
	if err != nil {
		return err
	}
	cut, err := s.survey.Cut(ctx, 1)
	if err != nil {
		return err
	}
	n, err := nn.New(c.Config)
	if err != nil {
		return err
	}
	state := n.NewState()
	for _, o := range n.Graph().Bind(state).Ops {
		if i := slices.IndexFunc(s.whole.Ops, func(old graph.Op) bool { return old.Filters() && old.Name == o.Name }); i >= 0 && o.Filters() {
			old := s.whole.Ops[i]
			unfold(o, cut.Maker(old.Out), old, kept[old.Out])
		}
	}
	return nn.SaveFolder(ctx, to, n, state, c, nil)
}

// unfold fills a bound layer so that it computes what a folded one does, which has some channels of an old layer. An optimiser's steps depend on how a
// channel's scale is shared between its filter and its norm. So each norm keeps its old statistics, and each filter the old mean square of its weights.
func unfold(to, folded, old graph.Op, kept []int) {
	if copy(to.Weight.Data, folded.Weight.Data); to.Norm == nil {
		copy(to.Bias.Data, folded.Bias.Data)
		return
	}
	rms := func(weights []float32, channel, channels int) float64 {
		sum := 0.0
		for i := channel; i < len(weights); i += channels {
			sum += float64(float64(weights[i]) * float64(weights[i]))
		}
		return math.Sqrt(sum * float64(channels) / float64(len(weights)))
	}
	const tiny = 1e-12
	n, was := to.Norm, old.Norm
	for k, c := range kept {
		factor := math.Copysign(max(tiny, rms(folded.Weight.Data, k, len(kept)))/max(tiny, rms(old.Weight.Data, c, was.Scale.Len)), float64(was.Scale.Data[c]))
		for i := k; i < len(to.Weight.Data); i += len(kept) {
			to.Weight.Data[i] = float32(float64(to.Weight.Data[i]) / factor)
		}
		n.Mean.Data[k], n.Variance.Data[k] = was.Mean.Data[c], was.Variance.Data[c]
		n.Scale.Data[k] = float32(factor * math.Sqrt(float64(n.Variance.Data[k])+float64(n.Epsilon)))
		n.Shift.Data[k] = float32(float64(folded.Bias.Data[k]) + float64(factor*float64(n.Mean.Data[k])))
	}
}
