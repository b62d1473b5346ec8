package appearance

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// Sample is some images of a dataset. Those that cannot be decoded are ignored.
type Sample struct {
	data    *dataset.Dataset
	labels  []int    // of the whole dataset
	names   []string // of the labels
	numbers []int

	objects []object // which take the place of the dataset's images, if there are any
}

// Of takes a sample of at most some 2,000 images.
func Of(ctx context.Context, d *dataset.Dataset) (Sample, error) {
	s := Sample{data: d, names: d.Manifest().Classes}
	var err error
	switch kind := target.KindOf(d.Manifest().Task); {
	case kind.Numeric:
		s.names = []string{"low values", "high values"}
		s.labels, err = extremes(ctx, d)
	case kind.MultiLabel:
		s.labels, s.names, err = combinations(ctx, d)
	default:
		s.labels, err = d.Labels(ctx)
	}
	s.numbers = choose(s.labels)
	return s, err
}

// combinations makes a class of each set of tags that enough images have.
func combinations(ctx context.Context, d *dataset.Dataset) (labels []int, names []string, err error) {
	targets, err := d.Targets(ctx)
	images := map[string][]int{}
	for image, label := range targets {
		if label != "" {
			name := cmp.Or(strings.Join(target.Shown(label), " + "), "no tags")
			images[name] = append(images[name], image)
		}
	}
	labels = slices.Repeat([]int{-1}, d.Count())
	for _, name := range slices.Sorted(maps.Keys(images)) {
		if len(images[name]) >= fewest {
			for _, image := range images[name] {
				labels[image] = len(names)
			}
			names = append(names, name)
		}
	}
	return labels, names, err
}

// extremes makes two classes of the images with the lowest and the highest third of the numbers. If the quantity is a position or an angle, a flip
// turns one into the other.
func extremes(ctx context.Context, d *dataset.Dataset) ([]int, error) {
	targets, err := d.Targets(ctx)
	var images []int
	var values []float64
	for image, label := range targets {
		if value, err := target.DecodeNumber(label); err == nil {
			images, values = append(images, image), append(values, value)
		}
	}
	labels, order := slices.Repeat([]int{-1}, len(targets)), subset.Order(values)
	for rank := range len(order) / 3 {
		labels[images[order[rank]]], labels[images[order[len(order)-1-rank]]] = 0, 1
	}
	return labels, err
}

// choose returns the sorted indices of a sample that is as balanced as possible, and large enough to compare classes.
func choose(labels []int) (chosen []int) {
	const total, least, most = 600, 6, 100 // images in all, and of a class
	byLabel := map[int][]int{}
	for i, label := range labels {
		byLabel[label] = append(byLabel[label], i)
	}
	each := min(max(total/max(1, len(byLabel)), least), most)
	every := 1 + each*len(byLabel)/(3*total) // with very many classes, sample adjacent pairs
	for label, images := range byLabel {
		n := min(each, len(images))
		if label < 0 {
			n = min(total/2, len(images))
		} else if label/2%every != 0 {
			continue
		}
		chosen = append(chosen, subset.Spread(images, n)...)
	}
	slices.Sort(chosen)
	return chosen
}

// each reads all images, several at a time.
func (s Sample) each(ctx context.Context, visit func(i int, data []byte)) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(system.Threads())
	for i, number := range s.numbers {
		group.Go(func() error {
			_, data, err := s.data.Sample(ctx, number)
			if err = cmp.Or(err, ctx.Err()); err == nil {
				visit(i, data)
			}
			return err
		})
	}
	return group.Wait()
}

// view returns an image's name and its view, which is nil if it cannot be decoded.
func (s Sample) view(ctx context.Context, p *augment.Pipeline, number int) (name string, view []float32, err error) {
	entry, data, err := s.data.Sample(ctx, number)
	if err != nil {
		return "", nil, err
	}
	if m, _, err := p.Decode(s.data.Decoding(), data, p.Config().Channels, 0); err == nil {
		view = make([]float32, p.Len())
		p.Apply(view, m, augment.Key{})
	}
	return entry.Name, view, nil
}

// Alike reports whether the sample has several images that all give the same view, to within half a level of 255. The pipeline must not augment or
// normalise.
func (s Sample) Alike(ctx context.Context, p *augment.Pipeline) (alike bool, err error) {
	var first []float32
	for _, number := range s.numbers {
		switch _, view, err := s.view(ctx, p, number); {
		case err != nil:
			return false, err
		case view == nil:
		case first == nil:
			first = view
		default:
			if alike = slices.EqualFunc(first, view, func(a, b float32) bool { return max(a-b, b-a) < 0.5/255 }); !alike {
				return false, nil
			}
		}
	}
	return alike, nil
}

// Cells returns a limited number of views, spread over the sample.
func (s Sample) Cells(ctx context.Context, p *augment.Pipeline, most int) (cells []sheet.Cell, err error) {
	n := min(most, len(s.numbers))
	for i := range n {
		name, view, err := s.view(ctx, p, s.numbers[i*len(s.numbers)/n])
		if err != nil {
			return nil, err
		}
		if view != nil {
			cells = append(cells, sheet.Cell{Name: classname.OwnName(name), Image: p.Picture(view)})
		}
	}
	return cells, nil
}
