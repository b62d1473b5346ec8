package dataset

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/source"
	"pupil/internal/data/video"
	"pupil/storage/labels"
)

// ErrNoGroups says that a rule gives no image a group. Test for it with errors.Is.
var ErrNoGroups = source.ErrNoGroups

// FindGroups sets each image's Group. The rule is a column of a table, or a regular expression on the path below the place, whose first parentheses match
// the group. The table is the file of SourceOptions.Labels, or lies among the images or beside their folder.
func (p Parts) FindGroups(ctx context.Context, rule string, o SourceOptions) error {
	if p[0].Groups == rule { // they are packed with theirs
		return nil
	}
	paths, files := p.files()
	groups, err := p[0].tables.Groups(ctx, paths, rule, o.Labels, o.Columns)
	if err != nil {
		return err
	}
	for _, s := range p {
		for i := range s.Images {
			s.Images[i].Group = groups[files[i]]
		}
		s.Groups, files = rule, files[len(s.Images):]
	}
	return nil
}

// SuggestGroups advises --groups if a table has a column that seems to name patients, days or the like, many of which have several images. Otherwise it
// returns "".
func (p Parts) SuggestGroups(ctx context.Context, table string, c labels.Columns) string {
	const fewest = 5 // groups
	paths, _ := p.files()
	column, table, groups := p[0].tables.LikelyGroups(ctx, paths, table, c)
	named := slices.DeleteFunc(groups, func(group string) bool { return group == "" })
	n := len(subset.Without(named, nil))
	if n < fewest || 10*n > 9*len(named) || n == len(p[0].Classes) { // then they are the labels
		return ""
	}
	return fmt.Sprintf("the column %.40q of %s puts %s in %d groups, and the scores will be too high if a group is both learned and held out; "+
		"to prevent that, pass --groups %[1]q (--groups none silences this)", column, table, plural.Count(len(named), "image"), n)
}

// files returns the paths of the images' files, and the index of each image's. The frames of a clip share one.
func (p Parts) files() (paths []string, of []int) {
	for _, s := range p {
		for _, m := range s.Images {
			if m.path == "" && m.Label >= 0 {
				m.path = path.Join(s.Classes[m.Label], m.Name)
			}
			if file := video.Clip(cmp.Or(m.path, m.Name)); len(paths) == 0 || paths[len(paths)-1] != file {
				paths = append(paths, file)
			}
			of = append(of, len(paths)-1)
		}
	}
	return paths, of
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
	for i, anchor := range video.Anchors(len(s.Images), s.nameAndLabel) {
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
