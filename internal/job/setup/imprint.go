package setup

import (
	"context"
	"errors"
	"slices"

	"pupil/augment"
	"pupil/internal/base/parallel"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/margin"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
)

// specimen is a labelled image as the student's last layer sees it.
type specimen struct {
	image          int
	label          target.Tagging // a class counts as a tag
	inputs, logits []float32      // nil: the image is broken, which training reports
}

// imprint fits the weights of new classes or tags to a sample of the images, and leaves the old ones alone. An update's few gentle steps would not
// bring a new class level with those that have had a whole run.
func (j *Job) imprint(ctx context.Context, s *graph.State, origins []int) error {
	const distance = 2 // in logits
	c := j.StudentConfig
	added := subset.Where(len(origins), func(k int) bool { return origins[k] < 0 })
	kept := subset.Where(len(origins), func(k int) bool { return origins[k] >= 0 })
	if len(added) == 0 || j.dense() != nil {
		return nil
	}
	all, err := j.specimens(ctx, subset.Pick(c.Classes, added))
	if err == nil {
		all, err = j.observe(ctx, s, j.Data, all)
	}
	if err != nil || len(all) == 0 {
		return err
	}
	mean, last := centre(all), lastLayer(j.Student)
	return parallel.ForContext(ctx, len(added), max(1, j.Threads), func(i int) {
		k := added[i]
		var examples []margin.Example
		for _, x := range all {
			lead := x.logits[k] // a tag's rival is 0, and a class's the best old one
			if j.Task.Traits().ByClass && len(kept) > 0 {
				lead -= slices.Max(subset.Pick(x.logits, kept))
			}
			if !slices.Contains(x.label.Unknown, c.Classes[k]) {
				examples = append(examples, margin.Example{Features: x.inputs, Lead: float64(lead), Above: slices.Contains(x.label.Yes, c.Classes[k])})
			}
		}
		if !slices.ContainsFunc(examples, func(e margin.Example) bool { return e.Above }) { // only the teacher knows its images
			return
		}
		weights, bias := margin.Fit(examples, distance)
		for input, w := range weights {
			last.Weight.Of(s.Params)[input*c.Outputs+k] += w
		}
		last.Bias.Of(s.Params)[k] += float32(bias - vector.Dot(weights, mean))
	})
}

func lastLayer(n *nn.Network) graph.Op { return n.Graph().Maker(n.Graph().Value(graph.Logits)) }

// specimens chooses some images of each new class, and some others.
func (j *Job) specimens(ctx context.Context, added []string) (chosen []specimen, err error) {
	const each, most, others = 32, 1000, 200
	source, err := j.Data.Source(ctx)
	if err != nil {
		return nil, err
	}
	byClass := map[string][]specimen{} // "" has the images without a tag
	for i, image := range source.Images {
		x := specimen{image: i}
		if image.Label >= 0 {
			x.label.Yes = source.Classes[image.Label:][:1]
		} else if x.label, err = target.DecodeTags(image.Target); err != nil || subset.Without(added, x.label.Unknown) == nil {
			continue
		}
		for _, class := range x.label.Yes {
			byClass[class] = append(byClass[class], x)
		}
		if len(x.label.Yes) == 0 {
			byClass[""] = append(byClass[""], x)
		}
	}
	rest := byClass[""]
	for _, class := range subset.Without(source.Classes, added) {
		rest = append(rest, byClass[class]...)
	}
	chosen = subset.Spread(rest, others)
	for _, class := range added {
		chosen = append(chosen, subset.Spread(byClass[class], max(1, min(each, most/len(added))))...)
	}
	slices.SortFunc(chosen, func(a, b specimen) int { return a.image - b.image })
	return slices.CompactFunc(chosen, func(a, b specimen) bool { return a.image == b.image }), nil
}

// observe runs the student on some specimens of a dataset, and drops the broken ones.
func (j *Job) observe(ctx context.Context, s *graph.State, d *dataset.Dataset, all []specimen) ([]specimen, error) {
	view, err := j.StudentConfig.PlainView()
	if err != nil {
		return nil, err
	}
	frozen, err := infer.Freeze(j.Student.Graph().Bind(s), infer.FreezeConfig{})
	if err != nil {
		return nil, err
	}
	last, errs := lastLayer(j.Student), make([]error, max(1, j.Threads))
	run := func(thread int) error {
		network, err := infer.New(frozen, infer.Config{Batch: 1, Values: []int{last.In[0], last.Out}})
		if err != nil {
			return err
		}
		defer network.Close()
		pixels := make([]float32, view.Len())
		for i := thread; i < len(all) && ctx.Err() == nil; i += len(errs) {
			_, data, err := d.Sample(ctx, all[i].image)
			if err != nil {
				return err
			}
			img, _, err := view.Decode(d.Decoding(), data, j.StudentConfig.Channels, 0)
			if err != nil {
				continue
			}
			view.Apply(pixels, img, augment.Key{})
			if err := network.Run(pixels); err != nil {
				return err
			}
			all[i].inputs, all[i].logits = slices.Clone(network.Value(last.In[0])), slices.Clone(network.Value(last.Out))
		}
		return ctx.Err()
	}
	parallel.For(len(errs), len(errs), func(thread int) { errs[thread] = run(thread) })
	return slices.DeleteFunc(all, func(x specimen) bool { return x.inputs == nil }), errors.Join(errs...)
}

// centre subtracts the mean from the specimens' inputs, and returns it.
func centre(all []specimen) []float32 {
	rows := make([][]float32, len(all))
	for i, x := range all {
		rows[i] = x.inputs
	}
	mean := vector.List(rows).Mean()
	for _, row := range rows {
		for k := range row {
			row[k] -= mean[k]
		}
	}
	return mean
}
