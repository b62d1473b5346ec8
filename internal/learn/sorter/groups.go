package sorter

import (
	"math"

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

// Likeness returns each image's cosine to the mean of the images in like.
func Likeness(features [][]float32, like []int) []float32 {
	units, _ := vector.List(features).Directions()
	centre := units.Pick(like).Mean()
	vector.Normalise(centre)
	_, cosines := kmeans.Assign(units, centre)
	return cosines
}
