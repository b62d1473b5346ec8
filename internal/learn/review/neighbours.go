package review

import (
	"cmp"
	"context"
	"slices"

	"pupil/internal/base/random"
)

// Up to exactly images, all pairs are compared. More are cut into leaves by a forest of random trees, as in Annoy, and compared within each leaf.
const (
	neighbours = 16
	exactly    = 4096
	trees      = 6
	leafSize   = 1024
)

type neighbour struct {
	image  int32
	cosine float32
}

// nearest are the neighbours of an image, the nearest first.
type nearest []neighbour

func (n nearest) add(image int, cosine float32) nearest {
	if len(n) == neighbours && cosine <= n[neighbours-1].cosine || slices.ContainsFunc(n, func(m neighbour) bool { return int(m.image) == image }) {
		return n
	}
	n = n[:min(len(n), neighbours-1)]
	at := len(n)
	for at > 0 && n[at-1].cosine < cosine {
		at--
	}
	return slices.Insert(n, at, neighbour{int32(image), cosine})
}

func (s *space) findNeighbours(ctx context.Context) error {
	n := len(s.images)
	all := make([]neighbour, n*neighbours)
	s.neighbours = make([]nearest, n)
	for i := range s.neighbours {
		s.neighbours[i] = all[i*neighbours:][:0:neighbours]
	}
	forest := [][][]int{{upTo(n)}}
	if n > exactly {
		forest = make([][][]int, trees)
		if err := s.parallel(ctx, trees, func(tree int, _ *scratch) {
			forest[tree] = s.leaves(upTo(n), random.New(random.PurposeReview, uint64(tree)))
		}); err != nil {
			return err
		}
	}
	for _, leaves := range forest { // no image is in two leaves of one tree
		if err := s.parallel(ctx, len(leaves), func(leaf int, mine *scratch) { s.compare(leaves[leaf], mine) }); err != nil {
			return err
		}
	}
	return nil
}

// compare offers each image of a leaf all others as neighbours.
func (s *space) compare(leaf []int, mine *scratch) {
	const block = 256
	mine.rows = s.rows(mine.rows[:0], leaf)
	for first := 0; first < len(leaf); first += block {
		some := leaf[first:min(first+block, len(leaf))]
		mine.products = s.products(mine.products, mine.rows[first*s.width:][:len(some)*s.width], mine.rows, &mine.Workspace)
		for at, i := range some {
			near := s.neighbours[i]
			for j, cosine := range mine.products[at*len(leaf):][:len(leaf)] {
				if (len(near) < neighbours || cosine > near[neighbours-1].cosine) && leaf[j] != i {
					near = near.add(leaf[j], cosine)
				}
			}
			s.neighbours[i] = near
		}
	}
}

// leaves halves some images until the parts are small. It reorders them.
func (s *space) leaves(images []int, r *random.Stream) [][]int {
	if len(images) <= leafSize {
		return [][]int{images}
	}
	sample := make([]int, 64)
	for i := range sample {
		sample[i] = images[r.IntN(len(images))]
	}
	axis := s.axis(sample)
	sortBy(images, func(i int) float32 { return dot(s.row(i), axis) })
	half := len(images) / 2
	return append(s.leaves(images[:half], r), s.leaves(images[half:], r)...)
}

// axis is about the direction in which some images differ most: a few steps of the power iteration.
func (s *space) axis(images []int) []float32 {
	rows, mean := s.rows(nil, images), s.mean(images)
	for j := range rows {
		rows[j] -= mean[j%s.width]
	}
	axis := slices.Clone(rows[:s.width])
	for range 6 {
		next := make([]float32, s.width)
		for row := range slices.Chunk(rows, s.width) {
			along := dot(row, axis)
			for j, v := range row {
				next[j] += along * v
			}
		}
		normalise(next)
		axis = next
	}
	return axis
}

// sortBy sorts by a key that is computed once for each element. Equal ones keep their order.
func sortBy[E any](elements []E, key func(E) float32) {
	keys, order, old := make([]float32, len(elements)), upTo(len(elements)), slices.Clone(elements)
	for i, e := range elements {
		keys[i] = key(e)
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(keys[a], keys[b]), a-b) })
	for i, from := range order {
		elements[i] = old[from]
	}
}
