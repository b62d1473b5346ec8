package images

import (
	"context"
	"iter"

	"pupil/internal/data/dataset"
)

// FromDataset is the images of a packed dataset; with a limit above 0 so many, from all classes
// (see dataset.SpreadLabels).
func FromDataset(d *dataset.Dataset, limit int) *Set {
	s := &Set{}
	s.Add(datasetPart("dataset", d, limit))
	return s
}

// FromNumbers is some images of a packed dataset, in the given order.
func FromNumbers(d *dataset.Dataset, numbers []int) *Set {
	s := &Set{}
	s.Add(chosenPart("dataset", d, len(numbers), func(context.Context) ([]int, error) { return numbers, nil }))
	return s
}

// PartOf is all images of a packed dataset.
func PartOf(name string, d *dataset.Dataset) Part {
	p := datasetPart(name, d, 0)
	p.Labels = d.Labels
	return p
}

func datasetPart(name string, d *dataset.Dataset, limit int) Part {
	if limit == 0 || limit > d.Count() {
		limit = d.Count()
	}
	return chosenPart(name, d, limit, func(ctx context.Context) ([]int, error) { return d.Spread(ctx, limit) })
}

func chosenPart(name string, d *dataset.Dataset, count int, choose func(context.Context) ([]int, error)) Part {
	return Part{Name: name, Classes: d.Manifest().Classes, Task: d.Manifest().Task, Count: count, All: func(ctx context.Context) iter.Seq2[Item, error] {
		return func(yield func(Item, error) bool) {
			chosen, err := choose(ctx)
			if err != nil {
				yield(Item{}, err)
				return
			}
			for _, number := range chosen {
				s, data, err := d.Sample(ctx, number)
				item := Of(s.Name, s.Label, data)
				item.Target, item.Group, item.Decoding = s.Target, s.Group, d.Decoding()
				if !yield(item, err) || err != nil {
					return
				}
			}
		}
	}}
}
