package dataset

import (
	"context"
	"maps"
	"slices"

	"pupil/internal/base/subset"
)

// Labels returns the images' labels by their number, -1 for none. It reads the indexes, and no image.
func (d *Dataset) Labels(ctx context.Context) ([]int, error) {
	labels := make([]int, 0, d.manifest.Count)
	err := d.each(ctx, func(e entry) { labels = append(labels, e.Label) })
	return labels, err
}

// Targets returns each image's Sample.Target, by its number.
func (d *Dataset) Targets(ctx context.Context) ([]string, error) {
	targets := make([]string, 0, d.manifest.Count)
	err := d.each(ctx, func(e entry) { targets = append(targets, string(e.Target)) })
	return targets, err
}

// Sums returns by the images' numbers what Sum gives for their encoded bytes; "" where the shard's index, of layout 1, has none.
func (d *Dataset) Sums(ctx context.Context) ([]string, error) {
	sums := make([]string, 0, d.manifest.Count)
	err := d.each(ctx, func(e entry) { sums = append(sums, e.Sum) })
	return sums, err
}

// Names returns the images' names by their number, as a Sample has them.
func (d *Dataset) Names(ctx context.Context) ([]string, error) {
	names := make([]string, 0, d.manifest.Count)
	err := d.each(ctx, func(e entry) { names = append(names, e.Name) })
	return names, err
}

// each visits the indexes' entries, in the order of the images' numbers.
func (d *Dataset) each(ctx context.Context, visit func(entry)) error {
	for shard := range d.manifest.Shards {
		l, err := d.indexes.get(ctx, shard, false)
		if err != nil {
			return err
		}
		for _, e := range l.entries {
			visit(e)
		}
	}
	return nil
}

// Spread returns the numbers of n images that stand for the whole dataset, ascending: see SpreadLabels. With n of 0, or
// beyond the number of images, it returns all.
func (d *Dataset) Spread(ctx context.Context, n int) ([]int, error) {
	if n <= 0 || n >= d.Count() {
		return subset.All(d.Count()), nil
	}
	labels, err := d.Labels(ctx)
	if err != nil {
		return nil, err
	}
	return SpreadLabels(labels, n), nil
}

// SpreadLabels chooses n images by their labels, and returns their indices, ascending. Every class has an image among them where
// n suffices, and of the others about the share that it has of all; within a class they are spread evenly. In which order the
// classes lie does not matter: at a fixed distance one would meet a single class of a set whose classes alternate.
func SpreadLabels(labels []int, n int) []int {
	classes := map[int][]int{} // the images of a label
	for i, l := range labels {
		classes[l] = append(classes[l], i)
	}
	order := slices.Sorted(maps.Keys(classes))
	n = max(0, min(n, len(labels)))
	chosen := make([]int, 0, n)
	if n < len(order) {
		for i := range n {
			chosen = append(chosen, classes[order[i*len(order)/n]][0])
		}
		slices.Sort(chosen)
		return chosen
	}
	// After one image of each class, n - K of the other N - K are shared out at equal distances, in the order of the classes.
	more, others := n-len(order), len(labels)-len(order)
	shared, passed := 0, 0
	for _, label := range order {
		images := classes[label]
		quota := 1
		for passed += len(images) - 1; shared < more && shared*others/more < passed; shared++ {
			quota++
		}
		chosen = append(chosen, subset.Spread(images, quota)...)
	}
	slices.Sort(chosen)
	return chosen
}
