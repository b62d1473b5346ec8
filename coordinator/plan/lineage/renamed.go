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

// Classes returns those of the parent's classes, tags or bins that go on in the update, by their names there.
func (p *Parent) Classes() (names []string) {
	renames := p.Heirs.Renames()
	for _, class := range slices.DeleteFunc(slices.Clone(p.OwnClasses()), p.Heirs.Dissolved) {
		names = append(names, cmp.Or(renames[class], class))
	}
	return subset.Without(names, nil)
}

// relabel gives some of the parent's images the update's names for the classes. It returns the numbers of those that lose their labels by a split.
func (p *Parent) relabel(s *dataset.Source) (orphans []int) {
	orphans = subset.Where(len(s.Images), func(i int) bool { return s.Images[i].Label >= 0 && p.Heirs.Dissolved(s.Classes[s.Images[i].Label]) })
	partition.Relabel(s, slices.DeleteFunc(slices.Clone(s.Classes), p.Heirs.Dissolved))
	p.Heirs.Renames().Apply(s)
	return orphans
}

// FindHeirs returns the renames, splits and merges of Classes that the given images show; see Tally.Heirs.
func (p *Parent) FindHeirs(ctx context.Context, parts dataset.Parts, replace bool) (Heirs, error) {
	had, given := p.Classes(), slices.DeleteFunc(slices.Clone(parts[0].Classes), classname.Unlabelled)
	missing := subset.Without(had, given)
	var images []dataset.Image
	var labels []string
	t := Tally{Before: map[string]int{}, Moved: map[[2]string]int{}, Given: map[string]int{}}
	for _, s := range parts {
		for _, image := range s.Images {
			if image.Label < 0 || !slices.Contains(given, s.Classes[image.Label]) {
				continue
			}
			label := s.Classes[image.Label]
			if t.Given[label]++; missing != nil || !slices.Contains(had, label) { // no other image could show a change
				images, labels = append(images, image), append(labels, label)
			}
		}
	}
	if len(images) == 0 {
		return nil, nil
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
	for _, image := range slices.Concat(m.Train.Images, m.Test.Images) {
		if image.Label >= 0 {
			t.Before[had[image.Label]]++
			t.Moved[[2]string{had[image.Label], now[image.Stamp]}]++
		}
	}
	return t.Heirs(had, replace), nil
}
