// Package partition has the rules by which a user's images become labelled, unlabelled and held-out ones. `init` and the workers that pack a bucket share them.
package partition

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/duplicate"
	"pupil/internal/data/framename"
	"pupil/internal/data/grouping"
	"pupil/internal/data/target"
)

// Relabel gives a source other classes, by their names. Images of the rest lose their label, and keep their folder in their name.
func Relabel(s *dataset.Source, classes []string) {
	labels := make([]int, len(s.Classes))
	for i, class := range s.Classes {
		labels[i] = slices.Index(classes, class)
	}
	for i, image := range s.Images {
		if image.Label < 0 {
			continue
		}
		class := s.Classes[image.Label]
		if s.Images[i].Label = labels[image.Label]; s.Images[i].Label < 0 {
			s.Images[i].Name = path.Join(class, image.Name)
		}
	}
	s.Classes = classes
}

// Separate takes the images without a label out of a source, if it has any or the user has asked to learn from such; else unlabelled is nil. named are the
// classes that the user has named, if any, and dropped the folders that are not among them. more says that further unlabelled images will be added.
func Separate(s *dataset.Source, named []string, more bool) (unlabelled []dataset.Image, dropped []string, err error) {
	if !target.KindOf(s.Task).ByClass {
		return separateTargets(s, named)
	}
	classes := slices.DeleteFunc(slices.Clone(s.Classes), classname.Unlabelled)
	partly := len(classes) > 0 && slices.ContainsFunc(s.Images, func(image dataset.Image) bool { return image.Label < 0 })
	if named != nil {
		dropped, classes = slices.DeleteFunc(classes, func(c string) bool { return slices.Contains(named, c) }), named
	} else if !more && len(classes) == len(s.Classes) && !partly {
		return nil, nil, nil
	}
	if len(classes) < 2 {
		return nil, nil, usage.Mark(errors.New("labelling unlabelled images requires at least two classes: put a few images of each class in a folder named after " +
			"it, or name the classes with --classes"))
	}
	Relabel(s, classes)
	unlabelled = []dataset.Image{}
	s.Images = slices.DeleteFunc(s.Images, func(image dataset.Image) bool {
		if image.Label < 0 {
			unlabelled = append(unlabelled, image)
		}
		return image.Label < 0
	})
	return unlabelled, dropped, nil
}

// Added gives the images of --unlabelled names that no other image can have.
func Added(s *dataset.Source) {
	for i := range s.Images {
		s.Images[i].Name = path.Join(classname.Added, s.Images[i].Name)
	}
}

// Thin keeps the images that have a label, and up to limit of the others: first the preferred ones, and then some at even distances, which takes a share
// of each folder and series. preferred may be nil.
func Thin(images []dataset.Image, limit int, preferred func(dataset.Image) bool) []dataset.Image {
	var kept, first, others []int
	for i, image := range images {
		switch {
		case image.Label >= 0 || image.Target != "":
			kept = append(kept, i)
		case preferred != nil && preferred(image):
			first = append(first, i)
		default:
			others = append(others, i)
		}
	}
	first = subset.Spread(first, limit)
	kept = slices.Concat(kept, first, subset.Spread(others, limit-len(first)))
	slices.Sort(kept)
	return subset.Pick(images, kept)
}

// FewLabels reports whether labels are too scarce to hold some out: cross-validation then measures with all of them, and the student learns from all.
func FewLabels(s *dataset.Source) bool {
	const targets = 150
	if !target.KindOf(s.Task).ByClass {
		return len(s.Images) <= targets
	}
	return len(s.Images) <= min(fewEach*len(s.Classes), mostFew)
}

const (
	fewEach = 20  // labels per class, up to which each one counts
	mostFew = 900 // labels in all; a tenth of fewer would measure to no better than ten points
)

// Share is the UsualShare of some labelled images, or only a tenth if they are many but each class has few.
func Share(s *dataset.Source) float64 {
	usual := UsualShare(len(s.Images))
	if mostFew < len(s.Images) && len(s.Images) <= fewEach*len(s.Classes) {
		return min(usual, 0.1)
	}
	return usual
}

// UsualShare is the share of labelled images that are held out: a tenth, but 200 images at least, since with fewer an accuracy is uncertain by
// more than three points, as long as that is not more than a fifth; and not more than 2,000, which give one point.
func UsualShare(images int) float64 {
	const least, most = 200, 2000
	n := float64(images)
	return min(max(0.1*n, min(least, 0.2*n)), most) / n
}

// UsualQueries is how many images without classes are held out, to test a feature extractor's search on. They are never learned, so they are few.
func UsualQueries(images int) int {
	const share, most = 0.05, 200
	return int(min(share*float64(images), most))
}

// UsualSpare is how many unlabelled images are held out beside few labels, to compare the student with its teacher. Fewer than 25 would say too little.
func UsualSpare(unlabelled int) int {
	const part, least, most = 8, 25, 150
	if unlabelled < part*least {
		return 0
	}
	return min(unlabelled/part, most)
}

// UsualAtSite is UsualSpare for the images of a site.
func UsualAtSite(unlabelled int) int {
	const part, least, most = 8, 20, 100
	if unlabelled < 4*least {
		return 0
	}
	return min(max(unlabelled/part, least), most)
}

// UsualDetected is UsualSpare beside a detector. Each image takes it long, and may have several objects.
func UsualDetected(unlabelled int) int {
	const part, least, most = 8, 8, 60
	if unlabelled < part*least {
		return 0
	}
	return min(unlabelled/part, most)
}

// Anchors returns for each image the one that it must follow in a split, so that neither a clip nor the named copies of a photo are divided.
func Anchors(images []dataset.Image) []int {
	name := func(i int) (string, int) { return images[i].Name, images[i].Label }
	anchors := framename.Anchors(len(images), name)
	for _, copies := range duplicate.Named(len(images), name) {
		for _, i := range copies {
			anchors[i] = anchors[copies[0]]
		}
	}
	return anchors
}

// ByName holds out a share of each class without reading an image. It takes up to four runs of consecutive names, since a series usually has those.
// A clip counts as one image, and so do the named copies of a photo. Images with groups are held out by those instead.
func ByName(s *dataset.Source, share float64) (train, held []dataset.Image) {
	counts, seen := map[int]int{}, map[int]int{}
	labels, targets := make([]int, len(s.Images)), make([]string, len(s.Images))
	for i, image := range s.Images {
		labels[i], targets[i] = image.Label, image.Target
	}
	byClass := target.KindOf(s.Task).ByClass
	if !byClass {
		labels = target.Strata(targets)
	}
	anchors, out := Anchors(s.Images), make([]bool, len(s.Images))
	units := subset.Where(len(anchors), func(i int) bool { return anchors[i] == i })
	for _, i := range units {
		counts[labels[i]]++
	}
	largest := slices.Max(append(slices.Collect(maps.Values(counts)), 0))
	for _, i := range units {
		n, at := counts[labels[i]], seen[labels[i]]
		if byClass && grouping.Scarce(n, largest) {
			continue
		}
		seen[labels[i]]++
		wanted := min(max(int(float64(share*float64(n))+0.5), 1), n-1)
		runs := max(1, min(4, wanted))
		run := at * runs / n
		end := ((run+1)*n + runs - 1) / runs
		length := wanted*(run+1)/runs - wanted*run/runs
		out[i] = at >= end-length && at > 0
	}
	if s.Grouped() {
		out = byGroup(s, labels, share, byClass)
	}
	train = slices.Grow(train, len(s.Images))
	for i, image := range s.Images {
		if out[anchors[i]] {
			held = append(held, image)
		} else {
			train = append(train, image)
		}
	}
	return train, held
}

// ByChecksum holds out up to count images, those with the lowest checksums first. It keeps clips, named copies, the images' own groups and the given
// groups of checksums whole, and never holds out one of the latter that has other images too. An image with the checksum "" stays.
func ByChecksum(images []dataset.Image, sums []string, groups [][]string, count int) (train, held []dataset.Image) {
	units, first, tied := joined(images), map[string]int{}, make([]bool, len(images))
	for i := range images {
		if j, known := first[sums[i]]; known && sums[i] != "" {
			units.Join(i, j)
		} else {
			first[sums[i]], tied[i] = i, sums[i] == ""
		}
	}
	for _, group := range groups {
		var members []int
		for _, sum := range group {
			if i, known := first[sum]; known {
				members = append(members, i)
			}
		}
		for _, i := range members {
			units.Join(i, members[0])
			tied[i] = tied[i] || len(members) < len(group)
		}
	}
	parts, out := units.Parts(subset.All(len(images))), make([]bool, len(images))
	slices.SortStableFunc(parts, func(a, b []int) int { return strings.Compare(sums[a[0]], sums[b[0]]) })
	for _, part := range parts {
		if len(part) <= count && !slices.Contains(subset.Pick(tied, part), true) {
			count -= len(part)
			for _, i := range part {
				out[i] = true
			}
		}
	}
	for i, image := range images {
		if out[i] {
			held = append(held, image)
		} else {
			train = append(train, image)
		}
	}
	return train, held
}

// LabelledAtSite is how many of a site's labelled images are held out: half of them, up to a limit.
func LabelledAtSite(labelled int) int {
	const most = 200
	return min((labelled+1)/2, most)
}

// EnoughAtSite is how many held-out labels measure a student at a site. With fewer, some unlabelled images are held out too.
const EnoughAtSite = 20
