package sorter

import (
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/kmeans"
)

// Member is an image's place in a group of similar ones.
type Member struct {
	Group   int
	Typical float32 // its cosine to the group's centre
}

// Group clusters images by k-means. It ignores labels, so the groups stay the same while someone is labelling.
func Group(features [][]float32) []Member {
	const sample, rounds, most = 4000, 12, 60
	if len(features) == 0 {
		return nil
	}
	units, _ := vector.List(features).Directions()
	some := units.Pick(subset.Spread(subset.All(units.Len), sample)).Copy(nil)
	k := min(most, int(math.Ceil(math.Sqrt(float64(units.Len)/2))))
	groups, cosines := kmeans.Assign(units, kmeans.Fit(vector.Flat(some, units.Width), k, rounds, random.New(random.PurposeClusters)))
	members := make([]Member, units.Len)
	for i := range members {
		members[i] = Member{groups[i], cosines[i]}
	}
	return members
}

// Novel finds groups that fit no class: many of their images are nearer to their centre than any labelled image is. It returns these images' likeness
// to that centre, and 0 for all others.
//
// Beside few labels, only a large group can stand out. So if some images were there before the others, which old says, the new groups are compared with
// all of them too. It may be nil.
func (s Set) Novel(members []Member, old []bool) []float32 {
	novel := make([]float32, len(members))
	if s, _ = s.labelled(); s.Classes < 2 {
		return novel
	}
	units, _ := vector.List(s.Features).Directions()
	markApart(novel, units, members, func(i int) bool { return s.Labels[i] >= 0 })
	if slices.Contains(old, true) {
		markApart(novel, units, members, func(i int) bool { return s.Labels[i] >= 0 || old[i] })
	}
	return novel
}

// markApart sets the likeness of the images whose groups lie apart from some familiar ones.
func markApart(novel []float32, units vector.Rows, members []Member, familiar func(image int) bool) {
	const (
		least  = 6    // images
		missed = 3    // familiar ones that so many images would have on average
		margin = 0.95 // of their likeness
	)
	references, groups := subset.Where(len(members), familiar), map[int][]int{}
	for i, m := range members {
		if !familiar(i) {
			groups[m.Group] = append(groups[m.Group], i)
		}
	}
	known := units.Pick(subset.Spread(references, 4000)).Copy(nil)
	enough := max(least, missed*(len(members)-len(references))/(len(known)/units.Width))
	for _, images := range groups {
		if len(images) < enough {
			continue
		}
		centre, n, nearest, beyond := units.Pick(images).Mean(), float32(len(images)), float32(0), map[int]float32{}
		for row := range slices.Chunk(known, units.Width) {
			nearest = max(nearest, vector.Dot32(row, centre))
		}
		for at, row := range units.Pick(images).All {
			if likeness := (n*vector.Dot32(row, centre) - 1) / (n - 1); margin*likeness > nearest { // to the centre of the others
				beyond[images[at]] = likeness
			}
		}
		for i, likeness := range beyond {
			if len(beyond) >= enough {
				novel[i] = likeness
			}
		}
	}
}

// Likeness returns each image's cosine to the mean of the images in like.
func Likeness(features [][]float32, like []int) []float32 {
	units, _ := vector.List(features).Directions()
	centre := units.Pick(like).Mean()
	vector.Normalise(centre)
	_, cosines := kmeans.Assign(units, centre)
	return cosines
}
