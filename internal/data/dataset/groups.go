package dataset

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/framename"
	"pupil/internal/data/grouping"
)

// Ungroup takes their groups from the images.
func (p Parts) Ungroup() {
	for _, s := range p {
		for i := range s.Images {
			s.Images[i].Group = ""
		}
	}
}

// Grouped reports whether any image has a Group.
func (s *Source) Grouped() bool {
	return slices.ContainsFunc(s.Images, func(m Image) bool { return m.Group != "" })
}

// Groups returns each image's Sample.Group by its number, or nil if none has one.
func (d *Dataset) Groups(ctx context.Context) (groups []string, err error) {
	number := 0
	err = d.each(ctx, func(e entry) {
		if e.Group != "" && groups == nil {
			groups = make([]string, d.manifest.Count)
		}
		if e.Group != "" {
			groups[number] = e.Group
		}
		number++
	})
	return groups, err
}

// Shared counts the images of another dataset whose groups also have images in this one.
func (d *Dataset) Shared(ctx context.Context, other *Dataset) (images int, err error) {
	own := map[string]bool{}
	if err := d.each(ctx, func(e entry) { own[e.Group] = e.Group != "" }); err != nil {
		return 0, err
	}
	err = other.each(ctx, func(e entry) {
		if own[e.Group] {
			images++
		}
	})
	return images, err
}

// heldGroups is Survey.held for images with groups. Unlike a series, a group stays whole across classes.
func (s *Source) heldGroups(v *Survey, share float64) map[[32]byte]bool {
	joined, first := subset.Partition(subset.All(len(s.Images))), map[[32]byte]int{}
	grouping.Join(joined, func(i int) string { return s.Images[i].Group })
	grouping.Join(joined, v.Sum)
	for i, anchor := range framename.Anchors(len(s.Images), s.nameAndLabel) {
		joined.Join(i, anchor)
		first[v.sums[i]] = i
	}
	for _, series := range slices.Concat(v.groups...) {
		for _, i := range series {
			joined.Join(i, series[0])
		}
	}
	parts, strata := joined.Parts(subset.Where(len(s.Images), func(i int) bool { return v.Sum(i) != "" && first[v.sums[i]] == i })), s.strata()
	units := mapped(parts, func(part []int) grouping.Unit {
		return grouping.Unit{Strata: mapped(part, func(i int) int { return strata[i] + 1 }), Key: slices.Min(mapped(part, v.Sum)), Stays: v.knows(part)}
	})
	out := map[[32]byte]bool{}
	for u, held := range grouping.HoldOut(units, share, !v.stratified) {
		for _, i := range parts[u] {
			out[v.sums[i]] = held
		}
	}
	return out
}
