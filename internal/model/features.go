package model

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
)

// Features are the pooled features of images, in their order.
type Features struct {
	Width   int
	Values  []float32 // [len(Labels), Width], row-major
	Labels  []int     // -1: the image has none
	Targets []string  // see dataset.Sample; nil: not known
	Names   []string  // of the images; nil: not known
	Sums    []string  // of the encoded images, see dataset.Sum; nil: not known
	Origins []Origin  // nil: not known

	Outputs int       // of the network; 0: it has no logits
	Logits  []float32 // [len(Labels), Outputs]

	Broken []error // of images that were left out
	Cached int     // images that came from the cache, as Add counts them
}

// Collect computes the features of a set of images. The result does not depend on batch and threads.
func (m *Model) Collect(ctx context.Context, set *images.Set, c StreamConfig) (Features, error) {
	f := Features{Width: m.FeatureWidth(), Outputs: m.Config.Outputs}
	if n := set.Count; n > 0 {
		f.Values, f.Labels = make([]float32, 0, n*f.Width), make([]int, 0, n)
		f.Logits = make([]float32, 0, n*f.Outputs)
	}
	err := m.Stream(ctx, set, c, func(r Result) error {
		if r.Broken != nil {
			f.Broken = append(f.Broken, r.Broken)
			return nil
		}
		f.Add(r)
		return nil
	})
	return f, err
}

// Add appends an image.
func (f *Features) Add(r Result) {
	f.Values, f.Logits = append(f.Values, r.Pooled...), append(f.Logits, r.Logits...)
	f.Labels, f.Names, f.Sums = append(f.Labels, r.Label), append(f.Names, r.Name), append(f.Sums, r.Sum)
	f.Targets, f.Origins = append(f.Targets, r.Target), append(f.Origins, r.Origin)
	if r.Cached {
		f.Cached++
	}
}

// Origin returns that of an image, or nothing if it is not known.
func (f Features) Origin(i int) Origin {
	if i >= len(f.Origins) {
		return Origin{}
	}
	return f.Origins[i]
}

// Row is the features of image i.
func (f Features) Row(i int) []float32 { return f.Values[i*f.Width:][:f.Width] }

// Rows returns the features as a matrix.
func (f Features) Rows() vector.Rows { return vector.Flat(f.Values[:len(f.Labels)*f.Width], f.Width) }

// Top is the index of the largest logit of image i, the smaller among equals.
func (f Features) Top(i int) int {
	return vector.Argmax(f.Logits[i*f.Outputs:][:f.Outputs])
}

// Labelled are the images that have a label.
func (f Features) Labelled() Features {
	if !slices.Contains(f.Labels, -1) {
		return f
	}
	p := f.Pick(subset.Where(len(f.Labels), func(i int) bool { return f.Labels[i] >= 0 || f.Targets != nil && f.Targets[i] != "" }))
	p.Broken = f.Broken
	return p
}

// Reorder is the images with logits [i] that were [places[i]] before.
func (f Features) Reorder(places []int) Features {
	logits := make([]float32, 0, len(f.Labels)*len(places))
	for i := range f.Labels {
		for _, p := range places {
			logits = append(logits, f.Logits[i*f.Outputs+p])
		}
	}
	f.Logits, f.Outputs = logits, len(places)
	return f
}

// Pick is some of the images, in the order of their indices.
func (f Features) Pick(indices []int) Features {
	p := Features{Width: f.Width, Outputs: f.Outputs}
	p.Values, p.Logits = slices.Grow(p.Values, len(indices)*f.Width), slices.Grow(p.Logits, len(indices)*f.Outputs)
	for _, i := range indices {
		p.Values, p.Labels = append(p.Values, f.Row(i)...), append(p.Labels, f.Labels[i])
		if f.Names != nil {
			p.Names = append(p.Names, f.Names[i])
		}
		if f.Targets != nil {
			p.Targets = append(p.Targets, f.Targets[i])
		}
		if f.Sums != nil {
			p.Sums = append(p.Sums, f.Sums[i])
		}
		if f.Origins != nil {
			p.Origins = append(p.Origins, f.Origin(i))
		}
		if f.Outputs > 0 {
			p.Logits = append(p.Logits, f.Logits[i*f.Outputs:][:f.Outputs]...)
		}
	}
	return p
}
