package shrink

import (
	"context"
	"math"
	"runtime"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/net/graph"
)

const (
	momentImages = 96 // at most
	trialImages  = 16
)

// trials measure what single cuts do to the features. They go through the network block by block, so that none computes what lies before its cut.
type trials struct {
	*Survey
	teacher  []*part       // by block
	at       int           // the block in which the current cuts begin
	inputs   [][]float32   // of that block
	features [][]float32   // the teacher's
	logits   [][]float32   // the teacher's, once the trials have reached the classifier
	readout  *fewshot.Head // tells the classes by the features; nil: the images have no labels
}

// measure finds the damage of every cut. The trials' images stay out of the moments, since channels stand in best on the images that they were fitted to.
func (s *Survey) measure(ctx context.Context) error {
	n := min(trialImages, (len(s.images)+1)/2)
	fitted, held := s.images[:min(momentImages, max(1, len(s.images)-n))], s.images[len(s.images)-n:]
	done, total := 0, (len(fitted)+batch-1)/batch+len(s.sets)+len(s.branches)
	step := func() {
		done++
		s.progress(done, total)
	}
	if err := s.gather(ctx, fitted, step); err != nil {
		return err
	}
	t := trials{Survey: s, inputs: slices.Clone(held), features: slices.Clone(held)}
	for i, b := range s.blocks {
		runtime.GC()
		t.teacher = append(t.teacher, s.part(s.net, b.from, b.to))
		if err := t.teacher[i].advance(ctx, t.features); err != nil {
			return err
		}
	}
	if !finite(slices.Concat(t.features...)) {
		return errNotFinite
	}
	if err := t.fitReadout(ctx, len(s.images)-n); err != nil {
		return err
	}
	for t.at = range s.blocks {
		if err := t.tryBlock(ctx, step); err != nil {
			return err
		}
	}
	return t.tryClassifier(ctx, held, step)
}

// fitReadout fits a ridge regression to the labels of the first images, if there are any.
func (t *trials) fitReadout(ctx context.Context, images int) error {
	const penalty = 100 // images that the prior is worth
	if len(t.labels) == 0 || images == 0 {
		return nil
	}
	features, classes := slices.Clone(t.images[:images]), slices.Max(t.labels)+1
	if err := t.part(t.net, 0, t.net.Value(graph.Pooled)).advance(ctx, features); err != nil {
		return err
	}
	targets := slices.Repeat([]float32{-1 / float32(classes)}, images*classes)
	for i, label := range t.labels[:images] {
		targets[i*classes+label]++
	}
	t.readout = fewshot.WeightedRidge(slices.Concat(features...), len(features[0]), targets, slices.Repeat([]float64{1}, images), penalty)
	return nil
}

// compared returns what a trial compares of some images' features: the readout's scores, or else the features themselves.
func (t *trials) compared(features [][]float32) (all []float32) {
	if t.readout == nil {
		return slices.Concat(features...)
	}
	for _, row := range features {
		for k, bias := range t.readout.Bias {
			all = append(all, bias+float32(vector.Dot(row, t.readout.Weights[k*len(row):][:len(row)])))
		}
	}
	return all
}

// tryClassifier tries the cuts of hidden layers after the features. Their damage is to the logits.
func (t *trials) tryClassifier(ctx context.Context, images [][]float32, step func()) error {
	for i, set := range t.sets {
		if t.blockOf(set.ops[0]) >= 0 {
			continue
		}
		if t.logits == nil {
			t.inputs, t.logits = images, slices.Clone(images)
			if err := t.part(t.net, 0, t.net.Value(graph.Logits)).advance(ctx, t.logits); err != nil {
				return err
			}
		}
		if err := t.trySet(ctx, i); err != nil {
			return err
		}
		step()
	}
	return nil
}

// tryBlock tries the cuts that begin in the current block, and computes the next block's inputs.
func (t *trials) tryBlock(ctx context.Context, step func()) (err error) {
	for i, set := range t.sets {
		if t.blockOf(set.ops[0]) == t.at {
			if err := t.trySet(ctx, i); err != nil {
				return err
			}
			step()
		}
	}
	for _, b := range t.branches {
		if t.blockOf(b.sum()) == t.at {
			g := t.narrow(t.whole().without(b))
			g.Ops[b.sum()].Bias.Data = t.moments[b.end].mean() // the refit moves this mean into later layers
			if b.damage, err = t.try(ctx, g, t.at); err != nil {
				return err
			}
			step()
		}
	}
	return t.teacher[t.at].advance(ctx, t.inputs)
}

// trySet measures a light and a deep cut of a set. The damage at other widths follows from what the set's readers lose there.
func (t *trials) trySet(ctx context.Context, i int) error {
	set := t.sets[i]
	if i == t.featureSet() {
		t.rankFeatures(set)
		return nil
	}
	if err := t.rank(ctx, set); err != nil {
		return err
	}
	losing := func(share float64) int { // the first width that loses so much, or the last
		at := 1
		for at < len(set.widths)-1 && set.lost[set.widths[at]] < share {
			at++
		}
		return set.widths[at]
	}
	loss := func(width int) float64 { return unbounded(1 - set.lost[width]) }
	set.damage = make([]float64, len(set.lost))
	above := set.widths[0]
	for _, width := range slices.Compact([]int{losing(0.04), losing(0.25)}) {
		p := t.whole().with(i, width)
		g := t.narrow(p)
		if err := t.compensate(ctx, g, p); err != nil {
			return err
		}
		damage, err := t.try(ctx, g, t.blockOf(slices.Max(set.ops)))
		if err != nil {
			return err
		}
		slope := max(0, damage-set.damage[above]) / max(tiny, loss(width)-loss(above))
		for w := above - 1; w > 0; w-- {
			if w < width {
				slope = max(slope, damage/max(tiny, loss(width)))
			}
			set.damage[w] = set.damage[w+1] + float64(slope*(loss(w)-loss(w+1)))
		}
		above = width
	}
	return nil
}

// try returns the damage to the features in a network that differs from the teacher from the current block to a last one. If that is -1, the
// network differs in its classifier.
func (t *trials) try(ctx context.Context, g *graph.Graph, last int) (float64, error) {
	runtime.GC() // the maps of earlier trials would else double the peak of memory
	var parts []*part
	values, want := slices.Clone(t.inputs), t.features
	if last < 0 {
		parts, want = []*part{t.part(g, 0, g.Value(graph.Logits))}, t.logits
	} else {
		parts = append([]*part{t.part(g, t.blocks[t.at].from, t.blocks[last].to)}, t.teacher[last+1:]...)
	}
	for _, p := range parts {
		if err := p.advance(ctx, values); err != nil {
			return 0, err
		}
	}
	x, y := t.compared(values), t.compared(want)
	return unbounded(vector.Dot(x, y) / max(tiny, math.Sqrt(vector.Dot(x, x)*vector.Dot(y, y)))), nil
}

// unbounded turns the share of a signal that is kept into a loss that adds up over successive cuts. NaN counts as nothing kept.
func unbounded(kept float64) float64 {
	const least = 1e-6
	if kept > least {
		return -elementary.Log(min(1, kept))
	}
	return -elementary.Log(least)
}
