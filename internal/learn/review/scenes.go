package review

import (
	"iter"
	"math"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// Distances are 1 - cosine.
const (
	sameScene = 0.15 // distance up to which two images of a class show one scene
	fringe    = 0.3  // distance up to which an image borders on a group

	// Ratios of the distance of an image's last neighbour to that of a nearer one.
	alongPath = 2.2 // typical of the first neighbours in a film; in a crowd it is 1.4 to 1.9
	standsOut = 4   // of another view of an image within a crowd
)

// compatible reports whether two labels allow their images to show the same thing.
func compatible(a, b int) bool { return a == b || a < 0 || b < 0 }

// near links compatible neighbours that are at most a distance apart.
func (s *space) near(distance float32) iter.Seq[link] {
	return func(yield func(link) bool) {
		for i, near := range s.neighbours {
			for _, n := range near {
				same := s.semantic && 1-n.Cosine <= distance && compatible(s.images[i].Label, s.images[n.Index].Label)
				if same && !yield(link{i, int(n.Index), n.Cosine, "the same scene or object"}) {
					return
				}
			}
		}
	}
}

// scenes links neighbours whose features are so similar that they show the same thing. In a crowd they must also be much nearer than other neighbours.
func (s *space) scenes() iter.Seq[link] {
	return except(s.inCrowd, s.near(sameScene))
}

// inCrowd reports whether two neighbours are no nearer than a crowd around them explains.
func (s *space) inCrowd(l link) bool {
	return (s.crowded[l.a] || s.crowded[l.b]) && standsOut*(1-l.strength) > min(s.reach(l.a), s.reach(l.b))
}

// reach is the distance of an image's last neighbour.
func (s *space) reach(image int) float32 {
	return 1 - s.neighbours[image][len(s.neighbours[image])-1].Cosine
}

// crowds marks the images that are similar without being a series: trousers on white, or any class in the features of a network that was trained on it.
//
// A crowd is a large group that thins out at its edge, and in which an image's first neighbour is hardly nearer than its last. The views of a still
// camera have no such edge, and those of a moving one lie along a path. The small groups of a crowd's class are taken for parts of its edge. If crowds
// are common, so are those of all classes, and a large group needs no edge.
func (s *space) crowds() []bool {
	parts := joined(subset.All(len(s.images)), s.near(sameScene))
	bordering, counted := map[int]int{}, map[[2]int]bool{}
	groups := parts.Groups()
	large := map[int]bool{}
	for _, group := range groups {
		large[parts.Root(group[0])] = len(group) > neighbours
	}
	for l := range s.near(fringe) {
		if root := parts.Root(l.b); large[root] && root != parts.Root(l.a) && !counted[[2]int{l.a, root}] {
			counted[[2]int{l.a, root}] = true
			bordering[root]++
		}
	}
	crowded, classes, members := make([]bool, len(s.images)), map[int]bool{}, 0
	dense := map[int]bool{}
	for _, group := range groups {
		root := parts.Root(group[0])
		if dense[root] = large[root] && s.isDense(group); dense[root] && bordering[root] >= 2 {
			members += len(group)
			for _, i := range group {
				crowded[i], classes[s.images[i].Label] = true, true
			}
		}
	}
	everywhere := float64(members) >= seriesShare*float64(len(s.images))
	for i, image := range s.images {
		root := parts.Root(i)
		crowded[i] = crowded[i] || everywhere && dense[root] || (everywhere || classes[image.Label]) && !large[root]
	}
	return crowded
}

// isDense reports whether a group fills many dimensions, unlike a path. In d dimensions the distance of the k-th neighbour grows as k to the power of 2/d,
// so the fourth one's ratio is the root of the sixteenth one's. The fourth also decides for a group that is most of its class: if that is small, the
// sixteenth lies at its far edge.
func (s *space) isDense(group []int) bool {
	ratio := func(k int) float64 {
		ratios := make([]float64, len(group))
		for at, i := range group {
			near := s.neighbours[i]
			ratios[at] = float64((1 - near[min(k, len(near))-1].Cosine) / max(1-near[0].Cosine, 1e-6))
		}
		return vector.Median(ratios)
	}
	label := s.images[group[0]].Label
	return ratio(neighbours) < alongPath || label >= 0 && 2*len(group) > len(s.members[label]) && ratio(4) < math.Sqrt(alongPath)
}
