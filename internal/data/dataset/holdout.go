package dataset

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/framename"
	"pupil/internal/data/grouping"
)

// Join keeps more images together in HoldOut, such as those of a series. Each group names its images by their Sum; unknown ones are ignored.
func (v *Survey) Join(groups [][]string) {
	joined := map[string]int{}
	for g, sums := range groups {
		for _, sum := range sums {
			joined[sum] = g
		}
	}
	type scope struct{ group, class int }
	var old [][]int
	var homes []int // the class of each old group
	sizes := make([]int, len(v.groups))
	for class, groups := range v.groups {
		for _, group := range groups {
			old, homes, sizes[class] = append(old, group), append(homes, class), sizes[class]+len(group)
		}
		v.groups[class] = nil
	}
	parts, first := subset.Partition(subset.All(len(old))), map[scope]int{} // first is the first old group in each new one
	for i, group := range old {
		for _, image := range group {
			if g, ok := joined[v.Sum(image)]; ok {
				in := scope{g, homes[i]}
				if v.stratified {
					in.class = 0
				}
				if _, met := first[in]; !met {
					first[in] = i
				}
				parts.Join(i, first[in])
			}
		}
	}
	for _, part := range parts.Parts(subset.All(len(old))) {
		rarest := slices.MinFunc(subset.Pick(homes, part), func(a, b int) int { return sizes[a] - sizes[b] })
		v.groups[rarest] = append(v.groups[rarest], slices.Concat(subset.Pick(old, part)...))
	}
}

// HoldOut splits the images in two: a share of each class is held out, but of a class whose images do not all look the same one at least,
// and one at least stays. Images with the same bytes stay together, and so do copies of one class in another size or quality and the groups of Join, so none
// that is held out is in the other part. A series is only held out if one like it stays. The frames of a video clip are one series.
// The images of one Group stay together whatever their classes. A class of fewer than five images keeps them all, if another has three times as many.
// Which ones are held out is a function of the images' bytes and of these groups, not of their names or order.
func (s *Source) HoldOut(v *Survey, share float64) (train, held *Source) {
	var out map[[32]byte]bool
	if s.Grouped() {
		out = s.heldGroups(v, share)
	} else if out = v.held(share, 3); float64(2*len(out)) < share*float64(len(s.Images)) { // few long series: better half of a class than no accuracy
		out = v.held(share, 2)
	}
	train, held = s.part(), s.part()
	train.Images = make([]Image, 0, len(s.Images))
	train.Refused, train.Others, train.Notes = s.Refused, s.Others, s.Notes
	anchors := framename.Anchors(len(s.Images), s.nameAndLabel) // a frame that two clips share, such as a black one, must not divide either
	for i, m := range s.Images {
		if out[v.sums[anchors[i]]] {
			held.Images = append(held.Images, m)
		} else {
			train.Images = append(train.Images, m)
		}
	}
	return train, held
}

// held chooses whole groups of each class, up to about a share of it. Where these fall far short, it adds the smallest other one, up to 1/parts of the class.
func (v *Survey) held(share float64, parts int) map[[32]byte]bool {
	out := map[[32]byte]bool{}
	sizes := mapped(v.groups, func(groups [][]int) int { return len(slices.Concat(groups...)) })
	largest := slices.Max(append(slices.Clone(sizes[1:]), 0)) // the first are the unlabelled images
	for class, groups := range v.groups {
		images := sizes[class]
		if class > 0 && !v.stratified && grouping.Scarce(images, largest) {
			continue
		}
		wanted := max(int(float64(share*float64(images))+0.5), 1)
		most := min(wanted+max(wanted/4, 1), images-1)
		var taken, smallest []int
		groups = slices.Clone(groups)
		grouping.LargeLast(groups, func(group []int) int { return len(group) }, share)
		needed := v.needed(groups)
		for g, group := range groups {
			switch {
			case v.knows(group) || needed[g]:
			case len(taken) < wanted && len(taken)+len(group) <= most:
				taken = append(taken, group...)
			case smallest == nil || len(group) < len(smallest):
				smallest = group
			}
		}
		if 2*len(taken) < wanted && parts*(len(taken)+len(smallest)) <= images {
			taken = append(taken, smallest...)
		}
		for _, i := range taken {
			out[v.sums[i]] = true
		}
	}
	return out
}

// needed marks the series among a class's groups that must stay in training. A series without its like, such as the one night of a fixed camera, is
// a condition to learn: held out, it would measure nothing but its own absence. So a class needs three series to spare one, and of series that are about
// equally bright, the largest stays.
func (v *Survey) needed(groups [][]int) map[int]bool {
	const (
		shortest = 5    // images of a series; fewer are copies or a burst
		alike    = 1.25 // ratio of brightness
	)
	var series []int
	for g, group := range groups {
		if len(group) >= shortest {
			series = append(series, g)
		}
	}
	slices.SortStableFunc(series, func(a, b int) int { return len(groups[b]) - len(groups[a]) })
	needed := map[int]bool{}
	var kept []float64
	for _, g := range series {
		brightness := 1.0
		for _, image := range groups[g] {
			brightness += float64(v.brightness[image]) / float64(len(groups[g]))
		}
		hasLike := slices.ContainsFunc(kept, func(other float64) bool { return max(other, brightness) <= alike*min(other, brightness) })
		if len(series) < 3 || !hasLike {
			needed[g], kept = true, append(kept, brightness)
		}
	}
	return needed
}
