package partition

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/grouping"
)

// Groups is a set of groups.
type Groups map[string]bool

// GroupsOf returns the groups that some images are in.
func GroupsOf(lists ...[]dataset.Image) Groups {
	groups := Groups{}
	for _, images := range lists {
		for _, image := range images {
			if image.Group != "" {
				groups[image.Group] = true
			}
		}
	}
	return groups
}

// Has reports whether an image is in one of the groups.
func (g Groups) Has(image dataset.Image) bool { return g[image.Group] }

// LabelledByGroups reports whether the column of the groups was taken for the classes, as it is if a table has no other. Its user means the folders.
func LabelledByGroups(parts dataset.Parts, rule string) bool {
	return rule != "" && strings.HasSuffix(strings.ToLower(parts[0].Layout), fmt.Sprintf("column %.40q)", strings.ToLower(rule)))
}

// DescribeGroups says how many groups the images are in, and what may be wrong with them. divided says that some are to be held out.
func DescribeGroups(parts dataset.Parts, divided bool) (found string, doubts []string) {
	var all []dataset.Image
	for _, s := range parts {
		all = append(all, s.Images...)
	}
	groups, alone := GroupsOf(all), subset.Where(len(all), func(i int) bool { return all[i].Group == "" })
	grouped := len(all) - len(alone)
	found = fmt.Sprintf("--groups puts %s in %s", plural.Count(grouped, "image"), plural.Count(len(groups), "group"))
	if len(alone) > 0 {
		doubts = append(doubts, fmt.Sprintf("there is no group for %s, such as %s; each counts as a group of its own",
			plural.Count(len(alone), "image"), plain.Text(all[alone[0]].Origin)))
	}
	if !divided {
		return found, doubts
	}
	if len(groups) == grouped {
		doubts = append(doubts, "--groups has no effect, because no two images are in the same group; check its column or its parentheses")
	}
	if single := inOneGroup(parts[0]); len(single) > 0 && len(parts) == 1 {
		doubts = append(doubts, fmt.Sprintf("holding out a group would leave nothing to train on for %.200s, so it stays in training and is not measured; "+
			"add images of other groups", plain.Text(strings.Join(single, ", "))))
	}
	return found, doubts
}

// inOneGroup lists the classes that have several images, all of one group.
func inOneGroup(s *dataset.Source) (classes []string) {
	labels := make([]int, len(s.Images))
	for i, image := range s.Images {
		labels[i] = image.Label
	}
	for class, members := range subset.ByClass(labels, len(s.Classes)) {
		other := func(i int) bool { return s.Images[i].Group == "" || s.Images[i].Group != s.Images[members[0]].Group }
		if len(members) > 1 && !slices.ContainsFunc(members, other) {
			classes = append(classes, s.Classes[class])
		}
	}
	return classes
}

// SharedGroups is the warning that some of a split's images are in groups that another split has too.
func SharedGroups(shared, images int, split, other string) string {
	return fmt.Sprintf("%d of the %s in %s %s of groups that %s has too, and so say nothing about new groups; move each group to one side",
		shared, plural.Count(images, "image"), split, plural.Word(shared, "is", "are"), other)
}

// byGroup is ByName for images with groups. It returns which ones are held out.
func byGroup(s *dataset.Source, strata []int, share float64, classes bool) []bool {
	parts := joined(s.Images).Parts(subset.All(len(s.Images)))
	units, out := make([]grouping.Unit, len(parts)), make([]bool, len(s.Images))
	for u, part := range parts {
		units[u].Key = s.Images[part[0]].Name
		for _, i := range part {
			units[u].Strata = append(units[u].Strata, strata[i]+1)
		}
	}
	for u, held := range grouping.HoldOut(units, share, classes) {
		for _, i := range parts[u] {
			out[i] = held
		}
	}
	return out
}

// joined keeps clips, named copies and groups together.
func joined(images []dataset.Image) subset.Partition {
	units := subset.Partition(subset.All(len(images)))
	for i, anchor := range Anchors(images) {
		units.Join(i, anchor)
	}
	grouping.Join(units, func(i int) string { return images[i].Group })
	return units
}
