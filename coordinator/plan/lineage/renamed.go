package lineage

import (
	"cmp"
	"context"
	"slices"

	"pupil/internal/base/parallel"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
)

// Names returns what some of the parent's classes are called in the update.
func (p *Parent) Names(classes []string) []string {
	names := slices.Clone(classes)
	for i, class := range classes {
		names[i] = cmp.Or(p.Renamed[class], class)
	}
	return names
}

// FindRenamed returns the new names of the parent's classes that the given images lack. A new label is such a name if it is on nine in ten of the
// class's images, and on hardly any other labelled image of the parent.
func (p *Parent) FindRenamed(ctx context.Context, parts dataset.Parts) (partition.Renames, error) {
	had, given := p.Classes(), parts[0].Classes
	missing, added := subset.Without(had, given), slices.DeleteFunc(subset.Without(given, had), classname.Unlabelled)
	if len(missing) == 0 || len(added) == 0 {
		return nil, nil
	}
	var images []dataset.Image
	var labels []string
	for _, s := range parts {
		for _, image := range s.Images {
			if image.Label >= 0 && slices.Contains(added, s.Classes[image.Label]) {
				images, labels = append(images, image), append(labels, s.Classes[image.Label])
			}
		}
	}
	m, err := NewMerge(ctx, p, had, false)
	if err != nil {
		return nil, err
	}
	copies := make([][]*dataset.Image, len(images))
	if err := parallel.ForContext(ctx, len(images), system.Threads(), func(i int) { copies[i], _ = m.match(ctx, images[i]) }); err != nil {
		return nil, err
	}
	now := map[string]string{} // the new labels by the checksums of the parent's images
	for i, found := range copies {
		if found != nil {
			now[found[0].Stamp] = labels[i]
		}
	}
	before, after, moved := map[string]int{}, map[string]int{}, map[[2]string]int{}
	for _, image := range slices.Concat(m.Train.Images, m.Test.Images) {
		if image.Label >= 0 {
			class, label := had[image.Label], now[image.Stamp]
			before[class]++
			after[label]++
			moved[[2]string{class, label}]++
		}
	}
	renames := partition.Renames{}
	for pair, n := range moved {
		if class, label := pair[0], pair[1]; label != "" && slices.Contains(missing, class) && 10*n >= 9*max(before[class], after[label]) {
			renames[class] = label
		}
	}
	return renames, nil
}
